using System.Globalization;
using System.IO.Compression;
using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Nodes;
using Actors.Contracts.Images;
using Actors.Deploy.Building;

namespace Actors.Deploy.Images;

/// <summary>Sends a request to an agent, with the caller's identity. The address is relative to the agent's.</summary>
public delegate Task<HttpResponseMessage> SendToAgent(HttpRequestMessage request, CancellationToken cancellation);

/// <summary>An image in the region's store.</summary>
/// <param name="Repository">Namespace and name, such as <c>default/shop-web</c>.</param>
/// <param name="Digest">Digest of the manifest.</param>
/// <param name="Layers">Digests of the layers, lowest first.</param>
/// <param name="UploadedBytes">Size of what was uploaded; 0 when everything was there.</param>
/// <param name="ReusedBytes">Size of the layers that were there.</param>
public sealed record StoredImage(string Repository, string Digest, IReadOnlyList<string> Layers, long UploadedBytes, long ReusedBytes);

/// <summary>
/// Uploads images to the region, layer by layer, and only what it lacks. A layer with the same files as that of the last image of this name
/// is not uploaded again, so an unchanged application keeps its digest.
/// </summary>
/// <param name="send">Sends requests to an agent.</param>
/// <param name="folder">An existing folder for compressed layers. The caller deletes it.</param>
public sealed partial class ImageUploader(SendToAgent send, string folder)
{
    /// <summary>Small enough that a part arrives within the deadline of a request on a slow connection.</summary>
    private const int PartBytes = 4 * 1024 * 1024;

    private const int Attempts = 5;
    private const int MaxManifestBytes = 8 * 1024 * 1024;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    // Where this process has stored a layer: others with the same base need not upload it.
    private readonly Dictionary<string, string> _homes = new(StringComparer.Ordinal);

    /// <summary>False for a dry run: images are then stored by digest, so jobs that name their tag do not get them.</summary>
    public bool MovesTags { get; set; } = true;

    /// <summary>Stores an image under a tag.</summary>
    /// <exception cref="DeployException">The region did not take it.</exception>
    public async Task<StoredImage> PushAsync(string repository, string tag, LocalImage image, CancellationToken cancellation)
    {
        var stored = await FindLayersAsync(repository, tag, cancellation).ConfigureAwait(false);
        var layers = new List<ManifestLayer>();
        long uploaded = 0, reused = 0;
        foreach (var local in image.Layers)
        {
            var (layer, bytes) = await EnsureAsync(repository, local, stored.Layers, cancellation).ConfigureAwait(false);
            layers.Add(layer);
            uploaded += bytes;
            reused += layer.Size - bytes;
        }

        var configuration = ManifestWriter.WriteConfiguration(image.Configuration, layers);
        var manifest = ManifestWriter.Write(configuration, layers);
        var digest = ImageDigest.Of(manifest);
        if (digest != stored.Digest)
        {
            uploaded += await UploadAsync(
                repository, ImageDigest.Of(configuration), configuration.Length, () => new MemoryStream(configuration), cancellation).ConfigureAwait(false);
            await StoreManifestAsync(repository, tag, manifest, cancellation).ConfigureAwait(false);
        }

        return new StoredImage(repository, digest, [.. layers.Select(layer => layer.Digest)], uploaded, reused);
    }

    /// <summary>Stores a file, or the files of a folder, as an image whose only layer tasks fetch as an artifact.</summary>
    /// <exception cref="DeployException">The region did not take it.</exception>
    public async Task<StoredImage> PushFilesAsync(string repository, string tag, string path, CancellationToken cancellation) =>
        await PushAsync(repository, tag, await ProgramImage.OfFilesAsync(path, folder, cancellation).ConfigureAwait(false), cancellation).ConfigureAwait(false);

    /// <summary>A stored image without its layers. Null if the region does not have it, or has it for several architectures.</summary>
    /// <param name="reference">Its tag or digest.</param>
    public async Task<LocalImage?> FindConfigurationAsync(string repository, string reference, CancellationToken cancellation) =>
        (await FindLayersAsync(repository, reference, cancellation).ConfigureAwait(false)).Image;

    /// <summary>The digest of the top layer of a stored image. Null if the region lacks the image, or the layer is not compressed with gzip.</summary>
    public async Task<string?> FindLastLayerAsync(string repository, string reference, CancellationToken cancellation) =>
        (await FindLayersAsync(repository, reference, cancellation).ConfigureAwait(false)).Layers is [.., { MediaType: ManifestWriter.LayerMediaType } last]
            ? last.Digest
            : null;

    /// <summary>Fetches a layer into a file. Null if the region does not have it.</summary>
    public async Task<string?> DownloadAsync(string repository, string digest, CancellationToken cancellation)
    {
        var blob = $"/v2/{repository}/blobs/{digest}";
        using var answer = await SendAsync(() => new HttpRequestMessage(HttpMethod.Get, blob), cancellation).ConfigureAwait(false);
        if (answer.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Conflict)
            return null;
        await CheckAsync(answer, $"read a layer of {repository}", cancellation).ConfigureAwait(false);
        var path = Path.Combine(folder, Path.GetRandomFileName());
        await using var file = File.Create(path);
        await answer.Content.CopyToAsync(file, cancellation).ConfigureAwait(false);
        return path;
    }

    private async Task StoreManifestAsync(string repository, string tag, byte[] manifest, CancellationToken cancellation)
    {
        var path = $"/v2/{repository}/manifests/{(MovesTags ? tag : ImageDigest.Of(manifest))}";
        HttpRequestMessage Request() => new(HttpMethod.Put, path) { Content = Body(manifest, ImageManifest.OciImage) };
        using var answer = await SendAsync(Request, cancellation).ConfigureAwait(false);
        await CheckAsync(answer, $"store the image {repository}:{tag}", cancellation).ConfigureAwait(false);
    }

    private async Task<(ManifestLayer Layer, long Uploaded)> EnsureAsync(string repository, LocalLayer local, IReadOnlyList<ManifestLayer> stored, CancellationToken cancellation)
    {
        if (stored.FirstOrDefault(layer => layer.DiffId == local.DiffId) is { } same && await ExistsAsync(repository, same.Digest, cancellation).ConfigureAwait(false))
            return (same, 0);
        var content = await LayerContent.IdentifyAsync(local, cancellation).ConfigureAwait(false);
        if (stored.FirstOrDefault(layer => layer.Content == content) is { } equal && await ExistsAsync(repository, equal.Digest, cancellation).ConfigureAwait(false))
            return (equal, 0);
        var compressed = local.IsCompressed ? local : await CompressAsync(local, cancellation).ConfigureAwait(false);
        string digest;
        long size;
        await using (var stream = compressed.Open())
            (digest, size) = (await ImageDigest.OfAsync(stream, cancellation).ConfigureAwait(false), stream.Length);
        var sent = await UploadAsync(repository, digest, size, compressed.Open, cancellation).ConfigureAwait(false);
        return (new ManifestLayer(digest, size, ManifestWriter.LayerMediaType, local.DiffId, content), sent);
    }

    private async Task<LocalLayer> CompressAsync(LocalLayer layer, CancellationToken cancellation)
    {
        var path = Path.Combine(folder, Path.GetRandomFileName());
        await using (var source = layer.Open())
        await using (var file = File.Create(path))
        await using (var gzip = new GZipStream(file, CompressionLevel.Optimal))
            await source.CopyToAsync(gzip, cancellation).ConfigureAwait(false);
        return layer with { IsCompressed = true, Open = () => File.OpenRead(path) };
    }

    // The digest, the layers and the configuration of the image that has the tag now.
    private async Task<(string? Digest, IReadOnlyList<ManifestLayer> Layers, LocalImage? Image)> FindLayersAsync(
        string repository, string tag, CancellationToken cancellation)
    {
        if (await ReadAsync($"/v2/{repository}/manifests/{tag}", cancellation).ConfigureAwait(false) is not { } manifest)
            return (null, [], null);
        try
        {
            var node = JsonNode.Parse(manifest)!;
            return await ReadAsync($"/v2/{repository}/blobs/{(string?)node["config"]?["digest"]}", cancellation).ConfigureAwait(false) is { } bytes && JsonNode.Parse(bytes) is JsonObject configuration
                ? (ImageDigest.Of(manifest), ManifestWriter.ReadLayers(node, configuration), new LocalImage(configuration, []))
                : (null, [], null);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or NullReferenceException or FormatException)
        {
            // Somebody else's image, such as one for several architectures.
            return (null, [], null);
        }
    }

    private async Task<byte[]?> ReadAsync(string path, CancellationToken cancellation)
    {
        HttpRequestMessage Request()
        {
            var request = new HttpRequestMessage(HttpMethod.Get, path);
            foreach (var type in ImageManifest.ImageTypes)
                request.Headers.Accept.Add(new MediaTypeWithQualityHeaderValue(type));
            return request;
        }

        using var answer = await SendAsync(Request, cancellation).ConfigureAwait(false);

        // Conflict: the region has lost it, and takes it again.
        if (answer.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Conflict)
            return null;
        await CheckAsync(answer, $"read {path}", cancellation).ConfigureAwait(false);
        await answer.Content.LoadIntoBufferAsync(MaxManifestBytes, cancellation).ConfigureAwait(false);
        return await answer.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false);
    }

    /// <returns>How many bytes were uploaded; 0 when the region has them.</returns>
    private async Task<long> UploadAsync(string repository, string digest, long size, Func<Stream> open, CancellationToken cancellation)
    {
        if (await ExistsAsync(repository, digest, cancellation).ConfigureAwait(false))
            return 0;
        var mount = _homes.TryGetValue(digest, out var home) ? $"?mount={digest}&from={Uri.EscapeDataString(home)}" : "";
        using var begun = await SendAsync(() => new HttpRequestMessage(HttpMethod.Post, $"/v2/{repository}/blobs/uploads/{mount}"), cancellation).ConfigureAwait(false);
        await CheckAsync(begun, $"upload to {repository}", cancellation).ConfigureAwait(false);
        _homes[digest] = repository;
        if (begun.StatusCode == HttpStatusCode.Created)
            return 0;
        var location = Location(begun, $"/v2/{repository}/blobs/uploads/");
        await using (var stream = open())
            location = await SendPartsAsync(location, stream, size, repository, cancellation).ConfigureAwait(false);
        var separator = location.Contains('?') ? '&' : '?';
        using var done = await SendAsync(() => new HttpRequestMessage(HttpMethod.Put, $"{location}{separator}digest={Uri.EscapeDataString(digest)}") { Content = Body(ReadOnlyMemory<byte>.Empty, "application/octet-stream") }, cancellation).ConfigureAwait(false);
        await CheckAsync(done, $"upload to {repository}", cancellation).ConfigureAwait(false);
        return size;
    }

    private async Task<bool> ExistsAsync(string repository, string digest, CancellationToken cancellation)
    {
        using var known = await SendAsync(() => new HttpRequestMessage(HttpMethod.Head, $"/v2/{repository}/blobs/{digest}"), cancellation).ConfigureAwait(false);
        if (known.StatusCode != HttpStatusCode.NotFound)
            await CheckAsync(known, $"look for a layer of {repository}", cancellation).ConfigureAwait(false);
        return known.IsSuccessStatusCode;
    }

    private async Task<string> SendPartsAsync(string location, Stream stream, long size, string repository, CancellationToken cancellation)
    {
        var buffer = new byte[Math.Min(PartBytes, size)];
        for (long position = 0, failures = 0; position < size;)
        {
            stream.Position = position;
            var count = await stream.ReadAtLeastAsync(buffer, (int)Math.Min(buffer.Length, size - position), cancellationToken: cancellation).ConfigureAwait(false);
            using var request = new HttpRequestMessage(HttpMethod.Patch, location) { Content = Body(buffer.AsMemory(0, count), "application/octet-stream") };
            request.Content.Headers.TryAddWithoutValidation("Content-Range", string.Create(CultureInfo.InvariantCulture, $"{position}-{position + count - 1}"));
            try
            {
                using var answer = await send(request, cancellation).ConfigureAwait(false);
                if (answer.IsSuccessStatusCode)
                {
                    (location, position) = (Location(answer, location), position + count);
                    continue;
                }

                if ((int)answer.StatusCode < 500 && answer.StatusCode is not (HttpStatusCode.TooManyRequests or HttpStatusCode.RequestedRangeNotSatisfiable) || ++failures == Attempts)
                    await CheckAsync(answer, $"upload to {repository}", cancellation).ConfigureAwait(false);
            }
            catch (HttpRequestException) when (++failures < Attempts)
            {
                // The agent restarts, or the connection broke: it knows how much it has.
            }

            await Task.Delay(Pause, cancellation).ConfigureAwait(false);
            using var status = await SendAsync(() => new HttpRequestMessage(HttpMethod.Get, location), cancellation).ConfigureAwait(false);
            await CheckAsync(status, $"continue the upload to {repository}", cancellation).ConfigureAwait(false);
            (location, position) = (Location(status, location), Received(status));
        }

        return location;
    }

    // "0-99": 100 bytes. An upload that has none yet says "0-0", or nothing.
    private static long Received(HttpResponseMessage status) =>
        status.Headers.TryGetValues("Range", out var ranges) && ranges.First().Split('-') is [_, var last] && long.TryParse(last, CultureInfo.InvariantCulture, out var end) && end > 0 ? end + 1 : 0;

    private static string Location(HttpResponseMessage answer, string otherwise) =>
        answer.Headers.Location is { } location ? location.IsAbsoluteUri ? location.PathAndQuery : location.OriginalString : otherwise;

    private static ReadOnlyMemoryContent Body(ReadOnlyMemory<byte> bytes, string type) => new(bytes) { Headers = { ContentType = new MediaTypeHeaderValue(type) } };

    // For requests that can be repeated.
    private async Task<HttpResponseMessage> SendAsync(Func<HttpRequestMessage> request, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                using var message = request();
                var answer = await send(message, cancellation).ConfigureAwait(false);
                if (attempt == Attempts || answer.StatusCode is not (HttpStatusCode.TooManyRequests or HttpStatusCode.ServiceUnavailable or HttpStatusCode.BadGateway))
                    return answer;
                answer.Dispose();
            }
            catch (HttpRequestException) when (attempt < Attempts)
            {
                // Another attempt follows.
            }

            await Task.Delay(Pause, cancellation).ConfigureAwait(false);
        }
    }

    private static async Task CheckAsync(HttpResponseMessage answer, string what, CancellationToken cancellation)
    {
        if (answer.IsSuccessStatusCode)
            return;
        var text = (await answer.Content.ReadAsStringAsync(cancellation).ConfigureAwait(false)).Trim();
        throw new DeployException($"Cannot {what}: {Reason(text) ?? $"the agent answered {(int)answer.StatusCode}{(text.Length is > 0 and < 500 ? $" ({text})" : "")}"}");
    }

    private static string? Reason(string text)
    {
        try
        {
            return JsonNode.Parse(text) is JsonObject error ? (string?)error["errors"]?[0]?["message"] : null;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentOutOfRangeException)
        {
            return null;
        }
    }
}
