using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Actors.Client.Tests;

/// <summary>Answers as Vault's documentation says, as far as tasks ask: JWT sign-in, a key-value store of the second version, and users of a database with a lease.</summary>
internal sealed class FakeVault : IAsyncDisposable
{
    private const string Token = "hvs.task";
    private readonly WebApplication _app;

    private FakeVault(WebApplication app) => _app = app;

    public Uri Address => new(_app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First());

    /// <summary>What callers signed in with: role, identity.</summary>
    public List<(string Role, string Identity)> SignedIn { get; } = [];

    /// <summary>What was asked, without the sign-ins.</summary>
    public List<string> Asked { get; } = [];

    /// <summary>For how many seconds a token is valid.</summary>
    public int TokenLife { get; set; } = 3600;

    public bool IsTokenRenewable { get; set; } = true;

    /// <summary>The status of the next answers to renewals of a token; none: it is renewed.</summary>
    public Queue<int> TokenRenewals { get; } = new();

    public int TokensRenewed { get; private set; }

    /// <summary>For how many seconds a user of the database is valid.</summary>
    public int LeaseLife { get; set; } = 600;

    /// <summary>Vault does not know this lease any more.</summary>
    public string? RevokedLease { get; set; }

    public int Users { get; private set; }

    public int LeaseRenewals { get; private set; }

    public static async Task<FakeVault> StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        var vault = new FakeVault(app);
        app.MapGet("/v1/sys/health", (HttpRequest request) => Results.Json(
            new Dictionary<string, object> { ["version"] = "1.18.1" },
            // What a performance standby answers.
            statusCode: request.Query["perfstandbyok"] == "true" ? 200 : 473));
        app.MapPost("/v1/auth/jwt-nomad/login", async (HttpRequest request) =>
        {
            var body = await request.ReadFromJsonAsync<Dictionary<string, string>>();
            vault.SignedIn.Add((body!["role"], body["jwt"]));
            return vault.Authenticated();
        });
        app.MapPost("/v1/auth/token/renew-self", () =>
        {
            if (!vault.IsTokenRenewable) return Refused(400, "lease is not renewable");
            if (vault.TokenRenewals.TryDequeue(out var status)) return Refused(status, "later");
            vault.TokensRenewed++;
            return vault.Authenticated();
        });
        app.MapGet("/v1/auth/token/lookup-self", () => Results.Json(new Dictionary<string, object> { ["data"] = new Dictionary<string, object> { ["ttl"] = vault.TokenLife, ["renewable"] = vault.IsTokenRenewable } }));
        app.MapGet("/v1/sys/internal/ui/mounts/{**path}", (string path) => Results.Json(new Dictionary<string, object>
        {
            ["data"] = path.StartsWith("kv/", StringComparison.Ordinal)
                ? new Dictionary<string, object?> { ["type"] = "kv", ["path"] = "kv/", ["options"] = new Dictionary<string, string> { ["version"] = "2" } }
                : new Dictionary<string, object?> { ["type"] = "database", ["path"] = "database/", ["options"] = null },
        }));
        app.MapGet("/v1/kv/data/web", (HttpRequest request) =>
        {
            lock (vault.Asked) vault.Asked.Add($"{request.Path}{request.QueryString}");
            return request.Headers["X-Vault-Token"] != Token
                ? Refused(403, "permission denied")
                : Results.Json(new Dictionary<string, object>
                {
                    ["lease_id"] = "",
                    ["lease_duration"] = 0,
                    ["data"] = new Dictionary<string, object> { ["data"] = new Dictionary<string, string> { ["password"] = request.Query["version"] == "1" ? "first" : "from-vault" }, ["metadata"] = new Dictionary<string, object> { ["version"] = 2 } },
                });
        });
        app.MapGet("/v1/database/creds/app", () => Results.Json(new Dictionary<string, object>
        {
            ["lease_id"] = $"database/creds/app/{++vault.Users}",
            ["renewable"] = true,
            ["lease_duration"] = vault.LeaseLife,
            ["data"] = new Dictionary<string, string> { ["username"] = $"user-{vault.Users}" },
        }));
        app.MapPost("/v1/sys/leases/renew", (JsonElement body) =>
        {
            if (body.GetProperty("lease_id").GetString() == vault.RevokedLease) return Refused(400, "lease not found");
            vault.LeaseRenewals++;
            return Results.Json(new Dictionary<string, object> { ["lease_id"] = $"database/creds/app/{vault.Users}", ["renewable"] = true, ["lease_duration"] = vault.LeaseLife });
        });
        await app.StartAsync();
        return vault;
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private IResult Authenticated() => Results.Json(new Dictionary<string, object> { ["auth"] = new Dictionary<string, object> { ["client_token"] = Token, ["lease_duration"] = TokenLife, ["renewable"] = IsTokenRenewable } });

    private static IResult Refused(int status, string error) => Results.Json(new Dictionary<string, object> { ["errors"] = new[] { error } }, statusCode: status);
}
