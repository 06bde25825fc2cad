using System.Net.Http.Headers;
using System.Security.Cryptography;
using Actors.ObjectStore;
using Actors.Testing;
using Actors.Testing.Tiers;
using Amazon.S3;
using Amazon.S3.Model;
using Xunit;
using S3Bucket = Actors.ObjectStore.S3Bucket;

namespace Actors.Server.Tests.Backups;

public sealed class BucketTests : IAsyncLifetime
{
    private static readonly byte[] Content = [1, 2, 3];

    private FakeBucket _store = null!;
    private S3Bucket _bucket = null!;

    public async Task InitializeAsync()
    {
        _store = await FakeBucket.StartAsync();
        var options = new S3Options { Endpoint = _store.Address, AccessKeyId = "key", SecretAccessKey = "secret" };
        _bucket = new S3Bucket("s3://bucket", options, TimeProvider.System);
    }

    public async Task DisposeAsync() => await _store.DisposeAsync();

    [CondaFact("moto_server")]
    [Needs(Need.Programs)]
    public async Task A_bucket_with_Object_Lock_stores_reads_and_deletes()
    {
        var port = FreePorts.Take(1)[0];
        await using var moto = PbmProcess.StartProgram("moto_server", ["-H", "127.0.0.1", "-p", $"{port}"]);
        await Eventually.BecomesAsync(() => Task.FromResult(moto.Output), output => output.Contains("Running on"), "moto listens", TimeSpan.FromMinutes(2));
        var options = new S3Options { Endpoint = $"http://127.0.0.1:{port}", AccessKeyId = "test", SecretAccessKey = "test" };
        await CreateLockedAsync(await new S3Clients("locked", options, TimeProvider.System).GetAsync(CancellationToken.None));
        _bucket = new S3Bucket("s3://locked/some where+ü", options, TimeProvider.System);

        await PutAsync(Content);

        Assert.Equal([("file", 3L)], await _bucket.ListAsync("", CancellationToken.None));
        var part = await _bucket.GetAsync("file", CancellationToken.None, new RangeHeaderValue(1, null));
        await using var content = part!.Content;
        Assert.Equal((2L, 2), (part.Length, content.ReadByte()));
        Assert.InRange((await _bucket.FindAsync("file", CancellationToken.None))!.Value, DateTimeOffset.UtcNow.AddMinutes(-10), DateTimeOffset.UtcNow);

        await _bucket.DeleteAsync("file", CancellationToken.None);
        Assert.Null(await _bucket.GetAsync("file", CancellationToken.None));
    }

    [Fact]
    public async Task A_failed_request_is_repeated_with_its_whole_body()
    {
        _store.Failures = 1;

        await PutAsync(Content);

        Assert.Equal([("file", 3L)], await _bucket.ListAsync("", CancellationToken.None));
    }

    [Fact]
    public async Task Content_that_has_another_hash_is_not_stored()
    {
        await Assert.ThrowsAsync<IOException>(() => PutAsync([4, 5, 6]));

        Assert.Empty(await _bucket.ListAsync("", CancellationToken.None));
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData("<html><body>Welcome</body></html>", 0)]
    [InlineData("<ListBucketResult><Name>bucket</Name></ListBucketResult>", 9 << 20)]
    public async Task An_answer_that_is_no_list_or_too_large_is_not_taken_for_an_empty_bucket(string page, int padding)
    {
        _store.Page = page + new string(' ', padding);

        await Assert.ThrowsAsync<IOException>(() => _bucket.ListAsync("", CancellationToken.None));
    }

    private static async Task CreateLockedAsync(IAmazonS3 s3)
    {
        await s3.PutBucketAsync(new PutBucketRequest { BucketName = "locked", ObjectLockEnabledForBucket = true });
        var rule = new ObjectLockRule { DefaultRetention = new DefaultRetention { Mode = ObjectLockRetentionMode.Compliance, Days = 1 } };
        var configuration = new ObjectLockConfiguration { ObjectLockEnabled = ObjectLockEnabled.Enabled, Rule = rule };
        await s3.PutObjectLockConfigurationAsync(new PutObjectLockConfigurationRequest { BucketName = "locked", ObjectLockConfiguration = configuration });
    }

    private Task PutAsync(byte[] sent) =>
        _bucket.PutAsync("file", new MemoryStream(sent), Convert.ToHexStringLower(SHA256.HashData(Content)), CancellationToken.None);
}
