using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Operations.Changes;
using Actors.Operations.Releases;
using Actors.Server.Admission;
using Actors.Server.Changes;
using Actors.Server.Leader.Controllers;
using Actors.Server.Usage;
using Actors.Server.Variables;
using Actors.Server.Volumes;
using Actors.State;
using Actors.State.Jobs;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Releases;

/// <summary>Records the releases of jobs, watches them, and begins the undo of those that fail their users. A key is the name of a record.</summary>
internal sealed class ReleaseKeeper(
    IRegion region, RegionRecords records, ReleaseRecords releases, AppChanges changes, EarlierChanges earlierChanges, RegionUsage usage,
    VolumeRecords volumes, JobAdmission admission, SecretLedgers ledgers, TimeProvider time, ILogger<ReleaseKeeper> log)
    : IController<string>, IHostedService
{
    /// <summary>Earlier secrets expire without an event in the log.</summary>
    private static readonly TimeSpan IdleInterval = TimeSpan.FromHours(1);

    private readonly ReleaseTraffic _traffic = new();
    private readonly ReleaseSecrets _secrets = new(records);
    private long _leaderSinceTicks;

    public ControllerOptions Options { get; } = ControllerOptions.Every(TimeSpan.FromSeconds(1)) with { Debounce = TimeSpan.FromMilliseconds(500) };

    public Task StartAsync(CancellationToken cancellationToken)
    {
        usage.Subscribe(_traffic);
        admission.Secrets = ledgers;
        admission.ReleaseRecords = releases;
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public string Describe(string name) => "keep the releases of jobs";

    public IEnumerable<string> FindKeys(ReplicaUpdate update)
    {
        var state = update.State;
        var afterVariables = RegionRecords.NamesAfterChange(update, ReleaseRecords.Prefix);
        if (update.Changes is not { } changes)
        {
            Volatile.Write(ref _leaderSinceTicks, time.GetUtcNow().UtcTicks);
            return afterVariables;
        }

        // A restored volume may lack the migrations of a release.
        if (changes.Entries.Any(entry => entry.Event is VolumeDataChanged)) return RegionRecords.NamesIn(state, ReleaseRecords.Prefix);
        if (state.Operator.Variables.Variables.Count == 0) return [];
        var jobs = changes.Jobs.Union(changes.Allocations.Select(change => change.JobId));
        return afterVariables.Concat(jobs.Where(job => ReleaseRecords.Exists(state, job)).Select(RegionRecords.NameOf));
    }

    public async Task<TimeSpan?> ReconcileAsync(string name, CancellationToken cancellationToken)
    {
        var state = region.State;
        var now = time.GetUtcNow();
        if (records.Find(state, ReleaseRecords.KeyOf(name)) is not { } record) return null;
        await StepAsync(state, record, now, cancellationToken).ConfigureAwait(false);
        return IsDue(state, record, now) ? Options.Cooldown : IdleInterval;
    }

    private static bool IsDue(RegionState state, ReleaseRecord record, DateTimeOffset now)
    {
        var job = state.FindJob(record.Job)?.Job;
        if (job?.Version != record.SeenVersion || EarlierChanges.AreIn(record) || KeptDataBackup.IsRunning(record.Next)) return true;
        if (state.FindJob(record.Job) is { } known && RestoredSchemas.HaveChanged(record, state, known, now)) return true;

        // Each deployment that succeeds makes its version stable again, also one that only scales.
        return record.Current?.Verdict is ReleaseVerdict.Pending or ReleaseVerdict.Failing || (record.Current is { HasFailed: true } && job?.Stable == true);
    }

    private async Task StepAsync(RegionState state, ReleaseRecord stored, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var job = state.FindJob(stored.Job);
        if (ReleaseHistory.IsOrphan(stored, job, now))
        {
            await _secrets.DeleteAsync(ReleaseSecrets.IdsIn(stored), cancellationToken).ConfigureAwait(false);
            await records.DeleteAsync(state, ReleaseRecords.KeyOf(stored.Job), cancellationToken).ConfigureAwait(false);
            return;
        }

        if (job is null)
        {
            if (KeptDataBackup.IsRunning(stored.Next)) await BackUpKeptDataAsync(state, stored, now, cancellationToken).ConfigureAwait(false);
            return;
        }

        var record = releases.Read(state, job.Id);
        record = EarlierChanges.AreIn(record)
            ? await earlierChanges.TakeOverAsync(state, job, record, cancellationToken).ConfigureAwait(false)
            : await WatchAsync(state, job, record, now, cancellationToken).ConfigureAwait(false);
        var isStored = await releases.TryWriteAsync(state, record, cancellationToken).ConfigureAwait(false);
        if (isStored && record.Current is { Verdict: ReleaseVerdict.Failing } failed && failed.Finding != stored.Current?.Finding)
            log.LogWarning("Job {JobId}: {Finding}", job.Id, failed.Finding);
    }

    private async Task BackUpKeptDataAsync(RegionState state, ReleaseRecord record, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var step = Advance(state);
        if (step.Started.Count > 0)
            await volumes.ChangeAsync(current => Advance(current).Started, cancellationToken).ConfigureAwait(false);
        if (step.Release != record.Next)
            await releases.TryWriteAsync(state, record with { Next = step.Release }, cancellationToken).ConfigureAwait(false);

        KeptDataBackup.BackupStep Advance(RegionState current) => KeptDataBackup.Advance(current, record.Next!, now, region.CreateId);
    }

    private async Task<ReleaseRecord> WatchAsync(RegionState state, JobState job, ReleaseRecord record, DateTimeOffset now, CancellationToken cancellationToken)
    {
        foreach (var version in ReleaseWatch.FindFalselyStable(record, state, job, now))
            await region.SendAsync(new SetJobStability(records.NewCommand(), job.Id, version.Version, Stable: false), cancellationToken).ConfigureAwait(false);
        var leaderSince = new DateTimeOffset(Volatile.Read(ref _leaderSinceTicks), TimeSpan.Zero);
        var (watched, rollback) = ReleaseWatch.Look(record, state, job, _traffic.Of(job.Id), now, leaderSince);
        if (rollback is null) return watched;
        var change = AppChangeRules.Begin(rollback, job, region.CreateId(), UndoOrder.RollbackAuthor, now);
        if (await changes.BeginAsync(state, job.Id, change, rollback, cancellationToken).ConfigureAwait(false) is null)
            log.LogWarning("Job {JobId}: {Finding}", job.Id, rollback.Rollback!.Finding);
        return watched;
    }
}
