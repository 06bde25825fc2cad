using System.Text.Json.Serialization;

namespace Actors.Api.Models;

/// <summary>An image that the region stores.</summary>
/// <param name="Size">Bytes of all layers, the configuration and the manifest.</param>
/// <param name="NeededBy">The versions of jobs that need it. Without any, it is deleted a day after its push.</param>
internal sealed record ImageModel(
    string Namespace, string Name, string Digest, IReadOnlyList<string> Tags, long Size, DateTimeOffset PushedAt, string PushedBy, IReadOnlyList<ImageUserModel> NeededBy)
{
    /// <summary>Parts of it are gone, so it must be pushed again.</summary>
    public bool Incomplete { get; init; }
}

internal sealed record ImageUserModel(string Namespace, [property: JsonPropertyName("JobID")] string JobId, ulong Version);
