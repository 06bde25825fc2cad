using System.Text.Json;
using System.Text.Json.Nodes;
using Actors.Contracts.Images;

namespace Actors.Deploy.Images;

/// <summary>A layer as a manifest names it.</summary>
/// <param name="Digest">Digest of the stored bytes.</param>
/// <param name="DiffId">Digest of the uncompressed archive.</param>
/// <param name="Content">Identity of the files in it, or null when it is unknown.</param>
internal sealed record ManifestLayer(string Digest, long Size, string MediaType, string DiffId, string? Content);

/// <summary>Writes and reads manifests of the OCI image specification. The same image always has the same bytes.</summary>
internal static class ManifestWriter
{
    public const string LayerMediaType = "application/vnd.oci.image.layer.v1.tar+gzip";
    private const string ConfigurationMediaType = "application/vnd.oci.image.config.v1+json";
    private const string ContentKey = "io.actors.content";

    // What a builder writes about itself and the build.
    private static readonly string[] BuildMembers = ["created", "container", "container_config", "docker_version"];

    // They contain the time of the build.
    private static readonly string[] TimeLabels = ["org.opencontainers.image.created", "org.opencontainers.artifact.created"];

    /// <summary>The configuration without times, for these layers.</summary>
    public static byte[] WriteConfiguration(JsonObject configuration, IEnumerable<ManifestLayer> layers)
    {
        var copy = configuration.DeepClone().AsObject();
        foreach (var member in BuildMembers)
            copy.Remove(member);

        // The image before the last step of the Dockerfile, which has a time too.
        (copy["config"] as JsonObject)?.Remove("Image");
        copy["rootfs"] = new JsonObject { ["type"] = "layers", ["diff_ids"] = new JsonArray([.. layers.Select(layer => JsonValue.Create(layer.DiffId))]) };
        foreach (var step in copy["history"] as JsonArray ?? [])
            (step as JsonObject)?.Remove("created");
        if (copy["config"]?["Labels"] is JsonObject labels)
        {
            foreach (var label in TimeLabels)
                labels.Remove(label);
        }

        return JsonSerializer.SerializeToUtf8Bytes(Sorted(copy)!, NodeJson.Default.JsonNode);
    }

    public static byte[] Write(byte[] configuration, IEnumerable<ManifestLayer> layers)
    {
        JsonNode manifest = new JsonObject
        {
            ["schemaVersion"] = 2,
            ["mediaType"] = ImageManifest.OciImage,
            ["config"] = Describe(configuration, ConfigurationMediaType),
            ["layers"] = new JsonArray([.. layers.Select(Write)]),
        };
        return JsonSerializer.SerializeToUtf8Bytes(manifest, NodeJson.Default.JsonNode);
    }

    public static JsonObject Describe(byte[] content, string mediaType) =>
        new() { ["mediaType"] = mediaType, ["digest"] = ImageDigest.Of(content), ["size"] = content.Length };

    /// <summary>The layers of a stored image.</summary>
    public static IReadOnlyList<ManifestLayer> ReadLayers(JsonNode manifest, JsonNode configuration) =>
    [
        .. manifest["layers"]!.AsArray().Zip(configuration["rootfs"]!["diff_ids"]!.AsArray(), (layer, diffId) => new ManifestLayer(
            (string)layer!["digest"]!, (long)layer["size"]!, (string)layer["mediaType"]!, (string)diffId!, (string?)layer["annotations"]?[ContentKey])),
    ];

    private static JsonNode Write(ManifestLayer layer)
    {
        var written = new JsonObject { ["mediaType"] = layer.MediaType, ["digest"] = layer.Digest, ["size"] = layer.Size };
        if (layer.Content is not null)
            written["annotations"] = new JsonObject { [ContentKey] = layer.Content };
        return written;
    }

    // Builders write members in an order of their own.
    private static JsonNode? Sorted(JsonNode? node) => node switch
    {
        JsonObject members => new JsonObject(members
            .OrderBy(member => member.Key, StringComparer.Ordinal)
            .Select(member => KeyValuePair.Create(member.Key, Sorted(member.Value)))),
        JsonArray items => new JsonArray([.. items.Select(Sorted)]),
        _ => node?.DeepClone(),
    };
}
