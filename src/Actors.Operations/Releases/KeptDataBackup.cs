using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Operations.Changes;
using Actors.Operations.Volumes;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Operations.Releases;

/// <summary>
/// The backup before migrations when a purged application returns to its volumes. No job exists that could record a change, so the announced release
/// has the progress. Nobody knows the schema of the kept data, so every migration counts as new.
/// </summary>
public static class KeptDataBackup
{
    /// <param name="Started">The volumes whose backup begins now.</param>
    public sealed record BackupStep(NextRelease Release, IReadOnlyList<HostVolume> Started);

    /// <summary>Adds the volumes that need a backup to the announcement of a job's first version.</summary>
    public static NextRelease Plan(RegionState state, JobId id, Job first, NextRelease release, Func<Guid> newId, bool hasTarget = true)
    {
        var names = JobSchema.VolumesOf(first);
        var wanted = (
            from volume in state.Operator.HostVolumes.Values
            where names.Contains(volume.Name) && MigrationBackupOrder.NeedsMark(state, volume, JobSchema.Of(first), hasTarget)
            where UnusedData.HasRunOn(id, volume)
            select new WantedMark(volume.Id)).ToList();
        return wanted.Count == 0 ? release : release with { Wanted = wanted, ChangeId = newId().ToString("D") };
    }

    public static bool IsRunning(NextRelease? release) => release is { ChangeId: not null, Wanted.Count: > 0, Problem: null };

    /// <summary>Backs up one volume after the other.</summary>
    public static BackupStep Advance(RegionState state, NextRelease release, DateTimeOffset now, Func<Guid> newId)
    {
        List<DataMark> marks = [];
        foreach (var wanted in release.Wanted)
        {
            if (state.FindVolume(wanted.VolumeId) is not { } volume) return Fail(release, "A volume was deleted before its backup");
            if (volume.Data?.Operation?.ChangeId == release.ChangeId) return Wait(release);
            if (DataMark.Find(volume, release.ChangeId!) is not { } mark) return Begin(state, release, volume, now, newId);
            marks.Add(mark);
        }

        return new BackupStep(release with { Wanted = [], Marks = marks }, []);
    }

    private static BackupStep Begin(RegionState state, NextRelease release, HostVolume volume, DateTimeOffset now, Func<Guid> newId)
    {
        var failure = $"Cannot back up volume {volume.Name}";
        if (volume.Last(VolumeOperationKind.Backup) is { Problem: not null } failed && failed.ChangeId == release.ChangeId)
        {
            if (failed.Failures >= VolumeSteps.BackupAttempts) return Fail(release, $"{failure}. {failed.Problem}");
            if (now - failed.EndedAt < VolumeSteps.RetryAfter) return Wait(release);
        }

        if (!volume.Admits(VolumeOperationKind.Backup, Requester.Change)) return Wait(release);
        var order = new VolumeOrder(VolumeOperationKind.Backup) { ChangeId = release.ChangeId };
        var (planned, problem) = order.Plan(state, volume, newId(), now);
        return planned.Count > 0 ? new BackupStep(release, planned) : Fail(release, $"{failure}. {problem}");
    }

    private static BackupStep Wait(NextRelease release) => new(release, []);

    private static BackupStep Fail(NextRelease release, string problem) => new(release with { Problem = problem }, []);
}
