using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Actors.Api.Tests.Entrance;

internal sealed record FakeRecord(string Name, string Type, string Value, int Ttl, bool IsProxied = false)
{
    public string Id { get; init; } = Guid.NewGuid().ToString("N");
}

/// <summary>The zone <c>shop.test</c> behind the routes of Cloudflare and of Hetzner.</summary>
internal sealed class FakeDnsApi : IAsyncDisposable
{
    public const string Zone = "shop.test";
    public const string Token = "example-token";

    private readonly WebApplication _app;

    public FakeDnsApi()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _app = builder.Build();
        _app.Run(AnswerAsync);
    }

    public List<FakeRecord> Records { get; } = [];

    /// <summary>The status of all answers, 0 for none, or null while it works.</summary>
    public int? Failure { get; set; }

    public bool WasEmpty { get; private set; }

    public IEnumerable<FakeRecord> Addresses => Records.Where(record => record is { Name: Zone, Type: "A" }).OrderBy(record => record.Value);

    public async Task<Uri> StartAsync()
    {
        await _app.StartAsync();
        return new Uri(_app.Urls.Single());
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task AnswerAsync(HttpContext context)
    {
        var request = context.Request;
        var failure = request.Headers.Authorization == $"Bearer {Token}" ? Failure : 401;
        if (failure == 0) context.Abort();
        var body = request.ContentLength > 0 ? await JsonNode.ParseAsync(request.Body) : null;
        var answer = failure is null ? Route(request, body) : null;
        WasEmpty |= !Addresses.Any();
        context.Response.StatusCode = failure ?? (answer is null ? 404 : 200);
        await context.Response.WriteAsJsonAsync(answer ?? new { error = new { message = "refused" } });
    }

    private object? Route(HttpRequest request, JsonNode? body)
    {
        switch (request.Path.Value!.Split('/')[2..])
        {
            case []:
                object[] zones = request.Query["name"] == Zone ? [new { id = 4, name = Zone, ttl = 3600 }] : [];
                return new { zones, result = zones };
            case ["actions", "9"]:
                return new { action = new { id = 9, status = "success" } };
            case ["4", "dns_records", .. var id]:
                Records.RemoveAll(record => id.Contains(record.Id));
                if (body is not null)
                    Records.Add(new($"{body["name"]}", $"{body["type"]}", $"{body["content"]}", (int)body["ttl"]!, (bool?)body["proxied"] == true));
                var found = Records.Where(record => record.Name == request.Query["name.exact"] && record.Type == request.Query["type"]);
                return new { result = found.Select(own => new { own.Id, own.Name, own.Type, content = own.Value, own.Ttl, proxied = own.IsProxied }) };
            case ["4", "rrsets", var name, var type, .. var action]:
                return ChangeSet(name == "@" ? Zone : $"{name}.{Zone}", type, action.LastOrDefault(), body);
            default:
                return null;
        }
    }

    private object? ChangeSet(string name, string type, string? action, JsonNode? body)
    {
        var set = Records.FindAll(record => record.Name == name && record.Type == type);
        if (action is null) return set.Count == 0 ? null : new { rrset = new { set[0].Ttl, records = set.Select(record => new { record.Value }) } };
        var ttl = (int?)body!["ttl"] ?? set[0].Ttl;
        if (action == "add_records" && set.Exists(record => record.Ttl != ttl)) return null;
        var given = body["records"]?.AsArray().Select(record => $"{record!["value"]}") ?? [];
        var known = set.Select(record => record.Value);
        Records.RemoveAll(set.Contains);
        Records.AddRange((action == "remove_records" ? known.Except(given) : known.Union(given)).Select(value => new FakeRecord(name, type, value, ttl)));
        return new { action = new { id = 9, status = action == "change_ttl" ? "running" : "success" } };
    }
}
