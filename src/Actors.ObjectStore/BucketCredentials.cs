namespace Actors.ObjectStore;

/// <summary>The configured keys of a bucket, or else those of the machine's role.</summary>
public sealed class BucketCredentials(S3Options options, TimeProvider time)
{
    // The keys of a role are replaced some minutes before they expire.
    private static readonly TimeSpan RenewAfter = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(10);

    private readonly AwsCredentials _role = new(_ => null, options.CloudMetadata, AnswerWithin);
    private Cached? _cached;

    public async Task<S3Credentials> GetAsync(CancellationToken cancellationToken)
    {
        var configured = new S3Credentials(options.AccessKeyId, options.SecretAccessKey, "");
        if (configured.KeyId.Length > 0)
            return configured;
        if (_cached is { } cached && time.GetElapsedTime(cached.Timestamp) < RenewAfter)
            return cached.Credentials;

        // The last keys usually outlast a failure of the metadata service.
        var credentials = await _role.FindAsync(cancellationToken).ConfigureAwait(false) ?? _cached?.Credentials ?? configured;
        _cached = new Cached(credentials, time.GetTimestamp());
        return credentials;
    }

    private sealed record Cached(S3Credentials Credentials, long Timestamp);
}
