using System.Text.Json;
using Actors.Api.Http;
using Actors.Api.Models;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Link;
using Actors.JobSpec.Syntax;

namespace Actors.Api.Endpoints;

/// <summary><c>/v1/client/…</c>: what only a client can answer, asked over its link.</summary>
internal static class ClientEndpoints
{
    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Client";
        routes.Get("/v1/client/stats", "Returns the resource usage of a node", StatsAsync);
        routes.Map("/v1/client/gc", ["GET", "PUT", "POST"], "Removes a node's ended allocations", CollectAllAsync);
        routes.Get("/v1/client/allocation/{id}/stats", "Returns the resource usage of an allocation", r => CallAsync(r, StreamMethods.AllocationStats, a => new AllocationArguments { AllocationId = a.Id, Task = r.Parameter("task") }));
        routes.Get("/v1/client/allocation/{id}/checks", "Returns the latest results of an allocation's health checks", ChecksAsync);
        routes.Get("/v1/allocation/{id}/checks", "Returns the latest results of an allocation's health checks", ChecksAsync);
        routes.Get("/v1/client/metadata", "Reads a node's metadata", MetadataAsync).Answers<NodeMetaModel>();
        routes.Map("/v1/client/metadata", ["POST"], "Changes a node's metadata", ChangeMetadataAsync).Takes<NodeMetaRequest>().Answers<NodeMetaModel>();
        routes.Map("/v1/client/allocation/{id}/gc", ["GET", "PUT", "POST"], "Removes an ended allocation from its node", r => CallAsync(r, StreamMethods.CollectAllocation, a => new AllocationArguments { AllocationId = a.Id }));
        routes.Get("/v1/client/allocation/{id}/kept-logs", "Finds the node that keeps the logs of a deleted allocation", KeptLogs.DescribeAsync);
        routes.Get("/v1/client/allocation/{id}/snapshot", "Returns the ephemeral disk of an ended allocation as a tar archive", SnapshotAsync);
        routes.Put("/v1/client/allocation/{id}/restart", "Restarts an allocation's tasks", RestartAsync).Takes<AllocRestartRequest>();
        routes.Put("/v1/client/allocation/{id}/signal", "Sends a signal to an allocation's tasks", SignalAsync).Takes<AllocSignalRequest>();
    }

    /// <summary>The arguments as the link carries them.</summary>
    public static byte[] Write(AllocationArguments arguments) => JsonSerializer.SerializeToUtf8Bytes(arguments, StreamJson.Default.AllocationArguments);

    private static Task ChecksAsync(ApiRequest request) => CallAsync(request, StreamMethods.Checks, a => new AllocationArguments { AllocationId = a.Id });

    private static Task MetadataAsync(ApiRequest request) => MetadataAsync(request, NodeOf(request), new NodeMetadataArguments());

    private static async Task ChangeMetadataAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<NodeMetaRequest>(request.Options.MaxBodyBytes, "a metadata request");
        if (body.Meta is not { Count: > 0 } changes)
            throw ApiException.BadRequest("missing required Meta object");
        // Constraints and templates name them as ${meta.key}.
        if (changes.Keys.FirstOrDefault(key => !key.Split('.').All(Identifiers.IsIdentifier)) is { } invalid)
            throw ApiException.BadRequest($"\"{invalid}\" is invalid; metadata keys must be valid dotted hcl identifiers");
        await MetadataAsync(request, NodeOf(request, body.NodeId), new NodeMetadataArguments { Changes = changes });
    }

    private static async Task MetadataAsync(ApiRequest request, NodeId node, NodeMetadataArguments arguments)
    {
        await using var call = await request.Region.CallClientAsync(node, StreamMethods.NodeMetadata, JsonSerializer.SerializeToUtf8Bytes(arguments, StreamJson.Default.NodeMetadataArguments), request.Aborted);
        await ClientReply.WriteWholeAsync(request, call, "application/json");
    }

    private static async Task StatsAsync(ApiRequest request)
    {
        await using var call = await request.Region.CallClientAsync(NodeOf(request), StreamMethods.HostStats, "{}"u8.ToArray(), request.Aborted);
        await ClientReply.WriteWholeAsync(request, call, "application/json");
    }

    private static async Task CollectAllAsync(ApiRequest request)
    {
        await using var call = await request.Region.CallClientAsync(NodeOf(request), StreamMethods.CollectAll, "{}"u8.ToArray(), request.Aborted);
        await ClientReply.WriteWholeAsync(request, call, "application/json");
    }

    private static async Task SnapshotAsync(ApiRequest request)
    {
        var allocation = AllocationEndpoints.FindForClient(request);
        await using var call = await request.Region.CallClientAsync(allocation.NodeId, StreamMethods.Snapshot, Write(new AllocationArguments { AllocationId = allocation.Id }), request.Aborted);
        await ClientReply.StreamAsync(request, call, plain: true);
    }

    private static async Task RestartAsync(ApiRequest request)
    {
        var body = request.Http.Request.ContentLength is 0
            ? new AllocRestartRequest()
            : await request.ReadJsonAsync<AllocRestartRequest>(request.Options.MaxBodyBytes, "a restart request");
        await AllocationEndpoints.AnnounceRestartAsync(request, AllocationEndpoints.FindForClient(request).JobId);
        await CallAsync(request, StreamMethods.Restart, a => new AllocationArguments { AllocationId = a.Id, Task = body.TaskName ?? "", AllTasks = body.AllTasks });
    }

    private static async Task SignalAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<AllocSignalRequest>(request.Options.MaxBodyBytes, "a signal request");
        await CallAsync(request, StreamMethods.Signal, a => new AllocationArguments { AllocationId = a.Id, Task = body.Task ?? "", Signal = body.Signal ?? "" });
    }

    private static async Task CallAsync(ApiRequest request, string method, Func<Allocation, AllocationArguments> arguments)
    {
        var allocation = AllocationEndpoints.FindForClient(request);
        await using var call = await request.Region.CallClientAsync(allocation.NodeId, method, Write(arguments(allocation)), request.Aborted);
        await ClientReply.WriteWholeAsync(request, call, "application/json");
    }

    /// <summary>The node that a request names, or the agent's own.</summary>
    /// <param name="inBody">The node that the request's body names.</param>
    public static NodeId NodeOf(ApiRequest request, string? inBody = null)
    {
        var named = string.IsNullOrEmpty(inBody) ? request.Parameter("node_id") : inBody;
        if (named.Length == 0)
        {
            return request.Options.LocalNode?.Invoke() is { } local
                ? new NodeId(local)
                : throw ApiException.BadRequest("this agent is not a client. Choose a node with node_id");
        }

        return NodeId.TryParse(named, out var node) && request.Region.State.FindNode(node) is not null
            ? node
            : throw ApiException.NotFound($"Unknown node {named}");
    }
}
