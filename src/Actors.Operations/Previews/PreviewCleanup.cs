using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Variables;
using Actors.Contracts.Volumes;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Previews;
using Actors.State.Volumes;

namespace Actors.Operations.Previews;

/// <summary>Finds the previews that have expired, and what a purge or a cancelled CI run has left behind.</summary>
public static class PreviewCleanup
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMinutes(2);

    /// <summary>A deployment creates volumes and variables before its job.</summary>
    private static readonly TimeSpan OrphanGracePeriod = TimeSpan.FromHours(1);

    public static IEnumerable<JobState> FindDue(RegionState state, DateTimeOffset now) =>
        from home in PreviewNamespaces.All(state)
        from job in state.JobsOfNamespace(home.Name)
        where state.IsExpired(job, now) && job.RunningChange is null && !HasJustFailed(job, now)
        select job;

    public static IEnumerable<HostVolume> FindOrphanedVolumes(RegionState state, DateTimeOffset now) =>
        from volume in state.Operator.HostVolumes.Values
        where state.HoldsPreviews(volume.Namespace) && volume.HostPath.Length == 0 && volume.Data?.Operation is null
        where !state.UsersOf(volume).Any() && !state.ClaimsOf(volume).Any()
        where now - DateTimeOffset.UnixEpoch.AddTicks(volume.CreateTime / TimeSpan.NanosecondsPerTick) > OrphanGracePeriod
        select volume;

    public static IEnumerable<StoredVariable> FindOrphanedVariables(RegionState state, DateTimeOffset now) =>
        from home in PreviewNamespaces.All(state)
        from variable in PreviewNamespaces.JobVariablesIn(state, home.Name)
        let owner = new JobId(home.Name, variable.Path.Split('/')[2])
        where state.FindJob(owner) is null && variable.Lock is null && now - variable.ModifiedAt > OrphanGracePeriod
        select variable;

    private static bool HasJustFailed(JobState job, DateTimeOffset now) =>
        job.LatestChange is { Kind: AppChangeKind.Remove } failed && now - failed.PhaseAt < RetryAfter;
}
