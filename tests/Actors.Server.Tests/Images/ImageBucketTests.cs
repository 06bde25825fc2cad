using System.Security.Cryptography;
using Actors.Contracts.Images;
using Actors.ObjectStore;
using Actors.Server.Images;
using Actors.Server.Tests.Backups;
using Actors.State.Images;
using Actors.Testing;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Actors.Server.Tests.Images;

public sealed class ImageBucketTests : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new("bucket-");
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private FakeBucket _s3 = null!;
    private ImageStore _store = null!;
    private ImageBucket _bucket = null!;

    public async Task InitializeAsync()
    {
        _s3 = await FakeBucket.StartAsync();
        _store = new ImageStore(_folder.Path, new ImageOptions { CacheBytes = 250, ReservedBytes = 0 }, _time);
        _bucket = new ImageBucket(new S3Bucket("s3://bucket/images", new S3Options { Endpoint = _s3.Address, AccessKeyId = "key", SecretAccessKey = "secret" }, _time), _store, _time);
    }

    public async Task DisposeAsync()
    {
        await _s3.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task The_cache_gives_up_the_least_recently_used_part_that_the_bucket_has()
    {
        var (onlyHere, old, recent) = (await AddAsync(), await AddAsync(), await AddAsync());
        var images = ImagesOf("region", onlyHere, old, recent);
        await _bucket.PutAsync(images, old, CancellationToken.None);
        await _bucket.PutAsync(images, recent, CancellationToken.None);
        foreach (var digest in (string[])[onlyHere, old, recent])
        {
            _store.TryUse(digest);
            _time.Advance(TimeSpan.FromMinutes(1));
        }

        await _bucket.TrimCacheAsync(images, CancellationToken.None);

        Assert.Equal(new HashSet<string> { onlyHere, recent }, _store.Blobs().Select(blob => blob.Digest).ToHashSet());
        Assert.True(await _bucket.FetchAsync(images, "default", old));
        Assert.NotNull(_store.Find(old));
    }

    [Fact]
    public async Task Only_old_unused_parts_of_the_own_region_are_deleted()
    {
        var (used, unused) = (await AddAsync(), await AddAsync());
        var (own, other) = (ImagesOf("region", used), ImagesOf("other region"));
        await _bucket.PutAsync(own, used, CancellationToken.None);
        await _bucket.PutAsync(own, unused, CancellationToken.None);
        await _bucket.PutAsync(other, unused, CancellationToken.None);

        await _bucket.RemoveUnusedAsync(own, CancellationToken.None);
        Assert.Equal(2, (await _bucket.ListAsync(own, CancellationToken.None)).Count);

        _time.Advance(TimeSpan.FromHours(25));
        await _bucket.RemoveUnusedAsync(own, CancellationToken.None);
        Assert.Equal([used], await _bucket.ListAsync(own, CancellationToken.None));
        Assert.Equal([unused], await _bucket.ListAsync(other, CancellationToken.None));
    }

    [Fact]
    public async Task An_old_part_that_a_restored_state_does_not_know_is_not_deleted_at_once()
    {
        var (restored, part) = (ImagesOf("region"), await AddAsync());
        await _bucket.PutAsync(restored, part, CancellationToken.None);
        _s3.Modified -= TimeSpan.FromDays(30);

        await _bucket.RemoveUnusedAsync(restored, CancellationToken.None);

        Assert.Equal([part], await _bucket.ListAsync(restored, CancellationToken.None));
    }

    private static ImageState ImagesOf(string key, params string[] digests)
    {
        var image = new StoredImage { Namespace = "default", Name = "web", Digest = "", MediaType = "", Blobs = [.. digests.Select(digest => new ImageBlob(digest, 100))] };
        var empty = new ImageState();
        return empty with { Key = key, Images = empty.Images.SetItem(ImageState.KeyOf(image), image) };
    }

    private async Task<string> AddAsync()
    {
        var bytes = RandomNumberGenerator.GetBytes(100);
        var digest = $"sha256:{Convert.ToHexStringLower(SHA256.HashData(bytes))}";
        await _store.AddAsync("default", digest, new MemoryStream(bytes), CancellationToken.None);
        return digest;
    }
}
