using System.Text.Json.Serialization;
using Actors.Contracts.Evaluations;

namespace Actors.Contracts.Jobs;

/// <summary>A change of an application that has several steps. The region carries it out, and refuses its competitors meanwhile.</summary>
public sealed record AppChange
{
    /// <summary>A UUID.</summary>
    public required string Id { get; init; }

    /// <summary>What is done.</summary>
    public required AppChangeKind Kind { get; init; }

    /// <summary>How far it has come.</summary>
    public AppChangePhase Phase { get; init; }

    /// <summary>The name of the token that asked for it, or null.</summary>
    public string? Author { get; init; }

    /// <summary>When it began.</summary>
    public DateTimeOffset StartedAt { get; init; }

    /// <summary>When its phase began.</summary>
    public DateTimeOffset PhaseAt { get; init; }

    /// <summary>When its phase should have ended.</summary>
    public DateTimeOffset Deadline { get; init; }

    /// <summary>Why it waits, is taken back or has failed; null if nothing is wrong.</summary>
    public string? Problem { get; init; }

    /// <summary>A person has cancelled it.</summary>
    public bool IsCancelled { get; init; }

    /// <summary>A person has stopped the job, so the change does not start it.</summary>
    public bool LeavesJobStopped { get; init; }

    /// <summary>The ingress shows the maintenance page.</summary>
    public bool ShowsMaintenance { get; init; }

    /// <summary>Until when the ingress lets requests wait, or null.</summary>
    public DateTimeOffset? PausedUntil { get; init; }

    /// <summary>A version that the job's history keeps while the change runs, or null.</summary>
    public ulong? KeptVersion { get; init; }

    /// <summary>The index of its latest event; 0 before the first one.</summary>
    public ulong ModifyIndex { get; init; }

    /// <summary>It has not ended.</summary>
    [JsonIgnore]
    public bool IsRunning => Phase is not (AppChangePhase.Done or AppChangePhase.Failed);
}

/// <summary>The kinds of <see cref="AppChange"/>.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<AppChangeKind>))]
public enum AppChangeKind
{
    /// <summary>Bring back an earlier release.</summary>
    Undo,

    /// <summary>Delete the job and what only it uses.</summary>
    Remove,

    /// <summary>Give the job the data of another one.</summary>
    Refresh,

    /// <summary>Give its PostgreSQL a new password.</summary>
    Password,

    /// <summary>Back up its databases before the migrations of a release.</summary>
    Backup,

    /// <summary>Convert its PostgreSQL for another major version, and register the version with that image.</summary>
    Upgrade,

    /// <summary>A client loads a dump into a database.</summary>
    Load,
}

/// <summary>The phases of an <see cref="AppChange"/>. Each kind has some of them.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<AppChangePhase>))]
public enum AppChangePhase
{
    /// <summary>A task is asked whether it has the programs that the change needs.</summary>
    Checking,

    /// <summary>Volumes are backed up.</summary>
    BackingUp,

    /// <summary>Nodes prepare the new files of volumes beside the present ones.</summary>
    Staging,

    /// <summary>The ingress begins to hold requests.</summary>
    Pausing,

    /// <summary>The job stops.</summary>
    Stopping,

    /// <summary>Volumes get their new files.</summary>
    Switching,

    /// <summary>Databases start on their new files.</summary>
    Recovering,

    /// <summary>The other services get their new files, and are replaced.</summary>
    Restarting,

    /// <summary>A version or secrets are stored.</summary>
    Registering,

    /// <summary>Tasks start.</summary>
    Starting,

    /// <summary>The parts of the application are deleted.</summary>
    Deleting,

    /// <summary>What the change has begun is taken back.</summary>
    Reverting,

    /// <summary>It has succeeded.</summary>
    Done,

    /// <summary>It has failed, or was cancelled.</summary>
    Failed,
}

/// <summary>Begin a change, or store its next state. Answered with <see cref="CommandAccepted"/>.</summary>
/// <param name="Context">Request id, deadline, trace.</param>
/// <param name="JobId">The job.</param>
/// <param name="Change">As it is to be, with the <see cref="AppChange.ModifyIndex"/> at which it was read.</param>
/// <param name="PlannedAt">For a new change: the index of the state on which it was planned.</param>
public sealed record RecordAppChange(CommandContext Context, JobId JobId, AppChange Change, ulong PlannedAt = 0) : IJobCommand;

/// <summary>A change has begun, advanced or ended.</summary>
/// <param name="JobId">The job.</param>
/// <param name="Change">As it is now.</param>
/// <param name="RequestId">The request that made it; "" when another event has it.</param>
/// <param name="At">When.</param>
public sealed record AppChangeRecorded(JobId JobId, AppChange Change, string RequestId, DateTimeOffset At) : IJobEvent
{
    /// <inheritdoc/>
    public Evaluation? Evaluation => null;
}
