using System.Text.Json.Serialization;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;

namespace Actors.Contracts.Volumes;

/// <summary>What the region knows about the content of a volume. Only the servers change it.</summary>
public sealed record VolumeData
{
    /// <summary>The attribute of nodes that can back up, restore and move volumes.</summary>
    public const string NodeAttribute = "plugins.host_volume.mkdir.transfers";

    /// <summary>The attribute with the IDs of a node's volumes whose directories do not exist.</summary>
    public const string MissingAttribute = "unique.storage.missing_volumes";

    /// <summary>The names of the allocations, such as <c>shop.db[0]</c>, that start on no other volume of this name.</summary>
    public EquatableList<string> Owners { get; init => field = value ?? []; } = [];

    /// <summary>The newest first.</summary>
    public EquatableList<VolumeBackup> Backups { get; init => field = value ?? []; } = [];

    /// <summary>What is being done, or null.</summary>
    public VolumeOperation? Operation { get; init; }

    /// <summary>The last operation of each kind that has ended.</summary>
    public EquatableList<VolumeOperation> Ended { get; init => field = value ?? []; } = [];

    /// <summary>The IDs of expired backups that the target still has; null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public EquatableList<string>? Expired { get; init; }

    /// <summary>How many backups the target has beside the listed and the expired ones. They are never deleted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int UnlistedBackups { get; init; }

    /// <summary>The ID of a backup that a node could not read, until the newest one was read or the target was repaired; or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? UnreadableBackup { get; init; }

    /// <summary>A later generation that another node has shown. Nothing runs on the volume until a person chooses one of the two; 0: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long LaterGeneration { get; init; }

    /// <summary>The record was made from what a node showed, because the region's state was older than the volume.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsAdopted { get; init; }

    /// <summary>The archived log of its database; null: there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public WalArchive? Archive { get; init; }

    /// <summary>Null: its database has none, and needs none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public Standby? Standby { get; init; }

    /// <summary>When its files were converted for another major version. Earlier versions of its job cannot open them. Null: they were not.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public DateTimeOffset? UpgradedAt { get; init; }

    /// <summary>How its PostgreSQL is set up, or null if it has none or that has not answered.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public DatabaseSetup? Setup { get; init; }

    /// <summary>The last successful restore or import. Null if there was none, or if only <see cref="Ended"/> has it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public VolumeOperation? Replacement { get; init; }

    /// <summary>The last verification that was not cancelled. Null if there was none, or if only <see cref="Ended"/> has it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public VolumeOperation? Verification { get; init; }
}

/// <summary>A complete backup.</summary>
/// <param name="Id">The ID of restic's snapshot.</param>
/// <param name="At">When its copy began, which follows the upload of large files. Volumes that were captured together have the same time.</param>
/// <param name="Bytes">The size of its files.</param>
/// <param name="Pause">How long tasks were frozen.</param>
/// <param name="IsDump">It has the output of a command instead of the volume's files.</param>
public sealed record VolumeBackup([property: JsonPropertyName("ID")] string Id, DateTimeOffset At, long Bytes, TimeSpan Pause, bool IsDump)
{
    /// <summary>A release needs it until then, whatever the retention says; null: none does.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public DateTimeOffset? KeptUntil { get; init; }

    /// <summary>The ID of the <see cref="AppChange"/> that it was made for, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    [JsonPropertyName("ChangeID")]
    public string? ChangeId { get; init; }

    /// <summary>The target did not have it at the last check.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsMissing { get; init; }

    /// <summary>The last attempt to read it failed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsUnreadable { get; init; }

    /// <summary>Null: it has no database whose log is archived.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public WalBase? Wal { get; init; }

    /// <summary>The latest restore point that builds on it, or null. The archive keeps the log up to there until <see cref="KeptUntil"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public RestorePoint? LastPoint { get; init; }
}

/// <summary>What can be done with the content of a volume.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<VolumeOperationKind>))]
public enum VolumeOperationKind
{
    /// <summary>Save it to the region's target.</summary>
    Backup,

    /// <summary>Restore a backup to a temporary directory, and compare its hashes.</summary>
    Verify,

    /// <summary>Replace it by a backup, or by a copy that a node has.</summary>
    Restore,

    /// <summary>Replace it by uploaded files.</summary>
    Import,

    /// <summary>Bring it to another node.</summary>
    Move,

    /// <summary>Convert its database for another major version.</summary>
    Upgrade,

    /// <summary>Open its database as it was at a time, beside the running one.</summary>
    Open,
}

/// <summary>The progress of a <see cref="VolumeOperation"/>. Each kind skips the phases that it does not need.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<VolumeOperationPhase>))]
public enum VolumeOperationPhase
{
    /// <summary>No leader has started it yet.</summary>
    Queued,

    /// <summary>Nodes copy data while the writers keep running.</summary>
    Copying,

    /// <summary>The new data is ready, and waits for the change that ordered it.</summary>
    Staged,

    /// <summary>The writers are stopped for the last pass or the conversion.</summary>
    Stopping,

    /// <summary>The standby has all data and may be detached already, so any leader completes the switchover.</summary>
    Promoting,

    /// <summary>It is complete.</summary>
    Succeeded,

    /// <summary>It ended with a <see cref="VolumeOperation.Problem"/>.</summary>
    Failed,

    /// <summary>A person or a change ended it.</summary>
    Cancelled,

    /// <summary>A failover ended it.</summary>
    Displaced,
}

/// <summary>Work of the leader on a volume.</summary>
/// <param name="Id">The same for volumes that are handled together.</param>
/// <param name="Kind">What is done.</param>
/// <param name="StartedAt">When it was requested.</param>
public sealed record VolumeOperation([property: JsonPropertyName("ID")] string Id, VolumeOperationKind Kind, DateTimeOffset StartedAt)
{
    /// <summary>Its progress. Null in the records of earlier releases, whose other properties imply it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public VolumeOperationPhase? Phase { get; init; }

    /// <summary>The node that does the work or gets the data; null: the leader chooses.</summary>
    [JsonPropertyName("NodeID")]
    public string? NodeId { get; init; }

    /// <summary>The generation of the directory that it fills.</summary>
    public long Generation { get; init; }

    /// <summary>The backup that it reads, or null.</summary>
    public VolumeBackup? Backup { get; init; }

    /// <summary>The volume to which <see cref="Backup"/> belongs; null: this one.</summary>
    [JsonPropertyName("SourceID")]
    public string? SourceId { get; init; }

    /// <summary>The <see cref="VolumeCopy"/> on <see cref="NodeId"/> that it takes instead of a backup or a transfer, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long? CopyGeneration { get; init; }

    /// <summary>Null: it takes <see cref="Backup"/> as that is.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public WalReplay? Replay { get; init; }

    /// <summary>Set only for <see cref="VolumeOperationKind.Upgrade"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public DatabaseUpgrade? Upgrade { get; init; }

    /// <summary>The ID of the <see cref="AppChange"/> whose step it is, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    [JsonPropertyName("ChangeID")]
    public string? ChangeId { get; init; }

    /// <summary>The region began it, and repeats it if it fails.</summary>
    public bool IsAutomatic { get; init; }

    /// <summary>A person has confirmed that the volume's machine is off, so a restore does not wait for it.</summary>
    public bool IsMachineOff { get; init; }

    /// <summary>A move fails before it stops anything if <see cref="ExpectedPause"/> is longer; null: no limit.</summary>
    public TimeSpan? MaxPause { get; init; }

    /// <summary>The term of the leader that runs it; 0: it waits for its turn.</summary>
    public long Term { get; init; }

    /// <summary>How long the last pass of a move, or the conversion of an upgrade, is expected to take.</summary>
    public TimeSpan? ExpectedPause { get; init; }

    /// <summary>A restore stages its data, and then waits until this is cleared.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsHeld { get; init; }

    /// <summary>The node has the data of an upgrade, or of a restore that <see cref="IsHeld"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsStaged { get; init; }

    /// <summary>A verification has compared the hashes in the target, because its node had no room to restore the backup.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasOnlyRead { get; init; }

    /// <summary>No allocation may use the volume now.</summary>
    public bool IsExclusive { get; init; }

    /// <summary>Null: it has not ended.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>Why it failed, or null.</summary>
    public string? Problem { get; init; }

    /// <summary>How many operations of its kind have failed in a row.</summary>
    public int Failures { get; init; }
}
