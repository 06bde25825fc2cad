using System.Text.Json.Serialization;
using Actors.Api.Http;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Operations.Balance;
using Actors.Server.Balance;
using Actors.State;
using Actors.State.Access;

namespace Actors.Api.Endpoints;

/// <param name="Name">Such as <c>shop/web[1]</c>.</param>
/// <param name="To">The target node, or "" for an instance that is kept.</param>
/// <param name="Status"><c>planned</c>, <c>kept</c>, <c>running</c>, <c>complete</c> or <c>failed</c>.</param>
/// <param name="Reason">Why it moves, why it is kept, or why the move has failed.</param>
internal sealed record MoveModel(
    [property: JsonPropertyName("AllocID")] string AllocId, string Namespace, string Name, string From, string To, string Status, string Reason);

/// <param name="Planned">The moves that have not begun.</param>
/// <param name="Kept">The instances that have a reason to move, and must stay.</param>
/// <param name="Moves">The moves that run, and those that have ended and are still known.</param>
internal sealed record RebalanceModel(IReadOnlyList<MoveModel> Planned, IReadOnlyList<MoveModel> Kept, IReadOnlyList<MoveModel> Moves);

/// <summary>
/// <c>/v1/nodes/rebalance</c>. <c>?job=</c> and <c>?node_pool=</c> narrow the plan, and <c>?automatic=true</c> limits it to the moves
/// that the region would make by itself. With <c>?max_pause=30s</c>, a node is avoided only if it has failed within that time.
/// Only jobs that the caller may read are covered.
/// </summary>
internal sealed class RebalanceEndpoints(BalanceFacts facts)
{
    public void Map(ApiRoutes routes)
    {
        routes.Group = "Nodes";
        routes.Get("/v1/nodes/rebalance", "Plans the moves that spread services over the nodes", PlanAsync).Answers<RebalanceModel>();
        routes.Put("/v1/nodes/rebalance", "Starts the next of these moves. Repeat it until none is planned or running", StartAsync).Answers<RebalanceModel>();
    }

    private static MoveModel ToModel(Allocation instance, string target, string status, string reason) => new(
        instance.Id.ToString(), instance.JobId.Namespace, $"{instance.JobId.Id}/{instance.TaskGroup}[{instance.NameIndex}]", instance.NodeName, target, status, reason);

    private static MoveModel ToModel(PlannedMove move, string status) => ToModel(move.Instance, move.Target.Name, status, move.Reason);

    private static MoveModel ToModel(MoveProgress progress) =>
        ToModel(progress.Instance, progress.Move.TargetName, progress.Status.ToString().ToLowerInvariant(), progress.Failure ?? progress.Move.Reason);

    private static Task WriteAsync(ApiRequest request, RegionState state, BalanceScope scope, BalancePlan plan, IReadOnlyList<PlannedMove> started)
    {
        var restarted = started.Select(move => move.Instance.Id).ToHashSet();
        var known = MoveProgress.List(state, state.Allocations, request.Time.GetUtcNow())
            .Where(progress => scope.Covers(progress.Instance.JobId) && !restarted.Contains(progress.Instance.Id));
        var model = new RebalanceModel(
            [.. plan.Moves.Except(started).Select(move => ToModel(move, "planned"))],
            [.. plan.Kept.Select(kept => ToModel(kept.Instance, "", "kept", kept.Obstacle))],
            [.. known.Select(ToModel), .. started.Select(move => ToModel(move, "running"))]);
        return request.WriteJsonAsync(model, state.Index);
    }

    private static TimeSpan? ReadMaxPause(ApiRequest request)
    {
        if (request.Parameter("max_pause") is not { Length: > 0 } text) return null;
        return GoDuration.TryParse(text, out var pause) ? pause : throw ApiException.BadRequest($"max_pause is \"{text}\". Write a duration, such as 30s.");
    }

    private async Task PlanAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        var scope = ScopeOf(request, state);
        await WriteAsync(request, state, scope, BalanceRules.Plan(state, scope, request.Time.GetUtcNow()), started: []);
    }

    private async Task StartAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        var scope = ScopeOf(request, state);
        var now = request.Time.GetUtcNow();
        var plan = BalanceRules.Plan(state, scope, now);
        var startable = MoveProgress.FindStartable(state, plan, now);

        // Whoever may drain a node may move its instances.
        foreach (var move in startable) await request.SendAuthorizedAsync(MoveProgress.Start(request.NewCommand(), move, now));
        await WriteAsync(request, state, scope, plan, startable);
    }

    private BalanceScope ScopeOf(ApiRequest request, RegionState state)
    {
        var pool = request.Parameter("node_pool");
        if (pool.Length > 0 && !state.Nodes.Any(node => node.NodePool == pool))
            throw ApiException.NotFound($"No node is in node pool \"{pool}\". See: pbm node pool list");

        var only = request.Parameter("job") is { Length: > 0 } name ? new Contracts.JobId(request.SingleNamespace, name) : (Contracts.JobId?)null;
        if (only is { } id)
        {
            request.Demand(Requirement.InNamespace(id.Namespace, Capabilities.ReadJob));
            _ = JobEndpoints.Find(state, id);
        }

        return facts.ScopeOf(state) with
        {
            IsRequested = !request.Flag("automatic"),
            TrustsNewNodes = true,
            MaxPause = ReadMaxPause(request),
            NodePool = pool.Length > 0 ? pool : null,
            Covers = job => only is null ? Requirement.InNamespace(job.Namespace, Capabilities.ReadJob).IsMetBy(request.Caller.Rights) : job == only,
        };
    }
}
