using System.Text.Json.Serialization;

namespace Actors.Contracts.Volumes;

/// <summary>A directory of a node with data of a volume, which the node does not offer to tasks.</summary>
/// <param name="VolumeId">The volume. The region may have no record of it.</param>
/// <param name="Generation">The <see cref="HostVolume.Generation"/> that it was. People choose a copy by this number.</param>
/// <param name="Path">Where it is on the node.</param>
public sealed record VolumeCopy([property: JsonPropertyName("VolumeID")] string VolumeId, long Generation, string Path)
{
    /// <summary>It may have writes that no other copy has, so it stays until a person decides. Other copies are deleted after some days.</summary>
    public bool IsKept { get; init; }

    /// <summary>The time of its data; null: unknown.</summary>
    public DateTimeOffset? At { get; init; }
}
