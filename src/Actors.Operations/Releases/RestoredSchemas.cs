using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Operations.Releases;

/// <summary>Notices that a person has restored the databases to a time before the migrations of a release, which leaves nothing to undo.</summary>
public static class RestoredSchemas
{
    /// <summary>For this long after an event, the allocations that ran since have not been collected.</summary>
    private static readonly TimeSpan AllocationsKeptFor = TimeSpan.FromMinutes(10);

    public static bool HaveChanged(ReleaseRecord record, RegionState state, JobState job, DateTimeOffset now) =>
        record.Releases.Any(release => release.RemovedByRestoreAt != FindRemoval(release, state, job, now));

    /// <summary>The present value of <see cref="JobRelease.RemovedByRestoreAt"/>.</summary>
    public static DateTimeOffset? FindRemoval(JobRelease release, RegionState state, JobState job, DateTimeOffset now)
    {
        if (release.Migrations.Count == 0) return null;
        var restores = DatabasesOf(state, job).Select(volume => volume.LastReplacement()).ToList();
        var areAllRestored = restores.TrueForAll(restore => restore is not null && Removes(restore, release, state, job));
        if (restores.Count == 0 || !areAllRestored) return null;
        var removedAt = restores.Min(restore => restore!.EndedAt);
        if (MayHaveRunSince(release, state, job, removedAt, now)) return null;
        return release.RemovedByRestoreAt ?? removedAt;
    }

    private static IEnumerable<HostVolume> DatabasesOf(RegionState state, JobState job)
    {
        var names = JobSchema.VolumesOf(job.Job);
        return state.Operator.HostVolumes.Values.Where(volume => volume.Namespace == job.Id.Namespace && names.Contains(volume.Name));
    }

    private static bool Removes(VolumeOperation restore, JobRelease release, RegionState state, JobState job)
    {
        if (restore.SourceId is not null || restore.EndedAt < release.At) return false;
        var dataTime = FindDataTime(restore);

        // The allocations that showed the time of the migrations may be gone by now. Data from after the removal lacks them too.
        if (restore.EndedAt == release.RemovedByRestoreAt || dataTime >= release.RemovedByRestoreAt) return true;
        return dataTime < FindFirstStart(release, state, job);
    }

    /// <returns>Null if it is unknown, as for an import or for all that the WAL archive has.</returns>
    private static DateTimeOffset? FindDataTime(VolumeOperation restore)
    {
        if (restore.Replay is { } replay) return replay.To ?? replay.Point?.At;
        return restore.Backup?.Wal?.ThawedAt ?? restore.Backup?.At;
    }

    // No migration runs before its task has started.
    private static DateTimeOffset FindFirstStart(JobRelease release, RegionState state, JobState job)
    {
        var starts =
            from allocation in state.AllocationsOfJob(job.Id)
            where allocation.JobVersion == release.Version
            from task in job.FindVersion(release.Version)?.GroupNamed(allocation.TaskGroup)?.Tasks ?? []
            where release.Migrations.Intersect(JobSchema.Migrations.Read(task.Meta)).Any()
            let run = allocation.TaskStates.GetValueOrDefault(task.Name)
            select run?.Restarts == 0 ? run.StartedAt : release.At;
        var first = starts.Min();

        // A later start may be that of a replacement, whose predecessor was collected.
        return first > release.At && first - release.At < AllocationsKeptFor ? first.Value : release.At;
    }

    // A version that names the migrations applies them again.
    private static bool MayHaveRunSince(JobRelease release, RegionState state, JobState job, DateTimeOffset? time, DateTimeOffset now)
    {
        var later = job.Versions.Count(version => JobTransitions.SubmittedAt(version) > time);
        if (!job.Versions.Take(later + 1).Any(Migrates)) return false;
        if (later == 0 || job.Versions.Take(later).Any(Migrates)) return true;

        // The version was replaced after the restore, so only its tasks tell whether it has migrated the restored data.
        var runs = FindRuns(release, state, job).ToList();
        if (!runs.TrueForAll(HasNotRunSince)) return true;
        var knowsAllRuns = runs.Count > 0 && now - time < AllocationsKeptFor;
        return !knowsAllRuns && release.RemovedByRestoreAt != time;

        bool Migrates(Job version) => version.Stop != true && JobSchema.Of(version).Intersect(release.Migrations).Any();

        bool HasNotRunSince(TaskState? run) => run?.State == TaskRunState.Dead && (run.FinishedAt < time || WasKilledUnstarted(run));
    }

    private static bool WasKilledUnstarted(TaskState run) =>
        run is { StartedAt: null, Restarts: 0 } && run.Events.Any(happened => happened.Type == TaskEventTypes.Killed);

    /// <summary>The states of the tasks that apply a release's migrations. A task without a report has null.</summary>
    private static IEnumerable<TaskState?> FindRuns(JobRelease release, RegionState state, JobState job) =>
        from allocation in state.AllocationsOfJob(job.Id)
        from task in job.FindVersion(allocation.JobVersion)?.GroupNamed(allocation.TaskGroup)?.Tasks ?? []
        where release.Migrations.Intersect(JobSchema.Migrations.Read(task.Meta)).Any()
        select allocation.TaskStates.GetValueOrDefault(task.Name);
}
