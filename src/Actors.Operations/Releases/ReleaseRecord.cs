using System.Text.Json.Serialization;
using Actors.Contracts;
using Actors.State.Jobs;

namespace Actors.Operations.Releases;

/// <summary>What the region knows about the releases of a job beside its versions.</summary>
public sealed record ReleaseRecord(JobId Job)
{
    /// <summary>Tells the job from a later one of the same name; 0: it is not registered yet.</summary>
    public ulong JobCreateIndex { get; init; }

    /// <summary>The latest version that was looked at, or null.</summary>
    public ulong? SeenVersion { get; init; }

    /// <summary>A release that fails its users is undone. Otherwise it only raises an alert.</summary>
    public bool RollsBack { get; init; }

    /// <summary>The newest first.</summary>
    public IReadOnlyList<JobRelease> Releases { get; init; } = [];

    /// <summary>The release that a deployment is about to register, or null.</summary>
    public NextRelease? Next { get; init; }

    /// <summary>The latest undo, also one that has ended.</summary>
    public UndoOrder? Undo { get; init; }

    [JsonIgnore]
    public JobRelease? Latest => Releases.Count > 0 ? Releases[0] : null;

    public ReleaseRecord WithLatest(JobRelease latest) => this with { Releases = [latest, .. Releases.Skip(1)] };
}

/// <summary>A version that brought other code or settings. Scaling, a stop and a return to an earlier version are none.</summary>
public sealed record JobRelease(ulong Version, DateTimeOffset At)
{
    public string? Commit { get; init; }

    /// <summary>Those that the version before lacked.</summary>
    public IReadOnlyList<SchemaChange> Migrations { get; init; } = [];

    /// <summary>Whether it has applied a migration, by ID. Only migrations that a task has reported on are here.</summary>
    public IReadOnlyDictionary<string, bool> Applied { get; init; } = new Dictionary<string, bool>();

    /// <summary>The data before its migrations.</summary>
    public IReadOnlyList<DataMark> Marks { get; init; } = [];

    /// <summary>The job's variables when it began.</summary>
    public IReadOnlyList<SecretValues> Secrets { get; init; } = [];

    /// <summary>The job has returned to an earlier version.</summary>
    public bool IsReplaced { get; init; }

    public bool IsUndone { get; init; }

    /// <summary>What a person has decided about the data that its migrations have changed.</summary>
    public DataChoice Data { get; init; }

    public ReleaseVerdict Verdict { get; init; }

    /// <summary>What was seen, as sentences; "": nothing yet.</summary>
    public string Finding { get; init; } = "";

    /// <summary>When the last instance of the version before had left, or null.</summary>
    public DateTimeOffset? WatchedFrom { get; init; }

    public DateTimeOffset? FailingSince { get; init; }

    /// <summary>What else was broken while it was watched, or null.</summary>
    public string? Disturbance { get; init; }
}

[JsonConverter(typeof(JsonStringEnumConverter<DataChoice>))]
public enum DataChoice
{
    None,
    Keep,
    Return,
}

[JsonConverter(typeof(JsonStringEnumConverter<ReleaseVerdict>))]
public enum ReleaseVerdict
{
    /// <summary>It was not watched to the end.</summary>
    None,

    /// <summary>It is rolled out or watched.</summary>
    Pending,
    Confirmed,

    /// <summary>It got no requests.</summary>
    NotConfirmed,

    /// <summary>It fails its users, and still runs.</summary>
    Failing,
    RolledBack,
}

/// <summary>A backup that was made for a release.</summary>
public sealed record DataMark(string VolumeId, string Volume, string BackupId, DateTimeOffset At);

/// <param name="CreateIndex">Tells the variable from a later one with the same path.</param>
public sealed record SecretValues(string Path, ulong CreateIndex, IReadOnlyDictionary<string, string> Items);

/// <param name="Migrations">The IDs of those that the job lacks.</param>
/// <param name="Wanted">The volumes that still need a mark.</param>
public sealed record NextRelease(DateTimeOffset At, IReadOnlyList<string> Migrations, IReadOnlyList<WantedMark> Wanted)
{
    public IReadOnlyList<DataMark> Marks { get; init; } = [];

    /// <summary>Why a mark cannot be made, or null.</summary>
    public string? Problem { get; init; }
}

public sealed record WantedMark(string VolumeId)
{
    /// <summary>The backup that was begun for it, or null.</summary>
    public string? OperationId { get; init; }

    /// <summary>The newest backup before that one, or null.</summary>
    public string? EarlierBackupId { get; init; }
}

/// <summary>An undo that the leader carries out. Each step can be repeated, so that the next leader continues it.</summary>
/// <param name="Release">The version of the release that is undone.</param>
/// <param name="Target">The version that runs afterwards.</param>
public sealed record UndoOrder(ulong Release, ulong Target, DateTimeOffset At)
{
    public UndoStep Step { get; init; }

    /// <summary>The version that ran when it was ordered.</summary>
    public ulong From { get; init; }

    public DataChoice Data { get; init; }

    /// <summary>The oldest release whose migrations the <see cref="Restores"/> take back.</summary>
    public ulong DataRelease { get; init; }

    public IReadOnlyList<DataRestore> Restores { get; init; } = [];

    /// <summary>The items that get their earlier values.</summary>
    public IReadOnlyList<SecretValues> Secrets { get; init; } = [];

    /// <summary>It shows the maintenance page, and so ends it too.</summary>
    public bool OwnsMaintenance { get; init; }

    /// <summary>When its step began.</summary>
    public DateTimeOffset StepAt { get; init; }

    /// <summary>Why it waits, or has failed; null: nothing is wrong.</summary>
    public string? Problem { get; init; }

    [JsonIgnore]
    public bool IsRunning => Step is not (UndoStep.Done or UndoStep.Failed);
}

/// <param name="Generation">That of the volume before the restore.</param>
public sealed record DataRestore(DataMark Mark, long Generation);

[JsonConverter(typeof(JsonStringEnumConverter<UndoStep>))]
public enum UndoStep
{
    /// <summary>The nodes fetch the backups while the site runs.</summary>
    Staging,

    /// <summary>The job is stopped, and its volumes change.</summary>
    Switching,

    /// <summary>The secrets and the earlier version are stored.</summary>
    Registering,

    /// <summary>That version starts.</summary>
    Starting,
    Done,
    Failed,
}
