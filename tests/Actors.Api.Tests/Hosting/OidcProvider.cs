using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Actors.Api.Tests.Hosting;

/// <summary>A small OIDC provider with one user, who is always signed in. It insists on PKCE and the client's secret.</summary>
internal sealed class OidcProvider : IAsyncDisposable
{
    public const string ClientId = "actors";
    public const string ClientSecret = "the secret of the client";

    private readonly WebApplication _app;
    private RsaSecurityKey _key = new(CreateKey()) { KeyId = "key-1" };
    private readonly ConcurrentDictionary<string, (string Nonce, string Challenge, string Redirect)> _codes = new();

    private OidcProvider(WebApplication app) => _app = app;

    public string Url => _app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First();

    /// <summary>The groups of the user.</summary>
    public string[] Groups { get; set; } = ["ops"];

    /// <summary>How clients prove who they are, as the provider's metadata says it; null: it says nothing.</summary>
    public string[]? AuthenticationMethods { get; set; }

    /// <summary>How often somebody read the keys.</summary>
    public int KeysRead { get; private set; }

    /// <summary>Signs with another key from now on.</summary>
    public void ChangeKey() => _key = new RsaSecurityKey(CreateKey()) { KeyId = $"{_key.KeyId}+" };

    public static async Task<OidcProvider> StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        var provider = new OidcProvider(app);
        app.MapGet("/.well-known/openid-configuration", () => Results.Json(new Dictionary<string, object?>
        {
            ["issuer"] = provider.Url,
            ["jwks_uri"] = $"{provider.Url}/keys",
            ["authorization_endpoint"] = $"{provider.Url}/authorize",
            ["token_endpoint"] = $"{provider.Url}/token",
            ["userinfo_endpoint"] = $"{provider.Url}/user",
            ["token_endpoint_auth_methods_supported"] = provider.AuthenticationMethods ?? [],
        }));
        app.MapGet("/keys", () => Results.Text(provider.KeySet(), "application/json"));
        app.MapGet("/authorize", provider.Authorize);
        app.MapPost("/token", provider.TokenAsync);
        app.MapGet("/user", () => Results.Json(new Dictionary<string, object> { ["sub"] = "user-1", ["email"] = "alice@example.com" }));
        await app.StartAsync();
        return provider;
    }

    /// <summary>A token of the user.</summary>
    public string Sign(string audience, string? nonce = null, DateTimeOffset? now = null)
    {
        var claims = new Dictionary<string, object> { ["sub"] = "user-1", ["groups"] = Groups };
        if (nonce is not null) claims["nonce"] = nonce;
        var issued = (now ?? FixedTime.Now).UtcDateTime;
        return new JsonWebTokenHandler().CreateToken(new SecurityTokenDescriptor
        {
            Issuer = Url,
            Audience = audience,
            Claims = claims,
            IssuedAt = issued,
            NotBefore = issued,
            Expires = issued.AddMinutes(5),
            SigningCredentials = new SigningCredentials(_key, SecurityAlgorithms.RsaSha256),
        });
    }

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        _key.Rsa.Dispose();
    }

    // A key is generated at its first use. That can take seconds, and must not happen during a request for which the API waits only 10 s.
    private static RSA CreateKey()
    {
        var key = RSA.Create(2048);
        key.ExportParameters(false);
        return key;
    }

    private string KeySet()
    {
        KeysRead++;
        var key = _key.Rsa.ExportParameters(false);
        return $$"""{"keys": [{"kty": "RSA", "use": "sig", "kid": "{{_key.KeyId}}", "alg": "RS256", "n": "{{Base64Url.EncodeToString(key.Modulus)}}", "e": "{{Base64Url.EncodeToString(key.Exponent)}}"}]}""";
    }

    private IResult Authorize(HttpRequest request)
    {
        var query = request.Query;
        if (query["client_id"] != ClientId || query["response_type"] != "code" || !query["scope"].ToString().Split(' ').Contains("openid")) return Results.BadRequest();
        var code = Guid.NewGuid().ToString("N");
        _codes[code] = (query["nonce"].ToString(), query["code_challenge"].ToString(), query["redirect_uri"].ToString());
        return Results.Redirect($"{query["redirect_uri"]}?state={Uri.EscapeDataString(query["state"].ToString())}&code={code}");
    }

    private async Task<IResult> TokenAsync(HttpRequest request)
    {
        var form = await request.ReadFormAsync();
        var expected = "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes($"{ClientId}:{Uri.EscapeDataString(ClientSecret)}"));
        var challenge = Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(form["code_verifier"].ToString())));
        var isProven = AuthenticationMethods?.Contains("client_secret_basic") == false
            ? request.Headers.Authorization.Count == 0 && form["client_secret"] == ClientSecret
            : request.Headers.Authorization == expected;
        return isProven && _codes.TryRemove(form["code"].ToString(), out var code) && code.Challenge == challenge && code.Redirect == form["redirect_uri"]
            ? Results.Json(new Dictionary<string, object> { ["access_token"] = "access", ["token_type"] = "Bearer", ["id_token"] = Sign(ClientId, code.Nonce) })
            : Results.Json(new Dictionary<string, object> { ["error"] = "invalid_grant" }, statusCode: 400);
    }
}
