using System.Security.Cryptography;
using Actors.ObjectStore;
using Actors.Setup;

namespace Actors.Cli;

/// <summary>Lists, writes, reads and deletes an object, as backups do.</summary>
internal static class BucketCheck
{
    private const string Name = "actors-access-check";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    /// <exception cref="IOException">A request failed.</exception>
    public static async Task RunAsync(string target, BucketAccess access, CancellationToken cancellation)
    {
        var options = new S3Options { Endpoint = access.Endpoint, Region = access.Region, AccessKeyId = access.KeyId, SecretAccessKey = access.SecretKey };
        var bucket = new S3Bucket(target, options, TimeProvider.System);
        var bytes = "Written by pbm machine init.\n"u8.ToArray();
        using var content = new MemoryStream(bytes);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(Timeout);
        try
        {
            await bucket.ListAsync(Name, deadline.Token);
            await bucket.PutAsync(Name, content, Convert.ToHexStringLower(SHA256.HashData(bytes)), deadline.Token);
            if (await bucket.FindAsync(Name, deadline.Token) is null)
                throw new IOException($"{target} did not keep a test object");
            await bucket.DeleteAsync(Name, deadline.Token);
        }
        catch (OperationCanceledException e) when (!cancellation.IsCancellationRequested)
        {
            throw new IOException($"{bucket.Address} did not respond within {Timeout.TotalSeconds} seconds", e);
        }
    }
}
