using System.Text.Json.Serialization;
using Actors.Contracts.Jobs;
using Actors.Operations.Changes;
using Actors.State.Jobs;

namespace Actors.Operations.Releases;

/// <summary>An undo as Actors 0.2 stored it in the record of releases. One that still runs becomes a recorded change.</summary>
/// <param name="OwnsMaintenance">It has stored a maintenance page.</param>
public sealed record EarlierUndo(
    ulong Release, ulong Target, DateTimeOffset At, AppChangePhase Step, ulong From, DataChoice Data, ulong DataRelease,
    IReadOnlyList<DataRestore> Restores, IReadOnlyList<SecretValues> Secrets, bool OwnsMaintenance, DateTimeOffset StepAt, string? Problem)
{
    /// <summary>The tag with which it kept its target in the job's history.</summary>
    public const string TargetTag = "undo-target";

    [JsonIgnore]
    public bool IsRunning => Step is not (AppChangePhase.Done or AppChangePhase.Failed);

    public UndoOrder ToOrder() => new(Release, Target)
    {
        Data = Data,
        DataRelease = DataRelease,
        Restores = [.. Restores.Select(restore => new PlannedRestore(restore.Mark.VolumeId, restore.Mark.Volume, restore.Generation, restore.Mark.BackupId))],
        Secrets = Secrets,
    };

    public AppChange ToChange(JobState job, Guid id, DateTimeOffset now)
    {
        var phase = Step == AppChangePhase.Switching && job.Job.Stop != true ? AppChangePhase.Stopping : Step;
        var change = AppChangeRules.Begin(ToOrder(), job, id, author: null, At).Enter(phase, now) with { ShowsMaintenance = OwnsMaintenance };
        if (Step != AppChangePhase.Staging) return change;

        // Those servers did not refuse competing changes.
        change = change with { LeavesJobStopped = job.Job.Stop == true };
        var isUnchanged = job.FindVersion(From) is { } from && JobDecisions.IsSameRelease(from, job.Job);
        return isUnchanged ? change : change.Abort("Somebody has changed the job meanwhile", now);
    }
}

/// <param name="Generation">That of the volume before the restore.</param>
public sealed record DataRestore(DataMark Mark, long Generation);
