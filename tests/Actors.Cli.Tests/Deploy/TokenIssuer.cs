using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Actors.Cli.Tests.Deploy;

/// <summary>Plays GitHub on loopback: signs tokens for runs of workflows, and offers a file for download.</summary>
internal sealed class TokenIssuer(WebApplication app, RSA key) : IAsyncDisposable
{
    /// <summary>What a run shows to get its token.</summary>
    public const string RequestToken = "request-token";

    public string Url => app.Urls.First();

    /// <param name="download">The file at <c>/download</c>.</param>
    public static async Task<TokenIssuer> StartAsync(string download)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var (app, key) = (builder.Build(), RSA.Create(2048));
        var (issuer, known) = (new TokenIssuer(app, key), key.ExportParameters(false));
        app.MapGet("/.well-known/openid-configuration", () => Results.Json(new Dictionary<string, string> { ["issuer"] = issuer.Url, ["jwks_uri"] = $"{issuer.Url}/keys" }));
        app.MapGet("/keys", () => Results.Json(new { keys = new[] { new { kty = "RSA", use = "sig", kid = "one", n = Base64Url.EncodeToString(known.Modulus), e = Base64Url.EncodeToString(known.Exponent) } } }));
        app.MapGet("/token", (HttpRequest request) => request.Headers.Authorization == $"Bearer {RequestToken}" ? Results.Json(new { value = issuer.Sign(request.Query) }) : Results.Unauthorized());
        app.MapGet("/download", () => Results.File(download));
        await app.StartAsync();
        return issuer;
    }

    /// <summary>Where a run asks for its token.</summary>
    public string RequestUrl(string repository, string reference, string trigger) => $"{Url}/token?repository={repository}&ref={reference}&event_name={trigger}";

    public async ValueTask DisposeAsync()
    {
        await app.DisposeAsync();
        key.Dispose();
    }

    private string Sign(IQueryCollection query) => new JsonWebTokenHandler().CreateToken(new SecurityTokenDescriptor
    {
        Issuer = Url,
        Audience = query["audience"],
        Claims = query.Where(claim => claim.Key != "audience").ToDictionary(claim => claim.Key, object (claim) => claim.Value.ToString()),
        SigningCredentials = new SigningCredentials(new RsaSecurityKey(key) { KeyId = "one" }, SecurityAlgorithms.RsaSha256),
    });
}
