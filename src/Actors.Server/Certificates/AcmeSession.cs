using System.Buffers.Text;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Actors.Tls;

namespace Actors.Server.Certificates;

internal sealed class AcmeException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>How long the authority does not want to be called; null: it does not say.</summary>
    public TimeSpan? RetryAfter { get; init; }

    public bool IsRateLimit { get; init; }

    /// <summary>The HTTP status of a refusal; 0: the failure is none.</summary>
    public int Status { get; init; }

    /// <summary>The server refuses what was asked, and would do so again later.</summary>
    public bool IsRejection => Status is >= 400 and < 500 && !IsRateLimit && !IsBadNonce;

    /// <summary>The wait that the authority asks for is about one order, not about all requests.</summary>
    public bool IsAboutOrder { get; init; }

    public bool IsBadNonce { get; init; }

    /// <summary>The authority did not find the answer to its challenge at the host.</summary>
    public bool IsValidation { get; init; }
}

/// <param name="Location">The URL of what was created.</param>
internal sealed record AcmeAnswer(string Text, string Location, TimeSpan? RetryAfter)
{
    /// <exception cref="JsonException">The answer is no JSON.</exception>
    public JsonNode Json => field ??= JsonNode.Parse(Text) ?? throw new JsonException("the answer is null");
}

/// <summary>Sends the signed requests of one order to an ACME server (RFC 8555, section 6).</summary>
internal sealed class AcmeSession : IDisposable
{
    private const int MaxAnswerBytes = 1024 * 1024;

    // Let's Encrypt ends the refusal of a paused host with a long link, which lifts the pause.
    private const int MaxProblemLength = 1500;

    // Servers refuse a share of valid nonces, and send a new one with the refusal.
    private const int MostNonces = 10;
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    private readonly AcmeOptions _options;
    private readonly ECDsa _key;
    private readonly TimeProvider _time;
    private readonly HttpClient _http;
    private readonly string _jwk;
    private JsonNode? _directory;
    private string? _nonce;
    private string? _account;

    /// <param name="key">The account's key, on the curve P-256.</param>
    /// <exception cref="TlsException">The file with certificates cannot be read.</exception>
    public AcmeSession(AcmeOptions options, ECDsa key, TimeProvider time)
    {
        (_options, _key, _time) = (options, key, time);
        var tls = new SslClientAuthenticationOptions();
        if (options.CaFile.Length > 0)
        {
            tls.CertificateChainPolicy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
            tls.CertificateChainPolicy.CustomTrustStore.AddRange(PemFiles.LoadAll(options.CaFile));
        }

        _http = new HttpClient(new SocketsHttpHandler { SslOptions = tls, UseCookies = false, AllowAutoRedirect = false, UseProxy = !options.Directory!.IsLoopback })
        {
            Timeout = Deadline,
            MaxResponseContentBufferSize = MaxAnswerBytes,
            DefaultRequestHeaders = { UserAgent = { new ProductInfoHeaderValue("Actors", typeof(AcmeSession).Assembly.GetName().Version?.ToString(2)) } },
        };

        // The thumbprint needs the members in this order, without spaces (RFC 7638).
        var point = key.ExportParameters(includePrivateParameters: false).Q;
        _jwk = $$"""{"crv":"P-256","kty":"EC","x":"{{Base64Url.EncodeToString(point.X)}}","y":"{{Base64Url.EncodeToString(point.Y)}}"}""";
    }

    /// <summary>What the host answers a challenge with.</summary>
    public string KeyAuthorization(string token) => $"{token}.{Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(_jwk)))}";

    /// <summary>The URL of a function of the server, such as <c>newOrder</c>.</summary>
    public string UrlOf(string name) => Text(_directory, name);

    /// <summary>The URL of a function that the server may lack, or null.</summary>
    public string? FindUrl(string name) => Find(_directory, name);

    public async Task ReadDirectoryAsync(CancellationToken cancellationToken) =>
        _directory = (await GetAsync(_options.Directory!.AbsoluteUri, cancellationToken).ConfigureAwait(false)).Json;

    /// <summary>Sends an unsigned GET request, which needs no account.</summary>
    public Task<AcmeAnswer> GetAsync(string url, CancellationToken cancellationToken) => SendAsync(HttpMethod.Get, url, null, cancellationToken);

    /// <summary>Finds the account of the key, or creates it.</summary>
    public async Task SignInAsync(CancellationToken cancellationToken)
    {
        await ReadDirectoryAsync(cancellationToken).ConfigureAwait(false);
        var contact = _options.Email.Length > 0 ? new JsonArray((JsonNode)$"mailto:{_options.Email}") : [];
        var request = new JsonObject { ["termsOfServiceAgreed"] = true, ["contact"] = contact.DeepClone() };
        var account = _options.EabKeyId.Length > 0
            ? await SignInBoundAsync(request, cancellationToken).ConfigureAwait(false)
            : await PostAsync(UrlOf("newAccount"), request, cancellationToken).ConfigureAwait(false);
        _account = account.Location;

        // An account that exists keeps its address. Some authorities store none.
        if (account.Json["contact"] is JsonArray { Count: > 0 } known && !JsonNode.DeepEquals(known, contact))
            await PostAsync(_account, new JsonObject { ["contact"] = contact }, cancellationToken).ConfigureAwait(false);
    }

    /// <param name="payload">Null: the request only reads.</param>
    /// <exception cref="AcmeException">The server refuses, or cannot be reached.</exception>
    public async Task<AcmeAnswer> PostAsync(string url, JsonObject? payload, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            if (_nonce is null) await SendAsync(HttpMethod.Head, UrlOf("newNonce"), null, cancellationToken).ConfigureAwait(false);
            var header = new JsonObject { ["alg"] = "ES256", ["nonce"] = _nonce, ["url"] = url };
            if (_account is null) header["jwk"] = JsonNode.Parse(_jwk);
            else header["kid"] = _account;
            _nonce = null;

            var (head, body) = (Encode(header), payload is null ? "" : Encode(payload));
            var signature = Base64Url.EncodeToString(_key.SignData(Encoding.ASCII.GetBytes($"{head}.{body}"), HashAlgorithmName.SHA256));
            using var content = new StringContent(new JsonObject { ["protected"] = head, ["payload"] = body, ["signature"] = signature }.ToJsonString(), new MediaTypeHeaderValue("application/jose+json"));
            try
            {
                return await SendAsync(HttpMethod.Post, url, content, cancellationToken).ConfigureAwait(false);
            }
            catch (AcmeException e) when (e.IsBadNonce && attempt < MostNonces)
            {
                continue;
            }
        }
    }

    /// <exception cref="JsonException">The member is missing.</exception>
    public static string Text(JsonNode? owner, string name) => Find(owner, name) ?? throw new JsonException($"\"{name}\" is missing");

    /// <summary>A problem document (RFC 7807) as one line of limited length.</summary>
    public static string Describe(JsonNode? problem)
    {
        var text = $"{Find(problem, "detail")?.TrimEnd('.') ?? "it gives no reason"}{(Find(problem, "type") is { } type ? $" ({type.Split(':')[^1]})" : "")}";
        return string.Concat(text.Take(MaxProblemLength).Select(letter => char.IsControl(letter) ? ' ' : letter));
    }

    public void Dispose() => _http.Dispose();

    private static string? Find(JsonNode? owner, string name) => owner is JsonObject members && members[name] is JsonValue value && value.TryGetValue<string>(out var text) ? text : null;

    private static string Encode(JsonObject json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json.ToJsonString()));

    /// <summary>Signs in with external account binding (RFC 8555, section 7.3.4). Google's keys work once, so an account that exists needs none.</summary>
    private async Task<AcmeAnswer> SignInBoundAsync(JsonObject request, CancellationToken cancellationToken)
    {
        var url = UrlOf("newAccount");
        try
        {
            return await PostAsync(url, new JsonObject { ["onlyReturnExisting"] = true }, cancellationToken).ConfigureAwait(false);
        }
        catch (AcmeException e) when (e.IsRejection)
        {
            var head = Encode(new JsonObject { ["alg"] = "HS256", ["kid"] = _options.EabKeyId, ["url"] = url });
            var body = Base64Url.EncodeToString(Encoding.ASCII.GetBytes(_jwk));
            var signature = Base64Url.EncodeToString(HMACSHA256.HashData(_options.EabHmacKey.ToArray(), Encoding.ASCII.GetBytes($"{head}.{body}")));
            request["externalAccountBinding"] = new JsonObject { ["protected"] = head, ["payload"] = body, ["signature"] = signature };
            return await PostAsync(url, request, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<AcmeAnswer> SendAsync(HttpMethod method, string url, HttpContent? content, CancellationToken cancellationToken)
    {
        if (!Uri.TryCreate(url, UriKind.Absolute, out var address) || address.Scheme != Uri.UriSchemeHttps) throw new JsonException("it has a URL that does not begin with https://");
        try
        {
            using var request = new HttpRequestMessage(method, address) { Content = content };
            using var response = await _http.SendAsync(request, cancellationToken).ConfigureAwait(false);
            if (response.Headers.TryGetValues("Replay-Nonce", out var nonces)) _nonce = nonces.First();
            var wait = response.Headers.RetryAfter is { } header ? header.Delta ?? header.Date - _time.GetUtcNow() : null;
            var location = response.Headers.Location is { } place ? new Uri(address, place).OriginalString : "";
            var answer = new AcmeAnswer(Encoding.UTF8.GetString(await response.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false)), location, wait);
            return response.IsSuccessStatusCode ? answer : throw Refusal(response, answer);
        }
        catch (HttpRequestException e)
        {
            var advice = e.HttpRequestError == HttpRequestError.SecureConnectionError ? "If it has a certificate of a private CA, set server.acme.ca-file." : "Check server.acme.directory and the network of the servers.";
            throw new AcmeException($"Cannot reach the ACME server {address.Authority}: {e.GetBaseException().Message.TrimEnd('.')}. {advice}", e);
        }
        catch (OperationCanceledException e) when (!cancellationToken.IsCancellationRequested)
        {
            throw new AcmeException($"The ACME server {address.Authority} did not answer within {Deadline.TotalSeconds} s.", e);
        }
    }

    private AcmeException Refusal(HttpResponseMessage response, AcmeAnswer answer)
    {
        var problem = response.Content.Headers.ContentType?.MediaType == "application/problem+json" && answer.Text.Length > 0 ? answer.Json : null;
        var type = Find(problem, "type");
        var advice = type == "urn:ietf:params:acme:error:externalAccountRequired" ? " Set server.acme.eab to the key from your account at the authority." : "";
        return new AcmeException($"The ACME server refused with status {(int)response.StatusCode}: {Describe(problem)}.{advice}")
        {
            Status = (int)response.StatusCode,

            // Only the text of a refused order tells whose limit it is. If it is the account's, each host is refused once, and then waits too.
            IsAboutOrder = _account is not null && response.StatusCode != HttpStatusCode.ServiceUnavailable,
            IsBadNonce = type == "urn:ietf:params:acme:error:badNonce",
            RetryAfter = answer.RetryAfter,
            IsRateLimit = response.StatusCode == HttpStatusCode.TooManyRequests || type == "urn:ietf:params:acme:error:rateLimited",
        };
    }
}
