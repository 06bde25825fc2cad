using System.Globalization;
using Actors.Connection.Answers;
using Actors.Connection.Operations;
using Actors.Contracts.Databases;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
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
        string.Create(CultureInfo.InvariantCulture, $"{TimeProvider.System.GetUtcNow():yyyyMMddHHmmss}_{fit.Program.Replace(" ", "")}"),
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
        user.ShowNote($"Rehearsing the upgrade of {fit.Task} on a fresh copy of its files. The database goes on meanwhile.");
        await BeginAsync(migration: null).ConfigureAwait(false);
        var ended = await FollowAsync(untilStaged: false, "Nothing was changed").ConfigureAwait(false);
        var seconds = Math.Ceiling(ended.ExpectedPause.GetValueOrDefault().TotalSeconds);
        return string.Create(
            CultureInfo.InvariantCulture, $"{fit.Task}: {fit.Files} → {fit.Program}. Expected pause: {seconds} s, plus the stop and start of the database");
    }

    /// <summary>Stops the database, converts its files, and registers the job. If that does not happen, the earlier version starts again.</summary>
    /// <exception cref="DeployException">The upgrade has failed.</exception>
    public async Task<Registration> RunAsync(Func<Task<Registration>> register)
    {
        user.ShowNote($"Stopping {fit.Task}, and converting its files.");
        await BeginAsync(_migration.Id).ConfigureAwait(false);
        Registration? registration = null;
        try
        {
            await FollowAsync(untilStaged: true, $"{fit.Files} runs with all its rows").ConfigureAwait(false);
            registration = await register().ConfigureAwait(false);
        }
        finally
        {
            if (registration is null) await CancelAsync().ConfigureAwait(false);
        }

        await FollowAsync(untilStaged: false, "The files are as before, and the deployment fails").ConfigureAwait(false);
        user.ShowNote($"{fit.Task} has the files of {fit.Program}. Those of {fit.Files} are kept for 7 days.");

        // The evaluation of the registration has found the volume closed.
        await WatchAsync(volume => volume.State != HostVolumes.Pending).ConfigureAwait(false);
        var again = await target.Region.Jobs.EvaluateAsync(target.JobId, forceReschedule: false, target.Namespace, target.Cancellation).ConfigureAwait(false);
        return registration with { Change = registration.Change.WithEvaluationOf(again) };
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

    private async Task BeginAsync(string? migration)
    {
        var volumes = await Volumes.ListStatusAsync(target.Namespace, target.Cancellation).ConfigureAwait(false);
        _volume = volumes.FirstOrDefault(volume => volume.Name == fit.Volume && volume.Jobs.Contains(target.JobId))
            ?? throw new DeployException($"The token may not read volume {fit.Volume}, so it cannot upgrade {fit.Task}. Nothing was changed.");
        var write = next.TaskGroups.SelectMany(PostgresTasks.WritesOf).First(found => found.Request.Source == fit.Volume);
        var upgrade = new DatabaseUpgrade(fit.Image, write.Folder) { DataFolder = write.Task.Env.GetValueOrDefault("PGDATA"), Migration = migration };

        // The backup for the undo may still be ending, and the region begins others by itself.
        for (var attempt = 1; ; attempt++)
        {
            await WatchAsync(volume => volume.Data.Operation is not ({ IsAutomatic: true } or { Kind: "Backup" })).ConfigureAwait(false);
            try
            {
                _operation = (await Volumes.UpgradeAsync(_volume, upgrade, target.Cancellation).ConfigureAwait(false)).OperationId;
                return;
            }
            catch (ApiException e) when (e.IsConflict && attempt < Attempts)
            {
                await Task.Delay(Wait / 10, target.Cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <param name="consequence">What the user is told if it has failed.</param>
    private async Task<ApiVolumeOperation> FollowAsync(bool untilStaged, string consequence)
    {
        bool IsStaged(ApiVolumeStatus found) => found.Data.Operation is { IsStaged: true } own && own.Id == _operation;
        var volume = await WatchAsync(found => FindEnded(found) is not null || (untilStaged && IsStaged(found))).ConfigureAwait(false);
        var operation = FindEnded(volume) ?? volume.Data.Operation!;
        return operation.Problem.Length == 0 ? operation : throw new DeployException($"Cannot upgrade {fit.Task}. {operation.Problem}. {consequence}.");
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

    // Otherwise the database would stay down until the conversion has ended, and the leader has given up waiting for the job.
    private async Task CancelAsync()
    {
        using var deadline = new CancellationTokenSource(Wait);
        try
        {
            var found = await Volumes.ListStatusAsync(target.Namespace, deadline.Token, _volume.Id).ConfigureAwait(false);
            if (found.Any(volume => volume.Data.Operation?.Id == _operation)) await Volumes.CancelAsync(_volume, deadline.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is ApiException or OperationCanceledException)
        {
            user.ShowWarning($"The upgrade of {fit.Task} could not be cancelled: {e.Message}");
        }
    }
}
