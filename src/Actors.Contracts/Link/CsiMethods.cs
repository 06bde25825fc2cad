using Actors.Contracts.Collections;
using Actors.Contracts.Csi;

namespace Actors.Contracts.Link;

/// <summary>
/// The calls that a node passes on to a storage plugin. Each takes a <see cref="CsiCall"/> and answers with a <see cref="CsiResult"/>, or with a status of
/// <see cref="CsiStatus"/> and the plugin's text.
/// </summary>
public static class CsiMethods
{
    /// <summary>The beginning of all these methods.</summary>
    public const string Prefix = "csi.";

    /// <summary>CreateVolume. Answers with one of <see cref="CsiResult.Volumes"/>.</summary>
    public const string Create = Prefix + "create";

    /// <summary>DeleteVolume.</summary>
    public const string Delete = Prefix + "delete";

    /// <summary>ValidateVolumeCapabilities. <see cref="CsiStatus.Invalid"/> if the plugin objects.</summary>
    public const string Validate = Prefix + "validate";

    /// <summary>ControllerPublishVolume. Answers with <see cref="CsiResult.PublishContext"/>.</summary>
    public const string Attach = Prefix + "attach";

    /// <summary>ControllerUnpublishVolume.</summary>
    public const string Detach = Prefix + "detach";

    /// <summary>ControllerExpandVolume. Answers with <see cref="CsiResult.CapacityBytes"/> and <see cref="CsiResult.NeedsNodeExpansion"/>.</summary>
    public const string Expand = Prefix + "expand";

    /// <summary>NodeExpandVolume, where the node has mounted the volume. <see cref="CsiStatus.NotFound"/> if it has not.</summary>
    public const string ExpandOnNode = Prefix + "expand_on_node";

    /// <summary>ListVolumes.</summary>
    public const string ListVolumes = Prefix + "list_volumes";

    /// <summary>CreateSnapshot. Answers with one of <see cref="CsiResult.Snapshots"/>.</summary>
    public const string CreateSnapshot = Prefix + "create_snapshot";

    /// <summary>DeleteSnapshot.</summary>
    public const string DeleteSnapshot = Prefix + "delete_snapshot";

    /// <summary>ListSnapshots.</summary>
    public const string ListSnapshots = Prefix + "list_snapshots";
}

/// <summary>How a call of a storage plugin fails. A call that removes something succeeds if the plugin does not find it.</summary>
public static class CsiStatus
{
    /// <summary>The request is wrong or not permitted, so a repetition would fail too.</summary>
    public const int Invalid = 400;

    /// <summary>The provider does not have the volume, the snapshot or the node.</summary>
    public const int NotFound = 404;

    /// <summary>FAILED_PRECONDITION: the volume is in use, or attached elsewhere.</summary>
    public const int InUse = 409;

    /// <summary>The plugin lacks the call.</summary>
    public const int Unimplemented = 501;

    /// <summary>The outcome is unknown, or the call came from an earlier term. It may be repeated.</summary>
    public const int Unavailable = 503;

    /// <summary>RESOURCE_EXHAUSTED: the provider or the node is full.</summary>
    public const int Exhausted = 507;
}

/// <summary>The arguments of <see cref="CsiMethods"/>.</summary>
/// <param name="PluginId">The plugin.</param>
/// <param name="Term">The leader's term. A node refuses a call after it has seen a later term, because a late detachment would end a new attachment.</param>
public sealed record CsiCall(string PluginId, long Term)
{
    /// <summary>The volume, without its attachments and sealed secrets. Null in calls that concern none.</summary>
    public CsiVolume? Volume { get; init; }

    /// <summary>The volume's secrets, with those of the request.</summary>
    public CsiSecrets Secrets { get; init; } = new();

    /// <summary>The attachment to make or end, or the present one of a volume that is expanded.</summary>
    public CsiAttachment? Attachment { get; init; }

    /// <summary>The name of a new snapshot, or the ID of one to delete.</summary>
    public string Snapshot { get; init; } = "";

    /// <summary>The settings of a new snapshot.</summary>
    public EquatableMap<string> Parameters { get; init; } = EquatableMap<string>.Empty;

    /// <summary>The size of a page, or 0 for the plugin's choice.</summary>
    public int PageSize { get; init; }

    /// <summary>Where a list continues.</summary>
    public string NextToken { get; init; } = "";
}

/// <summary>The answer to one of <see cref="CsiMethods"/>.</summary>
public sealed record CsiResult
{
    /// <summary>The volumes that were created or listed.</summary>
    public EquatableList<CsiExternalVolume> Volumes { get; init; } = [];

    /// <summary>The snapshots that were created or listed.</summary>
    public EquatableList<CsiSnapshot> Snapshots { get; init; } = [];

    /// <summary>Where a list continues, or "" at its end.</summary>
    public string NextToken { get; init; } = "";

    /// <summary>What the node's plugin needs to mount an attached volume.</summary>
    public EquatableMap<string> PublishContext { get; init; } = EquatableMap<string>.Empty;

    /// <summary>The size after an expansion, or 0 if the plugin does not report it.</summary>
    public long CapacityBytes { get; init; }

    /// <summary>Whether a node must grow the file system too.</summary>
    public bool NeedsNodeExpansion { get; init; }
}

/// <summary>A volume as its provider describes it.</summary>
/// <param name="ExternalId">The provider's ID.</param>
/// <param name="CapacityBytes">Its size, or 0 if it is unknown.</param>
public sealed record CsiExternalVolume(string ExternalId, long CapacityBytes)
{
    /// <summary>What the plugin needs to find it.</summary>
    public EquatableMap<string> Context { get; init; } = EquatableMap<string>.Empty;

    /// <summary>Where it can be used. Empty means everywhere.</summary>
    public EquatableList<CsiTopology> Topologies { get; init; } = [];

    /// <summary>The volume that it was cloned from, or "".</summary>
    public string CloneId { get; init; } = "";

    /// <summary>The snapshot that it was created from, or "".</summary>
    public string SnapshotId { get; init; } = "";

    /// <summary>The plugin's IDs of the nodes to which it is attached.</summary>
    public EquatableList<string> ExternalNodeIds { get; init; } = [];

    /// <summary>Whether the provider reports a fault.</summary>
    public bool IsAbnormal { get; init; }

    /// <summary>The provider's description of its health.</summary>
    public string Status { get; init; } = "";
}

/// <summary>A snapshot at a storage provider.</summary>
/// <param name="Id">The provider's ID.</param>
/// <param name="ExternalVolumeId">The provider's ID of its volume.</param>
/// <param name="SizeBytes">Its size, or 0 if it is unknown.</param>
/// <param name="CreateTime">When it was taken.</param>
/// <param name="IsReady">Whether volumes can be created from it.</param>
public sealed record CsiSnapshot(string Id, string ExternalVolumeId, long SizeBytes, DateTimeOffset CreateTime, bool IsReady);

/// <summary>What a node needs to mount a volume for one allocation.</summary>
/// <param name="Volume">The volume, without its attachments and sealed secrets, and with the file system that the group asks for.</param>
/// <param name="Secrets">The volume's secrets, with the mount flags that the group asks for.</param>
/// <param name="PublishContext">The controller's answer.</param>
public sealed record CsiGrant(CsiVolume Volume, CsiSecrets Secrets, EquatableMap<string> PublishContext);
