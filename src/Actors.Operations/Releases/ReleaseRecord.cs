using System.Text.Json.Serialization;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Operations.Changes;
using Actors.State.Jobs;
using Actors.State.Volumes;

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

    /// <summary>The versions that brought back earlier code, the newest first. They are watched as releases are.</summary>
    public IReadOnlyList<JobRelease> Returns { get; init => field = value ?? []; } = [];

    public EarlierUndo? Undo { get; init; }

    [JsonIgnore]
    public JobRelease? Latest => Releases.Count > 0 ? Releases[0] : null;

    /// <summary>Releases and returns, the newest first.</summary>
    [JsonIgnore]
    public IEnumerable<JobRelease> Timeline => Releases.Concat(Returns).OrderByDescending(entry => entry.Version);

    /// <summary>The entry of the code that the job has now.</summary>
    [JsonIgnore]
    public JobRelease? Current => Timeline.FirstOrDefault();

    /// <summary>The entry whose verdict people are told. After a rollback it is the failed one, unless the earlier code fails too.</summary>
    [JsonIgnore]
    public JobRelease? Reported
    {
        get
        {
            var previous = Timeline.ElementAtOrDefault(1);
            var isRollback = previous?.Verdict == ReleaseVerdict.RolledBack && Current!.Version != Latest!.Version;
            return isRollback && Current!.Verdict != ReleaseVerdict.Failing ? previous : Current;
        }
    }

    /// <summary>Why no change of the job can begin; null if one can.</summary>
    public string? WhyBusy(JobState job) =>
        AppChangeRules.WhyBusy(job) ?? (Undo is { IsRunning: true } ? $"Version {Undo.Release} is being undone. Wait until that has ended" : null);

    public ReleaseRecord With(JobRelease changed) => WithEach(entry => entry.Version == changed.Version ? changed : entry);

    public ReleaseRecord WithEach(Func<JobRelease, JobRelease> change) =>
        this with { Releases = [.. Releases.Select(change)], Returns = [.. Returns.Select(change)] };

    /// <summary>The latest verdict on the code of a version, if it says that the code fails its users.</summary>
    public JobRelease? FindFailure(JobState job, Job version)
    {
        var judged = Timeline.Where(entry => entry.HasFailed || entry.Verdict == ReleaseVerdict.Confirmed);
        var latest = judged.FirstOrDefault(entry => HasCodeOf(entry, job, version));
        return latest is { HasFailed: true } ? latest : null;
    }

    // The history may have dropped the entry's own version, and kept one that scaling or a start has made of it.
    private bool HasCodeOf(JobRelease entry, JobState job, Job version)
    {
        var end = Timeline.LastOrDefault(later => later.Version > entry.Version)?.Version ?? ulong.MaxValue;
        var own = job.Versions.LastOrDefault(other => other.Version >= entry.Version && other.Version < end);
        return own is not null && JobDecisions.IsSameRelease(own, version);
    }
}

/// <summary>A version that brought other code or settings. Scaling and a stop are none.</summary>
public sealed record JobRelease(ulong Version, DateTimeOffset At)
{
    public string? Commit { get; init; }

    /// <summary>The release whose code this return brought back. Null for a release, and in records of Actors 0.3.</summary>
    public ulong? ReturnsTo { get; init; }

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

    /// <summary>When a restore took its migrations out of the databases, or null if they are there.</summary>
    public DateTimeOffset? RemovedByRestoreAt { get; init; }

    public ReleaseVerdict Verdict { get; init; }

    /// <summary>What was seen, as sentences; "": nothing yet.</summary>
    public string Finding { get; init; } = "";

    /// <summary>The start of the window whose requests are judged, or null.</summary>
    public DateTimeOffset? WatchedFrom { get; init; }

    public DateTimeOffset? FailingSince { get; init; }

    /// <summary>What was not seen to work and keeps it from being watched, or null.</summary>
    public string? Disturbance { get; init; }

    public DateTimeOffset? DisturbedSince { get; init; }

    /// <summary>Since when everything works again after a <see cref="Disturbance"/>, or null.</summary>
    public DateTimeOffset? RecoveredAt { get; init; }

    /// <summary>The requests of the last good release, by service; null until it is watched.</summary>
    public IReadOnlyDictionary<string, RequestCount>? Baseline { get; init; }

    /// <summary>It fails its users, and nothing else explains that.</summary>
    [JsonIgnore]
    public bool HasFailed => Verdict is ReleaseVerdict.Failing or ReleaseVerdict.RolledBack && Disturbance is null;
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

/// <summary>A backup or a restore point that was made for a release.</summary>
public sealed record DataMark(string VolumeId, string Volume, string BackupId, DateTimeOffset At)
{
    /// <summary>The point to which the archive leads from the backup, or null for the backup itself.</summary>
    public RestorePoint? Point { get; init; }

    /// <summary>The copy on the volume's node that takes the place of a backup in a region without a target, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? CopyGeneration { get; init; }

    /// <summary>The backup or the copy that was made of a volume for a change, or null.</summary>
    internal static DataMark? Find(HostVolume volume, string changeId)
    {
        if (volume.Data?.Backups.FirstOrDefault(made => made.ChangeId == changeId) is { } backup) return new(volume.Id, volume.Name, backup.Id, backup.At);
        return volume.Last(VolumeOperationKind.Backup) is { Problem: null, CopyGeneration: { } generation } copied && copied.ChangeId == changeId
            ? new(volume.Id, volume.Name, BackupId: "", copied.EndedAt!.Value) { CopyGeneration = generation }
            : null;
    }
}

/// <param name="CreateIndex">Tells the variable from a later one with the same path.</param>
public sealed record SecretValues(string Path, ulong CreateIndex, IReadOnlyDictionary<string, string> Items)
{
    /// <summary>In a stored record of releases: the ID of the record that has the items; null if they are here.</summary>
    public string? StoredAs { get; init; }
}

/// <param name="Migrations">The IDs of those that the job lacks.</param>
/// <param name="Wanted">The volumes that await a <see cref="KeptDataBackup"/>, or for which a server of Actors 0.2 has promised a mark.</param>
public sealed record NextRelease(DateTimeOffset At, IReadOnlyList<string> Migrations, IReadOnlyList<WantedMark> Wanted)
{
    public IReadOnlyList<DataMark> Marks { get; init; } = [];

    /// <summary>Identifies the operations and backups of a <see cref="KeptDataBackup"/>, or null if the release has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ChangeId { get; init; }

    /// <summary>Why a mark cannot be made, or null.</summary>
    public string? Problem { get; init; }
}

public sealed record WantedMark(string VolumeId);
