using System.Text.Json.Serialization;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;

namespace Actors.Contracts.Csi;

/// <summary>The access modes of CSI volumes.</summary>
public static class CsiModes
{
    /// <summary>One allocation reads.</summary>
    public const string SingleNodeReader = "single-node-reader-only";

    /// <summary>One allocation reads and writes.</summary>
    public const string SingleNodeWriter = "single-node-writer";

    /// <summary>Any number of allocations read.</summary>
    public const string MultiNodeReader = "multi-node-reader-only";

    /// <summary>One allocation writes, and any number read.</summary>
    public const string MultiNodeSingleWriter = "multi-node-single-writer";

    /// <summary>Any number of allocations write.</summary>
    public const string MultiNodeMultiWriter = "multi-node-multi-writer";

    /// <summary>All access modes.</summary>
    public static IReadOnlyList<string> Access { get; } = [SingleNodeWriter, SingleNodeReader, MultiNodeReader, MultiNodeSingleWriter, MultiNodeMultiWriter];

    /// <summary>Whether an access mode allows no writer.</summary>
    public static bool IsReaderOnly(string accessMode) => accessMode is SingleNodeReader or MultiNodeReader;
}

/// <summary>Whom a use of a volume tolerates. Each value tolerates fewer uses than the one before it.</summary>
public enum CsiSharing
{
    /// <summary>Reads beside any number of readers and writers.</summary>
    Reader,

    /// <summary>Writes beside other writers of this kind.</summary>
    SharedWriter,

    /// <summary>Writes beside readers only.</summary>
    SingleWriter,

    /// <summary>Tolerates no other use.</summary>
    Exclusive,
}

/// <summary>How an allocation uses a volume.</summary>
/// <param name="AccessMode">One of <see cref="CsiModes.Access"/>.</param>
/// <param name="AttachmentMode">One of <see cref="VolumeModes.Attachment"/>.</param>
/// <param name="IsReadOnly">Whether it is mounted for reading only.</param>
public sealed record CsiAccess(string AccessMode, string AttachmentMode, bool IsReadOnly)
{
    /// <summary>Whom it tolerates. An unknown access mode tolerates nobody.</summary>
    [JsonIgnore]
    public CsiSharing Sharing => AccessMode switch
    {
        CsiModes.MultiNodeReader => CsiSharing.Reader,
        CsiModes.MultiNodeSingleWriter => IsReadOnly ? CsiSharing.Reader : CsiSharing.SingleWriter,
        CsiModes.MultiNodeMultiWriter => IsReadOnly ? CsiSharing.Reader : CsiSharing.SharedWriter,
        _ => CsiSharing.Exclusive,
    };

    /// <summary>The capability that the volume must have.</summary>
    [JsonIgnore]
    public CsiCapability Capability => new(AccessMode, AttachmentMode);

    /// <summary>The use that a group asks for.</summary>
    public static CsiAccess Of(VolumeRequest request) =>
        new(request.AccessMode, request.AttachmentMode, request.ReadOnly || CsiModes.IsReaderOnly(request.AccessMode));

    /// <summary>Whether two allocations must not use a volume in these ways at the same time.</summary>
    public bool ConflictsWith(CsiAccess other)
    {
        if (Sharing == CsiSharing.Exclusive || other.Sharing == CsiSharing.Exclusive) return true;
        if (IsReadOnly || other.IsReadOnly) return false;
        return Sharing == CsiSharing.SingleWriter || other.Sharing == CsiSharing.SingleWriter;
    }

    /// <summary>Whether an attachment with this access also serves another use.</summary>
    public bool Covers(CsiAccess use)
    {
        if (AttachmentMode != use.AttachmentMode || Sharing < use.Sharing) return false;
        return use.IsReadOnly || !CsiModes.IsReaderOnly(AccessMode);
    }
}

/// <summary>A node's note that an allocation has a volume, or asks for it. The node shows it before it asks, and until it has unmounted the volume.</summary>
/// <param name="Namespace">The volume's namespace.</param>
/// <param name="VolumeId">The volume's ID.</param>
/// <param name="PluginId">The volume's plugin, or "" while the node does not know it.</param>
/// <param name="AllocationId">The allocation.</param>
/// <param name="Access">How the allocation uses the volume.</param>
public sealed record CsiMount(string Namespace, string VolumeId, string PluginId, AllocationId AllocationId, CsiAccess Access)
{
    /// <summary>The phase of the mount.</summary>
    public CsiMountState State { get; init; }

    /// <summary>The node kills the tasks this long after the servers last confirmed the volume, even without its agent. Null if it does not.</summary>
    public TimeSpan? StopsAfter { get; init; }

    /// <summary>Why the node cannot mount or unmount the volume, or null.</summary>
    public string? Problem { get; init; }

    /// <summary>The <see cref="CsiVolume.Key"/> of the volume.</summary>
    [JsonIgnore]
    public string VolumeKey => CsiVolume.KeyOf(Namespace, VolumeId);
}

/// <summary>The phases of a <see cref="CsiMount"/>.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<CsiMountState>))]
public enum CsiMountState
{
    /// <summary>The node asks the servers for the volume.</summary>
    [JsonStringEnumMemberName("requested")] Requested,

    /// <summary>The servers have granted the volume, so tasks may be using it.</summary>
    [JsonStringEnumMemberName("granted")] Granted,

    /// <summary>The tasks have ended, and the node unmounts the volume.</summary>
    [JsonStringEnumMemberName("releasing")] Releasing,
}
