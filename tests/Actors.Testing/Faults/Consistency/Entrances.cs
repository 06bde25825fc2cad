using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Actors.Contracts;
using Actors.Sdk;
using Akka.Actor;

namespace Actors.Testing.Faults.Consistency;

/// <summary>Sends requests to a random server, over HTTP or as actor messages of the SDK, and classifies the answers as the manual does.</summary>
internal sealed class Entrances : IAsyncDisposable
{
    private static readonly TimeSpan MessageTimeout = TimeSpan.FromSeconds(30);

    private readonly ThreeServers _region;
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly ActorSystem _system = ActorSystem.Create("clients", "akka { loglevel = OFF, stdout-loglevel = OFF }");
    private readonly IActorRef[] _sdks;
    private readonly ConcurrentDictionary<(int Server, string Path), bool> _served = new();

    public Entrances(ThreeServers region)
    {
        _region = region;
        _sdks = [StartSdk("akka", region.ClusterAddresses), StartSdk("http", region.Servers.Select(server => $"http://{server.Address}"))];
    }

    public TimeSpan Now => _clock.Elapsed;

    public static CommandContext NewContext() => new(Guid.NewGuid().ToString(), DateTimeOffset.UtcNow + MessageTimeout);

    public Task<(Attempt Attempt, JsonNode? Body)> GetAsync(string path, string? token = null) => SendAsync(HttpMethod.Get, path, null, token);

    public Task<(Attempt Attempt, JsonNode? Body)> PutAsync(string path, JsonNode body, string? token = null) => SendAsync(HttpMethod.Put, path, body, token);

    /// <param name="token">The secret to send, or null for that of the management token.</param>
    /// <returns>The body is null unless the request was done.</returns>
    public async Task<(Attempt Attempt, JsonNode? Body)> SendAsync(HttpMethod method, string path, JsonNode? body, string? token = null)
    {
        var server = Random.Shared.Next(_region.Servers.Length);
        using var request = new HttpRequestMessage(method, path) { Content = body is null ? null : JsonContent.Create(body) };
        if (token is not null) request.Headers.Add("X-Nomad-Token", token);
        var began = Now;
        try
        {
            using var response = await _region.Servers[server].Http.SendAsync(request);
            var text = await response.Content.ReadAsStringAsync();
            var attempt = new Attempt(Classify(response), began, Now) { Details = $"server {server}, {(int)response.StatusCode}" };
            if (!attempt.IsDone) return (attempt with { Details = $"{attempt.Details} {text}" }, null);
            _served[(server, path.Split('?')[0])] = true;
            return (attempt, text.Length == 0 ? null : JsonNode.Parse(text));
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException or IOException)
        {
            return (new Attempt(Outcome.Unknown, began, Now) { Details = $"server {server}, {e.Message}" }, null);
        }
    }

    /// <returns>The reply is null unless the request was done.</returns>
    public async Task<(Attempt Attempt, TReply? Reply)> AskAsync<TReply>(object message) where TReply : class
    {
        var sdk = _sdks[Random.Shared.Next(_sdks.Length)];
        var began = Now;
        var answer = await sdk.Ask<object>(message, MessageTimeout * 4);
        var details = $"SDK over {sdk.Path.Name}";
        return answer is CommandRefused refused
            ? (new Attempt(Classify(refused), began, Now) { Details = $"{details}, {refused.Kind} {refused.Message}" }, null)
            : (new Attempt(Outcome.Done, began, Now) { Details = details }, (TReply)answer);
    }

    /// <summary>Errors count as unknown outcomes. So a server that fails every request would pass all other checks.</summary>
    public IEnumerable<string> FindUnusedServers(string pathPrefix) =>
        from server in Enumerable.Range(0, _region.Servers.Length)
        where !_served.Keys.Any(served => served.Server == server && served.Path.StartsWith(pathPrefix, StringComparison.Ordinal))
        select $"Server {server} has done no request for {pathPrefix}";

    public async ValueTask DisposeAsync() => await _system.Terminate();

    private static Outcome Classify(CommandRefused refused) => refused.Kind switch
    {
        RefusalKind.Timeout => Outcome.Unknown,
        RefusalKind.Conflict => Outcome.Conflict,
        _ => Outcome.Refused,
    };

    private static Outcome Classify(HttpResponseMessage response) => response.StatusCode switch
    {
        < HttpStatusCode.Ambiguous => Outcome.Done,
        HttpStatusCode.Conflict => Outcome.Conflict,
        < HttpStatusCode.InternalServerError or HttpStatusCode.ServiceUnavailable => Outcome.Refused,
        _ => Outcome.Unknown,
    };

    private IActorRef StartSdk(string name, IEnumerable<string> servers)
    {
        var props = RegionActor.Props(options =>
        {
            options.Servers = [.. servers];
            options.Token = _region.Token;
        });
        return _system.ActorOf(props, name);
    }
}
