using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Tls;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Actors.Cli.Tests.Certificates;

/// <summary>
/// What Debian's Pebble lacks: renewal information, paused hosts, and a key for external account binding that works only once.
/// It checks no signatures and validates nothing. The name of a host selects its behaviour.
/// </summary>
internal sealed class FakeAcmeServer(TlsOptions tls) : IAsyncDisposable
{
    // The key identifier of the example in RFC 9773. Serial numbers begin like that of the example, with a zero byte.
    private const string KeyIdentifier = "aYhba4dGQEHhs3uEe6CuLN4ByNQ";

    private readonly int _port = FreePorts.Take(1)[0];
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly ConcurrentDictionary<string, (string Host, string Pem, bool IsFirst)> _issued = new();
    private WebApplication? _app;
    private bool _hasAccount;

    public static string UnpauseLink { get; } = $"https://portal.test/unpause?jwt={new string('x', 450)}";

    public string Url => $"https://127.0.0.1:{_port}";

    /// <summary>The start of the window of one hour in which certificates are to be renewed.</summary>
    public DateTimeOffset Window { get; } = DateTimeOffset.UtcNow.AddDays(10);

    /// <summary>Each order, with whether it names a certificate of its host as the one that it replaces.</summary>
    public ConcurrentQueue<(string Host, bool Replaces)> Orders { get; } = new();

    public Task StartAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel =>
            kestrel.Listen(IPAddress.Loopback, _port, endpoint => endpoint.UseHttps(PemFiles.Load(tls.CertFile!, tls.KeyFile!))));
        _app = builder.Build();
        _app.Run(HandleAsync);
        return _app.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_app is not null) await _app.DisposeAsync();
        _key.Dispose();
    }

    private async Task HandleAsync(HttpContext context)
    {
        var body = context.Request.Method == "POST" ? (string)(await JsonNode.ParseAsync(context.Request.Body))!["payload"]! : "";
        var payload = body.Length > 0 ? JsonNode.Parse(Base64Url.DecodeFromChars(body))! : new JsonObject();
        var (status, text) = context.Request.Path.Value!.Split('/')[1..] switch
        {
            ["directory"] => (200, $$"""{"newNonce":"{{Url}}/nonce","newAccount":"{{Url}}/account","newOrder":"{{Url}}/order","renewalInfo":"{{Url}}/ari"}"""),
            ["account"] => SignIn(payload),
            ["order"] => Order((string)payload["identifiers"]![0]!["value"]!, (string?)payload["replaces"]),
            ["finalize", var host] => Issue(host, (string)payload["csr"]!),
            ["certificate", var id] => (200, _issued[id].Pem),
            ["ari", var id] => Advise(id),
            _ => (200, ""),
        };
        var response = context.Response;
        (response.StatusCode, response.ContentType) = (status, status < 400 ? "application/json" : "application/problem+json");
        (response.Headers["Replay-Nonce"], response.Headers.Location) = ("nonce", $"{Url}/created");
        await response.WriteAsync(text);
    }

    private (int, string) SignIn(JsonNode payload)
    {
        if (payload["onlyReturnExisting"] is not null) return _hasAccount ? (200, "{}") : Problem(400, "accountDoesNotExist", "no account");
        if (payload["externalAccountBinding"] is null) return (200, "{}");
        if (_hasAccount) return Problem(401, "unauthorized", "the key was used before");
        _hasAccount = true;
        return (201, "{}");
    }

    private (int, string) Order(string host, string? replaces)
    {
        Orders.Enqueue((host, replaces is not null && _issued[replaces].Host == host));
        return host == "paused.test" ? Problem(429, "rateLimited", $"{host} is paused until you visit {UnpauseLink}")
            : host == "replaced.test" && replaces is not null ? Problem(409, "alreadyReplaced", "another order replaces it")
            : (201, $$"""{"status":"ready","finalize":"{{Url}}/finalize/{{host}}"}""");
    }

    private (int, string) Issue(string host, string csr)
    {
        const CertificateRequestLoadOptions WithNames = CertificateRequestLoadOptions.UnsafeLoadCertificateExtensions;
        var request = CertificateRequest.LoadSigningRequest(Base64Url.DecodeFromChars(csr), HashAlgorithmName.SHA256, WithNames);
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(Base64Url.DecodeFromChars(KeyIdentifier)));
        byte[] serial = [0, 0x87, (byte)_issued.Count];
        var (now, signer) = (DateTimeOffset.UtcNow, X509SignatureGenerator.CreateForECDsa(_key));
        using var certificate = request.Create(new X500DistinguishedName("CN=Fake"), signer, now, now.AddDays(90), serial);
        var id = $"{KeyIdentifier}.{Base64Url.EncodeToString(serial)}";
        _issued[id] = (host, certificate.ExportCertificatePem(), IsFirst: _issued.Values.All(known => known.Host != host));
        return (200, $$"""{"status":"valid","certificate":"{{Url}}/certificate/{{id}}"}""");
    }

    private (int, string) Advise(string id)
    {
        var start = _issued[id] is ("revoked.test" or "replaced.test", _, true) ? Window.AddDays(-20) : Window;
        var end = start.AddHours(_issued[id].Host == "backwards.test" ? -1 : 1);
        return (200, new JsonObject { ["suggestedWindow"] = new JsonObject { ["start"] = start, ["end"] = end } }.ToJsonString());
    }

    private static (int, string) Problem(int status, string type, string detail) =>
        (status, new JsonObject { ["type"] = $"urn:ietf:params:acme:error:{type}", ["detail"] = detail }.ToJsonString());
}
