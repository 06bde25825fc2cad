using Actors.Operations.Balance;
using Actors.Operations.Releases;
using Actors.Server.Releases;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Server.Balance;

/// <summary>Gathers what <see cref="BalanceRules"/> needs beside the state.</summary>
public sealed class BalanceFacts(IRegion region, ReleaseRecords releases)
{
    /// <summary>The scope of the automatic moves.</summary>
    public BalanceScope ScopeOf(RegionState state) => new()
    {
        IsObserved = job => IsObserved(state, job),
        Busy = region.Usage?.RunningCommands ?? [],
    };

    private bool IsObserved(RegionState state, JobState job) =>
        ReleaseRecords.Exists(state, job.Id) && releases.TryRead(state, job)?.Current?.Verdict == ReleaseVerdict.Pending;
}
