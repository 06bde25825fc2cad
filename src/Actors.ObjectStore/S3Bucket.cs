using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Xml;
using System.Xml.Linq;

namespace Actors.ObjectStore;

/// <summary>How an object store is reached that speaks S3.</summary>
public sealed record S3Options
{
    /// <summary>Its URL; null: Amazon's.</summary>
    public string? Endpoint { get; init; }

    public string Region { get; init; } = "us-east-1";

    public string AccessKeyId { get; init; } = "";

    public string SecretAccessKey { get; init; } = "";

    /// <summary>The metadata service that has the machine's role, which applies without <see cref="AccessKeyId"/>; "": it is not asked.</summary>
    public string CloudMetadata { get; init; } = "";
}

/// <summary>The objects below a prefix in a bucket of Amazon S3, MinIO and others. A refused request throws an <see cref="IOException"/>.</summary>
public sealed class S3Bucket
{
    public const string Scheme = "s3://";

    private const int MaxAnswerBytes = 8 << 20;
    private const int ShownCharacters = 300;
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(10);

    private static readonly HttpClient Http = new(new SocketsHttpHandler { ConnectTimeout = TimeSpan.FromSeconds(10), PooledConnectionLifetime = TimeSpan.FromMinutes(5) })
    {
        Timeout = Deadline,
        MaxResponseContentBufferSize = MaxAnswerBytes,
    };

    private readonly S3Options _options;
    private readonly BucketCredentials _credentials;
    private readonly TimeProvider _time;
    private readonly string _prefix;

    /// <param name="target"><c>s3://bucket/prefix</c></param>
    /// <exception cref="ArgumentException">The target names no bucket.</exception>
    public S3Bucket(string target, S3Options options, TimeProvider time)
    {
        (_options, _credentials, _time) = (options, new BucketCredentials(options, time), time);
        var parts = target[Scheme.Length..].Split('/', 2);
        if (parts[0].Length == 0)
            throw new ArgumentException($"\"{target}\" names no bucket: expected s3://bucket/prefix");

        // The certificate of *.s3.region.amazonaws.com does not cover a bucket with dots in its name.
        Address = options.Endpoint is { } endpoint ? new Uri($"{endpoint.TrimEnd('/')}/{parts[0]}/")
            : parts[0].Contains('.', StringComparison.Ordinal) ? new Uri($"https://s3.{options.Region}.amazonaws.com/{parts[0]}/")
            : new Uri($"https://{parts[0]}.s3.{options.Region}.amazonaws.com/");
        _prefix = parts.Length == 2 && parts[1].Trim('/') is { Length: > 0 } prefix ? prefix + "/" : "";
    }

    public Uri Address { get; }

    /// <summary>The objects whose names begin with a text, and their sizes.</summary>
    /// <param name="withFolders">Also those with a slash after the text.</param>
    public async Task<IReadOnlyList<(string Name, long Bytes)>> ListAsync(string beginning, CancellationToken cancellationToken, bool withFolders = true)
    {
        var found = new List<(string, long)>();
        string? next = null;
        do
        {
            var query = $"list-type=2&prefix={Uri.EscapeDataString(_prefix + beginning)}{(next is null ? "" : $"&continuation-token={Uri.EscapeDataString(next)}")}";
            var address = new Uri(Address, (withFolders ? "?" : "?delimiter=%2F&") + query);
            using var request = await SignAsync(HttpMethod.Get, address, S3Signature.EmptyHash, cancellationToken).ConfigureAwait(false);
            using var response = await CheckAsync(await Http.SendAsync(request, cancellationToken).ConfigureAwait(false), cancellationToken).ConfigureAwait(false);
            var page = await ReadXmlAsync(response, cancellationToken).ConfigureAwait(false);
            found.AddRange(page.Elements().Where(e => e.Name.LocalName == "Contents").Select(e => (Value(e, "Key")![_prefix.Length..], long.Parse(Value(e, "Size") ?? "0", CultureInfo.InvariantCulture))));
            next = Value(page, "NextContinuationToken");
        }
        while (next is { Length: > 0 });
        return found;
    }

    /// <summary>When an object was stored; null: there is none.</summary>
    public async Task<DateTimeOffset?> FindAsync(string name, CancellationToken cancellationToken)
    {
        using var response = await AskAsync(HttpMethod.Head, name, cancellationToken).ConfigureAwait(false);
        return response is null ? null : response.Content.Headers.LastModified ?? _time.GetUtcNow();
    }

    /// <summary>The answer with the bytes of an object, which are not read yet; null: there is none.</summary>
    public Task<HttpResponseMessage?> GetAsync(string name, CancellationToken cancellationToken, RangeHeaderValue? range = null) =>
        AskAsync(HttpMethod.Get, name, cancellationToken, range);

    /// <param name="sha256">The hash of the content, in hexadecimal digits. The store checks it.</param>
    public async Task PutAsync(string name, Stream content, string sha256, CancellationToken cancellationToken)
    {
        using var request = await SignAsync(HttpMethod.Put, AddressOf(name), sha256, cancellationToken).ConfigureAwait(false);
        request.Content = new StreamContent(content);
        request.Content.Headers.ContentLength = content.Length;
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/octet-stream");
        (await CheckAsync(await Http.SendAsync(request, cancellationToken).ConfigureAwait(false), cancellationToken).ConfigureAwait(false)).Dispose();
    }

    public async Task DeleteAsync(string name, CancellationToken cancellationToken) => (await AskAsync(HttpMethod.Delete, name, cancellationToken).ConfigureAwait(false))?.Dispose();

    private static string? Value(XElement parent, string name) => parent.Elements().FirstOrDefault(e => e.Name.LocalName == name)?.Value;

    private static async Task<XElement> ReadXmlAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        await using var body = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        using var reader = XmlReader.Create(body, new XmlReaderSettings { Async = true, DtdProcessing = DtdProcessing.Prohibit, MaxCharactersInDocument = MaxAnswerBytes });
        try
        {
            return await XElement.LoadAsync(reader, LoadOptions.None, cancellationToken).ConfigureAwait(false);
        }
        catch (XmlException e)
        {
            throw new IOException($"{response.RequestMessage!.RequestUri!.Host} did not answer with a list of objects. Check the endpoint", e);
        }
    }

    private static async Task<HttpResponseMessage> CheckAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        if (response.IsSuccessStatusCode)
            return response;
        using (response)
        {
            await response.Content.LoadIntoBufferAsync(MaxAnswerBytes, cancellationToken).ConfigureAwait(false);
            var answer = await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false);
            var request = response.RequestMessage!;
            throw new IOException($"{request.RequestUri!.Host} answered {(int)response.StatusCode} to {request.Method} {request.RequestUri.AbsolutePath}: {(answer.Length > ShownCharacters ? answer[..ShownCharacters] : answer)}");
        }
    }

    private async Task<HttpResponseMessage?> AskAsync(HttpMethod method, string name, CancellationToken cancellationToken, RangeHeaderValue? range = null)
    {
        using var request = await SignAsync(method, AddressOf(name), S3Signature.EmptyHash, cancellationToken).ConfigureAwait(false);
        request.Headers.Range = range;
        var response = await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken).ConfigureAwait(false);
        if (response.StatusCode != HttpStatusCode.NotFound)
            return await CheckAsync(response, cancellationToken).ConfigureAwait(false);
        response.Dispose();
        return null;
    }

    private Uri AddressOf(string name) => new(Address, string.Join('/', (_prefix + name).Split('/').Select(Uri.EscapeDataString)));

    private async Task<HttpRequestMessage> SignAsync(HttpMethod method, Uri address, string sha256, CancellationToken cancellationToken)
    {
        var credentials = await _credentials.GetAsync(cancellationToken).ConfigureAwait(false);
        var request = new HttpRequestMessage(method, address);
        S3Signature.Sign(request, credentials, _options.Region, _time.GetUtcNow(), sha256);
        return request;
    }
}
