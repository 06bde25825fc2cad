using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Actors.Contracts.Images;

namespace Actors.Deploy.Images;

/// <content>Works with images that a store has already: copies them, and attaches documents to them.</content>
public sealed partial class ImageUploader
{
    /// <summary>Stores an image under another name, with the same digest.</summary>
    /// <param name="source">This store, or that of another region.</param>
    /// <exception cref="DeployException">The source has lost the image, or the region did not take it.</exception>
    internal async Task<StoredImage> CopyAsync(ImageUploader source, StoredImage image, string repository, string tag, CancellationToken cancellation)
    {
        var manifest = await source.ReadManifestAsync(image, cancellation).ConfigureAwait(false);
        var blobs = ImageManifest.Read(manifest, ImageManifest.OciImage).Blobs;
        long uploaded = 0;
        foreach (var blob in blobs)
        {
            if (await ExistsAsync(repository, blob.Digest, cancellation).ConfigureAwait(false)) continue;
            if (source == this && await TryMountAsync(repository, blob.Digest, image.Repository, cancellation).ConfigureAwait(false)) continue;
            var path = await source.DownloadAsync(image.Repository, blob.Digest, cancellation).ConfigureAwait(false) ?? throw Lost(image);
            uploaded += await UploadAsync(repository, blob.Digest, blob.Size, () => File.OpenRead(path), cancellation).ConfigureAwait(false);
        }

        await StoreManifestAsync(repository, tag, manifest, cancellation).ConfigureAwait(false);
        return image with { Repository = repository, UploadedBytes = uploaded, ReusedBytes = blobs.Sum(blob => blob.Size) - uploaded };
    }

    /// <summary>Stores a document as an OCI artifact that refers to an image.</summary>
    internal async Task AttachAsync(StoredImage image, string tag, string mediaType, byte[] document, CancellationToken cancellation)
    {
        JsonNode manifest = new JsonObject
        {
            ["schemaVersion"] = 2,
            ["mediaType"] = ImageManifest.OciImage,
            ["config"] = ManifestWriter.Describe(document, mediaType),
            ["layers"] = new JsonArray(),
            ["subject"] = ManifestWriter.Describe(await ReadManifestAsync(image, cancellation).ConfigureAwait(false), ImageManifest.OciImage),
        };
        await UploadAsync(image.Repository, ImageDigest.Of(document), document.Length, () => new MemoryStream(document), cancellation).ConfigureAwait(false);
        var bytes = JsonSerializer.SerializeToUtf8Bytes(manifest, NodeJson.Default.JsonNode);
        await StoreManifestAsync(image.Repository, tag, bytes, cancellation).ConfigureAwait(false);
    }

    /// <returns>The document, or null if the repository lacks the tag.</returns>
    internal async Task<byte[]?> FindAttachmentAsync(string repository, string tag, CancellationToken cancellation)
    {
        if (await ReadAsync($"/v2/{repository}/manifests/{tag}", cancellation).ConfigureAwait(false) is not { } manifest) return null;
        var digest = (string?)JsonNode.Parse(manifest)?["config"]?["digest"];
        return await ReadAsync($"/v2/{repository}/blobs/{digest}", cancellation).ConfigureAwait(false);
    }

    private static DeployException Lost(StoredImage image) => new($"The region has lost a part of the image {image.Repository}. Deploy its job again.");

    private async Task<byte[]> ReadManifestAsync(StoredImage image, CancellationToken cancellation) =>
        await ReadAsync($"/v2/{image.Repository}/manifests/{image.Digest}", cancellation).ConfigureAwait(false) ?? throw Lost(image);

    private async Task<bool> TryMountAsync(string repository, string digest, string from, CancellationToken cancellation)
    {
        var path = $"/v2/{repository}/blobs/uploads/?mount={digest}&from={Uri.EscapeDataString(from)}";
        using var answer = await SendAsync(() => new HttpRequestMessage(HttpMethod.Post, path), cancellation).ConfigureAwait(false);
        return answer.StatusCode == HttpStatusCode.Created;
    }
}
