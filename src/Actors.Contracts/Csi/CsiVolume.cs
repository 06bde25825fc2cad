using System.Text.Json.Serialization;
using Actors.Contracts.Collections;

namespace Actors.Contracts.Csi;

/// <summary>A volume of a storage provider. Its users follow from the allocations, so only its attachments are stored.</summary>
public sealed record CsiVolume
{
    /// <summary>The namespace whose jobs may use it.</summary>
    public required string Namespace { get; init; }

    /// <summary>The <c>source</c> by which jobs ask for it.</summary>
    public required string Id { get; init; }

    /// <summary>The plugin that provides it.</summary>
    public required string PluginId { get; init; }

    /// <summary>The name under which the provider creates it.</summary>
    public string Name { get; init; } = "";

    /// <summary>The provider's ID.</summary>
    public string ExternalId { get; init; } = "";

    /// <summary>The ways in which jobs may use it.</summary>
    public EquatableList<CsiCapability> Capabilities { get; init; } = [];

    /// <summary>The type of its file system, or "" for the plugin's default.</summary>
    public string FsType { get; init; } = "";

    /// <summary>Whether <see cref="SealedSecrets"/> contains mount flags.</summary>
    public bool HasMountFlags { get; init; }

    /// <summary>Its encrypted <see cref="CsiSecrets"/>, or null if it has none.</summary>
    public string? SealedSecrets { get; init; }

    /// <summary>The settings with which the plugin creates it.</summary>
    public EquatableMap<string> Parameters { get; init; } = EquatableMap<string>.Empty;

    /// <summary>What the plugin needs to find it.</summary>
    public EquatableMap<string> Context { get; init; } = EquatableMap<string>.Empty;

    /// <summary>Its size, or 0 if the provider does not report one.</summary>
    public long CapacityBytes { get; init; }

    /// <summary>The smallest size that was asked for, or 0.</summary>
    public long MinCapacityBytes { get; init; }

    /// <summary>The largest size that was asked for, or 0.</summary>
    public long MaxCapacityBytes { get; init; }

    /// <summary>The external ID of the volume that it was cloned from, or "".</summary>
    public string CloneId { get; init; } = "";

    /// <summary>The snapshot that it was created from, or "".</summary>
    public string SnapshotId { get; init; } = "";

    /// <summary>Where the provider may create it.</summary>
    public EquatableList<CsiTopology> RequiredTopologies { get; init; } = [];

    /// <summary>Where the provider should create it.</summary>
    public EquatableList<CsiTopology> PreferredTopologies { get; init; } = [];

    /// <summary>Where it can be used. Empty means everywhere.</summary>
    public EquatableList<CsiTopology> Topologies { get; init; } = [];

    /// <summary>Whether a controller must attach it to a node. It is stored because the controller may be away when the volume is needed.</summary>
    public bool NeedsController { get; init; }

    /// <summary>Whether it has grown at the provider, and no node has grown its file system yet.</summary>
    public bool NeedsNodeExpansion { get; init; }

    /// <summary>Whether the provider may have been asked to delete it. No node gets it any more.</summary>
    public bool IsDeleting { get; init; }

    /// <summary>Whether it comes from older state, so that a node may use it without an attachment. It stays so until a person confirms it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsUnconfirmed { get; init; }

    /// <summary>The nodes that have it, or may have it.</summary>
    public EquatableList<CsiAttachment> Attachments { get; init; } = [];

    /// <summary>When it was registered.</summary>
    public DateTimeOffset CreateTime { get; init; }

    /// <summary>When it or an attachment last changed.</summary>
    public DateTimeOffset ModifyTime { get; init; }

    /// <summary>The index that registered it.</summary>
    public ulong CreateIndex { get; init; }

    /// <summary>The index that last changed it or an attachment.</summary>
    public ulong ModifyIndex { get; init; }

    /// <summary>Its key in the region's state.</summary>
    [JsonIgnore]
    public string Key => KeyOf(Namespace, Id);

    /// <summary>The key of a volume. The name of a namespace has no slash.</summary>
    public static string KeyOf(string volumeNamespace, string id) => $"{volumeNamespace}/{id}";

    /// <summary>Its attachment to a node, or null.</summary>
    public CsiAttachment? AttachmentTo(NodeId node) => Attachments.FirstOrDefault(attachment => attachment.NodeId == node);
}

/// <summary>A way of using a volume.</summary>
/// <param name="AccessMode">One of <see cref="CsiModes.Access"/>.</param>
/// <param name="AttachmentMode">One of <see cref="Volumes.VolumeModes.Attachment"/>.</param>
public sealed record CsiCapability(string AccessMode, string AttachmentMode);

/// <summary>A place in the provider's terms, such as a zone.</summary>
/// <param name="Segments">The values that describe the place, by their keys.</param>
public sealed record CsiTopology(EquatableMap<string> Segments)
{
    /// <summary>Whether a node with the given segments lies in this place.</summary>
    public bool Contains(EquatableMap<string> node) => Segments.All(segment => node.GetValueOrDefault(segment.Key) == segment.Value);
}

/// <summary>What is stored only in encrypted form. Mount flags can contain passwords.</summary>
public sealed record CsiSecrets
{
    /// <summary>The plugin's credentials.</summary>
    public EquatableMap<string> Values { get; init; } = EquatableMap<string>.Empty;

    /// <summary>The options for <c>mount</c>.</summary>
    public EquatableList<string> MountFlags { get; init; } = [];

    /// <summary>Keeps the values out of logs.</summary>
    public override string ToString() => nameof(CsiSecrets);
}

/// <summary>The right of a node to mount a volume. It is stored before the provider attaches the volume, and removed after it has detached it.</summary>
public sealed record CsiAttachment
{
    /// <summary>The node.</summary>
    public required NodeId NodeId { get; init; }

    /// <summary>The node's name, which outlasts the node.</summary>
    public required string NodeName { get; init; }

    /// <summary>The <c>host:port</c> of the node's agent. It tells whether the machine runs, also after the region has forgotten the node.</summary>
    public string NodeAddress { get; init; } = "";

    /// <summary>The plugin's ID of the node.</summary>
    public required string ExternalNodeId { get; init; }

    /// <summary>The strictest use that the node may make of the volume.</summary>
    public required CsiAccess Access { get; init; }

    /// <summary>The phase of the attachment.</summary>
    public CsiAttachmentState State { get; init; }

    /// <summary>When <see cref="State"/> last changed.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>Whether a controller makes and ends it. Otherwise only this record keeps other nodes away.</summary>
    public bool UsesController { get; init; }

    /// <summary>The node whose controller may be working on it, or null if none is.</summary>
    public NodeId? ControllerNodeId { get; init; }

    /// <summary>Until then its failed controller may still be working on it, so no other one is called. Null if none has failed.</summary>
    public DateTimeOffset? NotBefore { get; init; }

    /// <summary>The controller's answer, which the node's plugin needs.</summary>
    public EquatableMap<string> PublishContext { get; init; } = EquatableMap<string>.Empty;

    /// <summary>Whether it is ended although the node has not released the volume.</summary>
    public bool IsForced { get; init; }

    /// <summary>Why the last call of the controller failed, or null.</summary>
    public string? Problem { get; init; }

    /// <summary>Whether the provider has refused for good, so that the waiting allocations fail.</summary>
    public bool IsRefused { get; init; }
}

/// <summary>The phases of an attachment.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<CsiAttachmentState>))]
public enum CsiAttachmentState
{
    /// <summary>The provider is asked to attach the volume.</summary>
    [JsonStringEnumMemberName("attaching")] Attaching,

    /// <summary>Allocations on the node may mount the volume.</summary>
    [JsonStringEnumMemberName("attached")] Attached,

    /// <summary>The provider is asked to detach the volume.</summary>
    [JsonStringEnumMemberName("detaching")] Detaching,
}
