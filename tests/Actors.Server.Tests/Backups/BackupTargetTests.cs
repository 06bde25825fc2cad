using Actors.ObjectStore;
using Actors.Server.Backups;
using Xunit;

namespace Actors.Server.Tests.Backups;

public sealed class BackupTargetTests
{
    [Theory]
    [InlineData("s3://bucket/x", null, "https://bucket.s3.eu-west-1.amazonaws.com/")]
    [InlineData("s3://my.bucket/x", null, "https://s3.eu-west-1.amazonaws.com/my.bucket/")]
    [InlineData("s3://my.bucket", "https://store.test:9000/", "https://store.test:9000/my.bucket/")]
    public void A_bucket_is_asked_at_an_address_that_its_certificate_covers(string target, string? endpoint, string address) =>
        Assert.Equal(address, Assert.IsType<S3Target>(BackupTarget.Of(new BackupOptions { Target = target, S3 = new S3Options { Region = "eu-west-1", Endpoint = endpoint } }, TimeProvider.System)).Bucket.ToString());
}
