using Actors.Operations.Releases;
using Actors.Server.Leader;
using Actors.Server.Usage;
using Actors.Server.Variables;
using Actors.Server.Volumes;
using Actors.State;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Releases;

/// <summary>Records the releases of jobs, makes their marks, watches them, and undoes them.</summary>
internal sealed class ReleaseKeeper(
    IRegion region, RegionRecords records, ReleaseRecords releases, VolumeRecords volumes, RegionUsage usage, TimeProvider time, ILogger<ReleaseKeeper> log)
    : ILeaderDuty, IHostedService
{
    /// <summary>Earlier secrets expire without an event in the log.</summary>
    private static readonly TimeSpan LookAtAllEvery = TimeSpan.FromHours(1);

    private readonly ReleaseTraffic _traffic = new();
    private ulong _variablesIndex;
    private DateTimeOffset _lookedAtAll;

    public string Purpose => "keep the releases of jobs";

    public string RecordPrefix => ReleaseRecords.Prefix;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        usage.Subscribe(_traffic);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    // All jobs take their step, also if that of one fails.
    public async Task StepAsync(CancellationToken cancellationToken)
    {
        var state = region.State;
        var now = time.GetUtcNow();
        var looksAtAll = state.Operator.Variables.ModifyIndex != _variablesIndex || now - _lookedAtAll > LookAtAllEvery;
        var due = ReleaseRecords.All(records, state).Where(record => looksAtAll || IsDue(state, record));
        await Task.WhenAll(due.Select(record => StepAsync(state, record, now, cancellationToken))).ConfigureAwait(false);
        if (!looksAtAll) return;
        _variablesIndex = state.Operator.Variables.ModifyIndex;
        _lookedAtAll = now;
    }

    private static bool IsDue(RegionState state, ReleaseRecord record) => state.FindJob(record.Job)?.Job.Version != record.SeenVersion
        || record.Next is { Wanted.Count: > 0, Problem: null } || record.Undo is { IsRunning: true } || record.Latest?.Verdict == ReleaseVerdict.Pending;

    // Nothing is done on the strength of a record before it is stored: of two servers that believe that they lead, only one can store it.
    private async Task StepAsync(RegionState state, ReleaseRecord stored, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var key = ReleaseRecords.KeyOf(stored.Job);
        var job = state.FindJob(stored.Job);
        if (ReleaseHistory.IsOrphan(stored, job, now))
        {
            await records.DeleteAsync(state, key, cancellationToken).ConfigureAwait(false);
            return;
        }

        if (job is null) return;
        var record = releases.Read(state, job.Id);
        if (record.Undo is { IsRunning: true })
            record = await new UndoRun(region, records, releases, volumes, now, cancellationToken).ContinueAsync(record).ConfigureAwait(false);
        else if (record.Next is { Wanted.Count: > 0, Problem: null } next)
            record = record with { Next = await new MarkRun(volumes, now, cancellationToken).ContinueAsync(state, next).ConfigureAwait(false) };
        else
            record = ReleaseWatch.Look(record, state, job, _traffic.Of(job.Id), now);

        var isStored = await records.TryWriteAsync(state, key, record, cancellationToken).ConfigureAwait(false);
        if (isStored && record.Latest is { Verdict: ReleaseVerdict.Failing or ReleaseVerdict.RolledBack } failed && failed.Finding != stored.Latest?.Finding)
            log.LogWarning("Job {JobId}: {Finding}", job.Id, failed.Finding);
    }
}
