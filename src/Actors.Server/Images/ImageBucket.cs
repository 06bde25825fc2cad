using System.Security.Cryptography;
using System.Text;
using Actors.Contracts.Images;
using Actors.ObjectStore;
using Actors.State.Images;

namespace Actors.Server.Images;

/// <summary>The parts of a region's images in an S3 bucket. The disk of a server is then only a cache.</summary>
internal sealed class ImageBucket(S3Bucket bucket, ImageStore store, TimeProvider time)
{
    /// <summary>A store that sends nothing for so long is unavailable.</summary>
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(30);

    /// <summary>A request may be about to open a file that was asked for so recently.</summary>
    private static readonly TimeSpan InUse = TimeSpan.FromSeconds(10);

    private const string Algorithm = "sha256:";

    /// <summary>The digests of the parts that the bucket has.</summary>
    public async Task<IReadOnlySet<string>> ListAsync(ImageState images, CancellationToken cancellationToken)
    {
        var folder = FolderOf(images);
        return (await bucket.ListAsync(folder, cancellationToken).ConfigureAwait(false)).Select(found => Algorithm + found.Name[folder.Length..]).ToHashSet();
    }

    public async Task<bool> HasAsync(ImageState images, string digest, CancellationToken cancellationToken) => await FindAsync(images, digest, cancellationToken).ConfigureAwait(false) is not null;

    /// <summary>Copies a part from this server to the bucket.</summary>
    public async Task PutAsync(ImageState images, string digest, CancellationToken cancellationToken)
    {
        await using var file = (store.Find(digest) ?? throw new FileNotFoundException($"This server does not have {digest}")).OpenRead();
        await bucket.PutAsync(NameOf(images, digest), file, digest[Algorithm.Length..], cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Copies a part from the bucket to this server.</summary>
    /// <returns>False: the bucket does not have it.</returns>
    public async Task<bool> FetchAsync(ImageState images, string ofNamespace, string digest)
    {
        using var silence = new CancellationTokenSource(Silence, time);
        if (await bucket.GetAsync(NameOf(images, digest), silence.Token).ConfigureAwait(false) is not { } found)
            return false;
        await using var body = found.Content;
        await store.AddAsync(ofNamespace, digest, new WatchedStream(body, () => silence.CancelAfter(Silence)), silence.Token).ConfigureAwait(false);
        return true;
    }

    /// <summary>Deletes the least recently used files of this server that the bucket has, until the rest fits into the cache.</summary>
    public async Task TrimCacheAsync(ImageState images, CancellationToken cancellationToken)
    {
        var needed = images.Digests();
        var files = store.Blobs().Where(blob => needed.Contains(blob.Digest)).OrderBy(blob => blob.File.LastAccessTimeUtc).ToList();
        var excess = files.Sum(blob => blob.File.Length) - store.Options.CacheBytes;
        foreach (var (digest, file) in files.TakeWhile(_ => excess > 0))
        {
            if (!await HasAsync(images, digest, cancellationToken).ConfigureAwait(false) || File.GetLastAccessTimeUtc(file.FullName) > time.GetUtcNow() - InUse)
                continue;
            excess -= file.Length;
            file.Delete();
        }
    }

    /// <summary>Deletes the parts that no image has had for a day, except those that were stored meanwhile: their push may be under way.</summary>
    public async Task RemoveUnusedAsync(ImageState images, CancellationToken cancellationToken)
    {
        var stored = await ListAsync(images, cancellationToken).ConfigureAwait(false);
        var unused = stored.Where(RegionImage.IsDigest).Except(images.Digests()).ToHashSet();
        foreach (var digest in store.UnusedInBucket.FindExpired(unused))
        {
            if (await FindAsync(images, digest, cancellationToken).ConfigureAwait(false) < time.GetUtcNow() - ImageStore.KeptWithoutImage)
                await RemoveAsync(images, digest, cancellationToken).ConfigureAwait(false);
        }
    }

    public Task RemoveAsync(ImageState images, string digest, CancellationToken cancellationToken) => bucket.DeleteAsync(NameOf(images, digest), cancellationToken);

    private async Task<DateTimeOffset?> FindAsync(ImageState images, string digest, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(Silence);
        return await bucket.FindAsync(NameOf(images, digest), deadline.Token).ConfigureAwait(false);
    }

    // Each region has its own key, which its snapshots keep. So regions that share a bucket never delete each other's parts, whatever their names.
    private static string FolderOf(ImageState images) => $"{Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.UTF8.GetBytes(images.Key), "bucket"u8))[..16]}/";

    private static string NameOf(ImageState images, string digest) => FolderOf(images) + digest[Algorithm.Length..];
}
