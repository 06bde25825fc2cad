using System.Net;
using System.Text.Json;
using Actors.Connection.Answers;

namespace Actors.Connection.Operations;

/// <summary>Selects the log of a server or a node; without either, that of the agent that is asked.</summary>
public sealed record MonitorRequest(string? LogLevel, string? ServerId = null, string? NodeId = null, bool AsJson = false);

/// <summary>The agent that is asked, and the servers and regions that it knows.</summary>
public sealed class AgentOperations(RegionClient client) : ApiArea(client)
{
    public Task<ApiAgent> GetSelfAsync(CancellationToken cancellation) => Get("/v1/agent/self").ReadAsync<ApiAgent>(cancellation);

    public Task<ApiAgentHealth> GetServerHealthAsync(CancellationToken cancellation) =>
        Get("/v1/agent/health").With("type", "server").OrUnhealthy(HttpStatusCode.InternalServerError).ReadAsync<ApiAgentHealth>(cancellation);

    public async Task<JsonElement> GetMetricsAsync(CancellationToken cancellation) =>
        (await Get("/v1/metrics").SendAsync(cancellation).ConfigureAwait(false)).Body;

    public Task<AnswerStream> OpenLogAsync(MonitorRequest request, CancellationToken cancellation) => Get("/v1/agent/monitor")
        .With("plain", true)
        .With("log_level", request.LogLevel)
        .With("log_json", request.AsJson)
        .With("node_id", request.NodeId)
        .With("server_id", request.ServerId)
        .OpenAsync(cancellation);

    public Task<AnswerStream> OpenRecentLogAsync(CancellationToken cancellation) => Get("/v1/agent/monitor/recent").OpenAsync(cancellation);

    public Task<ApiServers> GetMembersAsync(CancellationToken cancellation) => Get("/v1/agent/members").ReadAsync<ApiServers>(cancellation);

    /// <summary>Only those of the region that answers.</summary>
    public async Task<IReadOnlyList<ApiServer>> ListAliveServersAsync(CancellationToken cancellation)
    {
        var all = await GetMembersAsync(cancellation).ConfigureAwait(false);
        return [.. all.Members.Where(server => server.Status == "alive" && server.Tags["region"] == all.ServerRegion)];
    }

    /// <returns>The RPC address of the leader, or "".</returns>
    public async Task<string> GetLeaderAsync(CancellationToken cancellation) =>
        (await Get("/v1/status/leader").SendAsync(cancellation).ConfigureAwait(false)).Body.Show();

    /// <summary>The addresses of the servers that elect the leader.</summary>
    public Task<IReadOnlyList<string>> ListPeersAsync(CancellationToken cancellation) => Get("/v1/status/peers").ListTextsAsync(cancellation);

    /// <summary>The addresses to which clients connect.</summary>
    public Task<IReadOnlyList<string>> ListServersAsync(CancellationToken cancellation) => Get("/v1/agent/servers").ListTextsAsync(cancellation);

    public Task<ApiList<ApiRegion>> ListRegionsAsync(CancellationToken cancellation) => Get("/v1/regions/health").ListAsync<ApiRegion>(cancellation);

    public Task<ApiJoin> JoinAsync(IEnumerable<string> addresses, CancellationToken cancellation) =>
        Put("/v1/agent/join").With("address", addresses).ReadAsync<ApiJoin>(cancellation);

    public Task ForceLeaveAsync(string server, CancellationToken cancellation) => Put("/v1/agent/force-leave").With("node", server).SendAsync(cancellation);

    /// <summary>Runs a command line in the grammar of Petabridge.Cmd.</summary>
    /// <returns>Its output.</returns>
    public Task<AnswerStream> RunCommandAsync(string commandLine, CancellationToken cancellation)
    {
        var body = JsonText.Write(json =>
        {
            json.WriteStartObject();
            json.WriteString("Command", commandLine);
            json.WriteEndObject();
        });
        return Post("/v1/operator/cmd").OpenAsync(cancellation, new ByteArrayContent(body) { Headers = { ContentType = new("application/json") } });
    }
}
