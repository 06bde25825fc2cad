using System.Globalization;
using Actors.Connection.Answers;
using Actors.Connection.Operations;
using Actors.Contracts.Jobs;
using Actors.Deploy.Deploying;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Deploy.Databases;

/// <summary>
/// Takes a PostgreSQL to another major version. The job records that as a breaking migration, so it gets a backup before, no automatic rollback, and
/// an undo with its data.
/// </summary>
internal sealed class MajorUpgrade(DeployTarget target, IDeploymentUser user, ApiDatabaseFit fit, Job next)
{
    private const int Attempts = 3;

    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(10);

    /// <summary>A new leader continues the operation.</summary>
    private static readonly TimeSpan LongestOutage = TimeSpan.FromMinutes(2);

    private readonly SchemaChange _migration = new(
        string.Create(CultureInfo.InvariantCulture, $"{TimeProvider.System.GetUtcNow():yyyyMMddHHmmss}_{fit.Program.Split('(')[0].Replace(" ", "")}"),
        $"converts the files of {fit.Files}");

    private ApiVolumeStatus _volume = new();
    private string _operation = "";

    private Connection.Operations.VolumeOperations Volumes => target.Region.Volumes;

    /// <summary>Keeps the upgrades that the databases of a job have had. A change of their meta would restart them.</summary>
    public static Job KeepEarlier(Job job, Job? before) => before is null ? job : WithMigrations(job, server =>
        PostgresServer.Of(before).Where(earlier => earlier.Volume == server.Volume).SelectMany(earlier => JobSchema.Migrations.Read(earlier.Task.Meta)));

    /// <summary>The job whose registration makes the converted files those of the volume.</summary>
    public Job ToJob() => WithMigrations(next, server => server.Volume == fit.Volume ? [_migration] : []);

    /// <returns>The expected pause, for people.</returns>
    /// <exception cref="DeployException">The upgrade would fail.</exception>
    public async Task<string> RehearseAsync()
    {
        user.ShowNote($"Rehearsing the upgrade of {fit.Task} on a fresh copy of its files. The database stays online.");
        await BeginRehearsalAsync().ConfigureAwait(false);
        var ended = FindEnded(await WatchAsync(volume => FindEnded(volume) is not null).ConfigureAwait(false))!;
        if (ended.Problem.Length > 0) throw new DeployException($"Cannot upgrade {fit.Task}. {ended.Problem}. Nothing was changed.");
        var seconds = Math.Ceiling(ended.ExpectedPause.GetValueOrDefault().TotalSeconds);
        return string.Create(
            CultureInfo.InvariantCulture, $"{fit.Task}: {fit.Files} → {fit.Program}. Expected pause: {seconds} s, plus the stop and start of the database");
    }

    /// <summary>Lets the region stop the database, convert its files, and register the job. If that fails, the earlier version starts again.</summary>
    /// <exception cref="DeployException">The upgrade has failed.</exception>
    public async Task<ApiChange> RegisterAsync(RegisterRequest registration)
    {
        var changes = target.Region.Changes;
        var request = new AppChangeRequest(AppChangeKind.Upgrade) { Volume = fit.Volume, Registration = registration };
        var begun = await changes.BeginAsync(target.JobId, request, target.Namespace, target.Cancellation).ConfigureAwait(false);
        var ended = await changes.FollowAsync(target.JobId, begun.ChangeId, target.Namespace, user.ShowNote, target.Cancellation).ConfigureAwait(false);
        if (ended is not { HasFailed: false }) throw new DeployException(ended?.Summary ?? $"Job {target.JobId} was removed meanwhile.");
        user.ShowNote($"{fit.Task} has the files of {fit.Program}. Those of {fit.Files} are kept for 7 days.");

        // The caller follows the rollout by an evaluation.
        return await target.Region.Jobs.EvaluateAsync(target.JobId, forceReschedule: false, target.Namespace, target.Cancellation).ConfigureAwait(false);
    }

    private static Job WithMigrations(Job job, Func<PostgresServer, IEnumerable<SchemaChange>> more)
    {
        var servers = PostgresServer.Of(job);
        return job with { TaskGroups = job.TaskGroups.Map(group => group with { Tasks = group.Tasks.Map(task => Add(group, task)) }) };

        JobTask Add(TaskGroup group, JobTask task)
        {
            var added = servers.Where(server => server.Group == group.Name && server.Task.Name == task.Name).SelectMany(more).ToList();
            return added.Count == 0 ? task : task with { Meta = JobSchema.Migrations.With(task.Meta, [.. JobSchema.Migrations.Read(task.Meta).Union(added)]) };
        }
    }

    private async Task BeginRehearsalAsync()
    {
        var volumes = await Volumes.ListStatusAsync(target.Namespace, target.Cancellation).ConfigureAwait(false);
        _volume = volumes.FirstOrDefault(volume => volume.Name == fit.Volume && volume.Jobs.Contains(target.JobId))
            ?? throw new DeployException($"The token may not read volume {fit.Volume}, so it cannot upgrade {fit.Task}. Nothing was changed.");
        var upgrade = UpgradeRules.Describe(next, fit.Volume);

        // The region begins backups by itself.
        for (var attempt = 1; ; attempt++)
        {
            await WatchAsync(volume => volume.Data.Operation is not ({ IsAutomatic: true } or { Kind: "Backup" })).ConfigureAwait(false);
            try
            {
                _operation = (await Volumes.RehearseUpgradeAsync(_volume, upgrade, target.Cancellation).ConfigureAwait(false)).OperationId;
                return;
            }
            catch (ApiException e) when (e.IsConflict && attempt < Attempts)
            {
                await Task.Delay(Wait / 10, target.Cancellation).ConfigureAwait(false);
            }
        }
    }

    private ApiVolumeOperation? FindEnded(ApiVolumeStatus volume) => volume.Data.Ended.FirstOrDefault(ended => ended.Id == _operation);

    private async Task<ApiVolumeStatus> WatchAsync(Func<ApiVolumeStatus, bool> isReached)
    {
        var answered = TimeProvider.System.GetTimestamp();
        for (var index = 0UL; ;)
        {
            try
            {
                var found = await Volumes.WatchStatusAsync(_volume, new BlockingQuery(index, Wait), target.Cancellation).ConfigureAwait(false);
                var volume = found.FirstOrDefault() ?? throw new DeployException($"Volume {fit.Volume} was deleted.");
                if (isReached(volume)) return volume;
                index = found.StateIndex;
                answered = TimeProvider.System.GetTimestamp();
            }
            catch (ApiException e) when (!e.IsForbidden && TimeProvider.System.GetElapsedTime(answered) < LongestOutage)
            {
                await Task.Delay(Wait / 10, target.Cancellation).ConfigureAwait(false);
            }
        }
    }
}
