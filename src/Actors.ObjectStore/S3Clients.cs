using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace Actors.ObjectStore;

/// <summary>
/// Amazon's client for the present credentials of a bucket. It is given its credentials, region and address, because it would otherwise look for them in
/// the environment, in files and at the metadata address.
/// </summary>
internal sealed class S3Clients(string bucket, S3Options options, TimeProvider time)
{
    private const int MostRetries = 3;
    private const int MaxAnswerBytes = 8 << 20;

    private static readonly HttpClient Http = new(new AnswerHandler()) { Timeout = Timeout.InfiniteTimeSpan };

    private readonly BucketCredentials _credentials = new(options, time);
    private Current? _current;

    public Uri Address => new(CreateConfig().DetermineServiceOperationEndpoint(new(new ListObjectsV2Request { BucketName = bucket })).URL.TrimEnd('/') + "/");

    public async Task<IAmazonS3> GetAsync(CancellationToken cancellationToken)
    {
        var credentials = await _credentials.GetAsync(cancellationToken).ConfigureAwait(false);
        if (_current is { } current && current.Credentials == credentials)
            return current.Client;

        // The earlier client may still be in use, and has no connections of its own to close.
        var client = new AmazonS3Client(Convert(credentials), CreateConfig());
        _current = new Current(credentials, client);
        return client;
    }

    private static AWSCredentials Convert(S3Credentials credentials) => credentials switch
    {
        { KeyId: "" } or { Secret: "" } => new AnonymousAWSCredentials(),
        { Token: "" } => new BasicAWSCredentials(credentials.KeyId, credentials.Secret),
        _ => new SessionAWSCredentials(credentials.KeyId, credentials.Secret, credentials.Token),
    };

    private AmazonS3Config CreateConfig() => new()
    {
        DefaultConfigurationMode = DefaultConfigurationMode.Standard,
        ServiceURL = options.Endpoint ?? $"https://s3.{options.Region}.amazonaws.com",
        AuthenticationRegion = options.Region,
        UseDualstackEndpoint = false,
        UseFIPSEndpoint = false,
        DisableS3ExpressSessionAuth = true,

        // The certificate of *.s3.region.amazonaws.com does not cover a bucket with dots in its name.
        ForcePathStyle = options.Endpoint is not null || bucket.Contains('.', StringComparison.Ordinal),

        // Several stores other than Amazon's refuse the checksums that it sends by default.
        RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
        ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        RetryMode = RequestRetryMode.Standard,
        MaxErrorRetry = MostRetries,
        HttpClientFactory = new SharedHttpClient(),
    };

    private sealed record Current(S3Credentials Credentials, AmazonS3Client Client);

    private sealed class SharedHttpClient : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig) => Http;

        public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

        public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;
    }

    /// <summary>Limits the answers that the SDK parses.</summary>
    private sealed class AnswerHandler()
        : DelegatingHandler(new SocketsHttpHandler { ConnectTimeout = TimeSpan.FromSeconds(10), PooledConnectionLifetime = TimeSpan.FromMinutes(5) })
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var isForObject = request.Method == HttpMethod.Get && !request.RequestUri!.Query.Contains("list-type=", StringComparison.Ordinal);
            var response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);

            // The SDK takes the tag for the MD5 of the content, which does not hold for stores that encrypt. Callers check the SHA-256.
            response.Headers.Remove("ETag");
            if (request.Method == HttpMethod.Head || (isForObject && response.IsSuccessStatusCode))
                return response;
            try
            {
                await response.Content.LoadIntoBufferAsync(MaxAnswerBytes, cancellationToken).ConfigureAwait(false);
                return response;
            }
            catch
            {
                response.Dispose();
                throw;
            }
        }
    }
}
