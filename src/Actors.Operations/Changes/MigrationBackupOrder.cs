using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.Operations.Releases;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Operations.Changes;

/// <summary>The backups and restore points to which an undo returns the data of an announced release.</summary>
public sealed record MigrationBackupOrder(IReadOnlyList<string> VolumeIds) : ChangeOrder
{
    /// <summary>The volumes for which a restore point is tried first.</summary>
    public IReadOnlyList<string> ArchivedIds { get; init => field = value ?? []; } = [];

    /// <param name="next">The version that is about to be registered.</param>
    /// <returns>Null if it needs no backup.</returns>
    public static ChangePlan? Plan(RegionState state, JobState job, Job next, DateTimeOffset now, bool hasTarget = true)
    {
        var pending = JobSchema.Pending(job.Job, next);
        var names = JobSchema.VolumesOf(next);
        var volumes = (
            from volume in state.Operator.HostVolumes.Values
            where volume.Namespace == job.Id.Namespace && names.Contains(volume.Name) && NeedsMark(state, volume, pending, hasTarget)
            where state.UsersOf(volume).Any(user => user.Job.Id == job.Id.Id)
            select volume).ToList();
        if (volumes.Count == 0) return null;
        if (VolumeSteps.WhyNoBackup(state, volumes, now) is { } obstacle) return ChangePlan.Refuse(obstacle);

        // Only an image with the same version and sort order can apply the log, and a tag may have moved on by the time of an undo.
        var archived = volumes.Where(volume => RestorePoints.FindBase(state, volume) is not null && !IsConverted(job.Job, next, volume));
        var order = new MigrationBackupOrder([.. volumes.Select(volume => volume.Id)]) { ArchivedIds = [.. archived.Select(volume => volume.Id)] };
        return new ChangePlan(order);
    }

    /// <summary>Without a target, the node keeps a whole copy. That is worth its space only if the earlier code may fail on the new schema.</summary>
    internal static bool NeedsMark(RegionState state, HostVolume volume, IEnumerable<SchemaChange> migrations, bool hasTarget)
    {
        if (!volume.WantsBackups()) return false;
        if (hasTarget) return migrations.Any();
        var canCopy = volume.HostPath.Length == 0 && state.NodeOf(volume) is { } node && NodeKeys.CopiesVolumes.Read(node.Attributes);
        return canCopy && migrations.Any(change => change.Breaking is not null);
    }

    internal override AppChange Begin(string id, JobState job) =>
        new() { Id = id, Kind = AppChangeKind.Backup, Phase = ArchivedIds.Count > 0 ? AppChangePhase.Checking : AppChangePhase.BackingUp };

    internal override NextStep Next(ChangeFacts facts)
    {
        if (facts.Change.Phase == AppChangePhase.Checking)
        {
            var archived = ArchivedIds.Select(facts.State.FindVolume).OfType<HostVolume>();
            return facts.Enter(AppChangePhase.BackingUp, [.. archived.Select(volume => new ChangeEffect.TryRestorePoint(volume))]);
        }

        return VolumeSteps.BackUp(facts, VolumeIds.Where(id => FindPoint(facts, id) is null))
            ?? facts.Enter(AppChangePhase.Done, Announce(next => next with { Marks = MarksOf(facts), Problem = null }));
    }

    internal override NextStep Revert(ChangeFacts facts) =>
        facts.EndWith("Nothing was deployed", Announce(next => next with { Problem = facts.Change.Problem }));

    private static ChangeEffect.UpdateReleases Announce(Func<NextRelease, NextRelease> update) =>
        new(record => record.Next is null ? record : record with { Next = update(record.Next) });

    // An upgrade is a migration of the database's own task.
    private static bool IsConverted(Job present, Job next, HostVolume volume) => ArchiveRules.ServerIn(next, volume) is not { } server
        || JobSchema.Migrations.Read(server.Task.Meta).Intersect(JobSchema.Added(present, next)).Any();

    private static DataMark? FindPoint(ChangeFacts facts, string volumeId)
    {
        var volume = facts.State.FindVolume(volumeId);
        var backup = volume?.Data?.Backups.FirstOrDefault(candidate => candidate.LastPoint?.ChangeId == facts.Change.Id);
        return backup?.LastPoint is { } point ? new DataMark(volumeId, volume!.Name, backup.Id, point.At) { Point = point } : null;
    }

    private List<DataMark> MarksOf(ChangeFacts facts) =>
        [.. VolumeIds.Select(id => DataMark.Find(facts.State.FindVolume(id)!, facts.Change.Id) ?? FindPoint(facts, id)!)];
}
