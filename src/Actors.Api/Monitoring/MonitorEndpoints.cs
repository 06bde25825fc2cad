using System.Text.Json;
using Actors.Api.Forwarding;
using Actors.Api.Http;
using Actors.Api.Regions;
using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Server;
using Actors.State;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Monitoring;

/// <summary><c>/v1/agent/monitor</c>: follows the log of this agent, of a node, or of another server.</summary>
internal static class MonitorEndpoints
{
    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Agent";
        routes.Get("/v1/agent/monitor", "Follows an agent's log", FollowAsync);
        routes.Get(RecentLog.RoutePath, "Returns the last lines of the agent's log", request => RecentLog.AnswerAsync(request.Http));
    }

    private static Task FollowAsync(ApiRequest request)
    {
        var level = request.Parameter("log_level");
        var arguments = new MonitorArguments { Level = level.Length == 0 ? "info" : level, Json = request.Flag("log_json"), Plain = request.Flag("plain") };
        if (LogLine.ReadLevel(level) is null)
            throw ApiException.BadRequest($"Unknown log level: {level}");
        var (node, server) = (request.Parameter("node_id"), request.Parameter("server_id"));
        if (node.Length > 0 && server.Length > 0)
            throw ApiException.BadRequest("Cannot target node and server simultaneously");
        if (node.Length > 0)
            return FollowNodeAsync(request, FindNode(request, node), arguments);
        return FindServer(request, server) is { } other ? AskServerAsync(request, other) : FollowOwnAsync(request, arguments);
    }

    /// <summary>Lets another server answer a request.</summary>
    public static async Task AskServerAsync(ApiRequest request, ServerMember server)
    {
        // The other server answers it itself, also if the query names a region.
        var problem = await request.Http.RequestServices.GetRequiredService<ServerForwarder>().TryForwardAsync(request.Http, [server.RpcAddress], new(RegionForwarding.Target, request.Region.Name));
        if (problem is not null)
            throw new ApiException(502, $"Server {server.Name} cannot be reached: {problem}");
    }

    private static NodeId FindNode(ApiRequest request, string node) =>
        request.Region.State.Nodes.WithPrefix(node).FirstOrDefault()?.Id ?? throw ApiException.NotFound($"Unknown node \"{node}\"");

    /// <summary>The server that a request means.</summary>
    /// <returns>Null: this server is meant.</returns>
    public static ServerMember? FindServer(ApiRequest request, string server)
    {
        var wanted = server == "leader" ? request.Region.Leader?.Name ?? throw new RegionUnavailableException("there is no leader") : server;
        if (wanted.Length == 0 || wanted == request.Region.ServerName || wanted == $"{request.Region.ServerName}.{request.Region.Name}")
            return null;
        return request.Region.Members.FirstOrDefault(m => m.Name == wanted || $"{m.Name}.{request.Region.Name}" == wanted) ?? throw ApiException.NotFound($"unknown Nomad server {server}");
    }

    private static async Task FollowNodeAsync(ApiRequest request, NodeId node, MonitorArguments arguments)
    {
        if (request.Options.LocalNode?.Invoke() == node.Value)
        {
            await FollowOwnAsync(request, arguments);
            return;
        }

        await using var call = await request.Region.CallClientAsync(node, StreamMethods.Monitor, JsonSerializer.SerializeToUtf8Bytes(arguments, StreamJson.Default.MonitorArguments), request.Aborted);
        await ClientReply.StreamAsync(request, call, arguments.Plain);
    }

    private static async Task FollowOwnAsync(ApiRequest request, MonitorArguments arguments)
    {
        var response = request.Http.Response;
        response.ContentType = arguments.Plain ? "text/plain" : "application/json";
        await using var lines = new Follower<ReadOnlyMemory<byte>>(
            cancellation => request.Http.RequestServices.GetRequiredService<IAgentLog>().FollowAsync(arguments, cancellation), request.Options.StreamHeartbeat, request.Time, request.Aborted);
        await response.Body.FlushAsync(request.Aborted);
        while (await lines.NextAsync() is var arrived and not false)
        {
            if (arrived is true)
                await response.Body.WriteAsync(lines.Current, request.Aborted);
            else if (!arguments.Plain)
                await response.Body.WriteAsync("{}\n"u8.ToArray(), request.Aborted);
            await response.Body.FlushAsync(request.Aborted);
        }
    }
}
