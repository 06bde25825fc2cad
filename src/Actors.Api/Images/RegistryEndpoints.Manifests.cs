using Actors.Api.Http;
using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Images;

namespace Actors.Api.Images;

/// <summary>Manifests: an image exists when its manifest is stored.</summary>
internal sealed partial class RegistryEndpoints
{
    private async Task ReadManifestAsync(ApiRequest request, RegistryPath path)
    {
        // What a tag means may have changed. What a digest means cannot.
        var image = RegionImage.IsDigest(path.Item) ? region.State.Operator.Images.Find(path.Repository, path.Item) : null;
        image ??= (await request.ReadOnceAsync()).Operator.Images.Find(path.Repository, path.Item) ?? throw RegistryException.UnknownManifest(path.Repository, path.Item);
        await SendAsync(request, await FetchManifestAsync(request, path, image.Digest), image.Digest, image.MediaType);
    }

    private async Task<FileInfo> FetchManifestAsync(ApiRequest request, RegistryPath path, string digest) =>
        (await transfers.FetchAsync(path.Namespace, digest, request.Aborted) ? store.Find(digest) : null)
        ?? throw RegistryException.MissingPart(path.Repository, digest);

    private async Task WriteManifestAsync(ApiRequest request, RegistryPath path)
    {
        await ThrowIfHomelessAsync(request, path);
        var json = await ReadBodyAsync(request);
        var digest = ImageDigest.Of(json);
        var isTag = !RegionImage.IsDigest(path.Item);
        if (!isTag && path.Item != digest)
            throw new RegistryException(400, "DIGEST_INVALID", $"The manifest has the digest {digest}, not {path.Item}");
        var manifest = ParseManifest(json, request.Http.Request.ContentType ?? "");
        var image = await DescribeAsync(request, path, manifest, digest, json.Length);
        if (!IsVisible(region.State, path.Namespace, digest))
            store.ThrowIfExceeded(path.Namespace, region.State.Operator.Images, usage => usage with { LooseBytes = usage.LooseBytes + json.Length });
        using (var bytes = new MemoryStream(json))
            await store.AddAsync(path.Namespace, digest, bytes, request.Aborted);
        await transfers.SpreadAsync(path.Namespace, [.. image.Blobs.Select(blob => blob.Digest)], request.Aborted);
        await request.SendAsync<CommandAccepted>(new PushImage(request.NewCommand(), image, isTag ? path.Item : ""));
        if (image.Subject is not null)
            request.Http.Response.Headers["OCI-Subject"] = image.Subject;
        AnswerCreated(request, path, digest, "manifests");
    }

    private async Task<StoredImage> DescribeAsync(ApiRequest request, RegistryPath path, ImageManifest manifest, string digest, int size)
    {
        var images = (await request.ReadOnceAsync()).Operator.Images;
        var platforms = manifest.Platforms.Select(part => images.Find(path.Repository, part.Digest) ?? throw Missing(path, part.Digest)).ToList();
        var blobs = new List<ImageBlob>();
        foreach (var blob in manifest.Blobs.DistinctBy(part => part.Digest))
            blobs.Add(blob with { Size = (await FindAsync(request, path.Namespace, blob.Digest) ?? throw Missing(path, blob.Digest)).Length });
        var image = new StoredImage
        {
            Namespace = path.Namespace,
            Name = path.Name,
            Digest = digest,
            MediaType = manifest.MediaType,
            Blobs = blobs.Append(new ImageBlob(digest, size)).Concat(platforms.SelectMany(part => part.Blobs)).DistinctBy(blob => blob.Digest).ToEquatableList(),
            Platforms = manifest.Platforms.Select(part => part.Digest).ToEquatableList(),
            Subject = manifest.Subject,
            PushedBy = request.Caller.Name,
        };
        foreach (var blob in image.Blobs)
            store.KeepRecent(path.Namespace, blob.Digest);
        if (image.Size > store.Options.MaxImageBytes)
            throw new RegistryException(413, "SIZE_INVALID", $"Image {path.Repository} has {image.Size >> 20} MiB. The limit is {store.Options.MaxImageBytes >> 20} MiB");
        var stored = images.PartsOf(path.Namespace);
        var all = stored.Values.Sum() + image.Blobs.Where(blob => !stored.ContainsKey(blob.Digest)).Sum(blob => blob.Size);
        return all <= store.Options.MaxNamespaceBytes
            ? image
            : throw new RegistryException(413, "SIZE_INVALID", $"With image {path.Repository}, namespace {path.Namespace} would have {all >> 20} MiB of images. The limit is {store.Options.MaxNamespaceBytes >> 20} MiB");
    }

    private static ImageManifest ParseManifest(ReadOnlyMemory<byte> json, string contentType)
    {
        try
        {
            return ImageManifest.Read(json, contentType);
        }
        catch (InvalidDataException e)
        {
            throw new RegistryException(400, "MANIFEST_INVALID", e.Message);
        }
    }

    private static RegistryException Missing(RegistryPath path, string digest) =>
        new(400, "MANIFEST_BLOB_UNKNOWN", $"Image {path.Repository} refers to {digest}, which was not uploaded");

    private static async Task<byte[]> ReadBodyAsync(ApiRequest request)
    {
        AllowBody(request.Http, ImageManifest.MaxBytes);
        using var body = new MemoryStream();
        await request.Http.Request.Body.CopyToAsync(body, request.Aborted);
        return body.ToArray();
    }
}
