using Actors.Contracts.Jobs;
using Actors.Operations.Releases;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Operations.Changes;

/// <summary>The backups to which an undo returns the data of an announced release.</summary>
public sealed record MigrationBackupOrder(IReadOnlyList<string> VolumeIds) : ChangeOrder
{
    /// <param name="next">The version that is about to be registered.</param>
    /// <returns>Null if it needs no backup.</returns>
    public static ChangePlan? Plan(RegionState state, JobState job, Job next, DateTimeOffset now)
    {
        if (JobSchema.Added(job.Job, next).Count == 0) return null;
        var names = JobSchema.VolumesOf(next);
        var volumes = (
            from volume in state.Operator.HostVolumes.Values
            where volume.Namespace == job.Id.Namespace && names.Contains(volume.Name) && volume.WantsBackups()
            where state.UsersOf(volume).Any(user => user.Job.Id == job.Id.Id)
            select volume).ToList();
        if (volumes.Count == 0) return null;
        return VolumeSteps.WhyNoBackup(state, volumes, now) is { } obstacle
            ? ChangePlan.Refuse(obstacle)
            : new ChangePlan(new MigrationBackupOrder([.. volumes.Select(volume => volume.Id)]));
    }

    internal override AppChange Begin(string id, JobState job) => new() { Id = id, Kind = AppChangeKind.Backup, Phase = AppChangePhase.BackingUp };

    internal override NextStep Next(ChangeFacts facts) =>
        VolumeSteps.BackUp(facts, VolumeIds) ?? facts.Enter(AppChangePhase.Done, Announce(next => next with { Marks = MarksOf(facts), Problem = null }));

    internal override NextStep Revert(ChangeFacts facts) =>
        facts.EndWith("Nothing was deployed", Announce(next => next with { Problem = facts.Change.Problem }));

    private static ChangeEffect.UpdateReleases Announce(Func<NextRelease, NextRelease> update) =>
        new(record => record.Next is null ? record : record with { Next = update(record.Next) });

    private List<DataMark> MarksOf(ChangeFacts facts) =>
    [
        .. from id in VolumeIds
           let volume = facts.State.FindVolume(id)!
           let backup = volume.BackupFor(facts.Change)!
           select new DataMark(id, volume.Name, backup.Id, backup.At),
    ];
}
