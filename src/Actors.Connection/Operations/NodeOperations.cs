using System.Text.Json;
using Actors.Connection.Answers;
using Actors.Contracts.Jobs;

namespace Actors.Connection.Operations;

/// <param name="Deadline">When the remaining allocations are stopped. Zero: at once. Null: never.</param>
public sealed record DrainRequest(TimeSpan? Deadline, bool IgnoresSystemJobs, string? Message);

/// <summary>Narrows rebalancing. Null stands for all.</summary>
public sealed record RebalanceScope
{
    public string? Job { get; init; }

    public string? Namespace { get; init; }

    public string? NodePool { get; init; }

    /// <summary>Only the moves that the region would make by itself.</summary>
    public bool IsAutomatic { get; init; }

    /// <summary>The longest time for which a node is avoided after a failure, or null for no limit.</summary>
    public TimeSpan? MaxPause { get; init; }
}

public sealed class NodeOperations(RegionClient client) : ApiArea(client)
{
    public Task<ApiList<ApiNode>> ListAsync(CancellationToken cancellation, ListOptions? options = null, bool withSystem = false) =>
        Get("/v1/nodes").With("os", withSystem).With(options).ListAsync<ApiNode>(cancellation);

    public Task<ApiList<ApiNode>> ListInPoolAsync(string pool, CancellationToken cancellation) =>
        Get($"/v1/node/pool/{pool}/nodes").ListAsync<ApiNode>(cancellation);

    public Task<ApiNode> GetAsync(string id, CancellationToken cancellation) => Get($"/v1/node/{id}").ReadAsync<ApiNode>(cancellation);

    public Task<ApiNode?> FindAsync(string id, CancellationToken cancellation) => Get($"/v1/node/{id}").FindAsync<ApiNode>(cancellation);

    public Task<ApiList<ApiAllocation>> ListAllocationsAsync(string id, CancellationToken cancellation, BlockingQuery? after = null) =>
        Get($"/v1/node/{id}/allocations").After(after).ListAsync<ApiAllocation>(cancellation);

    /// <summary>What the machine uses now, as its agent says.</summary>
    public Task<ApiHostUsage> GetUsageAsync(string id, CancellationToken cancellation) =>
        Get("/v1/client/stats").With("node_id", id).ReadAsync<ApiHostUsage>(cancellation);

    public Task<ApiRegionUsage> GetRegionUsageAsync(CancellationToken cancellation) => Get("/v1/usage").ReadAsync<ApiRegionUsage>(cancellation);

    public Task<ApiExplanation> ExplainLossAsync(string id, CancellationToken cancellation) =>
        Get($"/v1/node/{id}/if-lost").ReadAsync<ApiExplanation>(cancellation);

    public Task<ApiDiagnosis> DiagnoseAsync(CancellationToken cancellation) => Get("/v1/nodes/doctor").ReadAsync<ApiDiagnosis>(cancellation);

    public Task<ApiMesh> GetMeshAsync(CancellationToken cancellation) => Get("/v1/nodes/mesh").ReadAsync<ApiMesh>(cancellation);

    public Task<ApiNodeAdvice> GetAdviceAsync(CancellationToken cancellation) => Get("/v1/nodes/advice").ReadAsync<ApiNodeAdvice>(cancellation);

    public Task<ApiRebalancing> PlanRebalanceAsync(RebalanceScope scope, CancellationToken cancellation) =>
        WithScope(Get("/v1/nodes/rebalance"), scope).ReadAsync<ApiRebalancing>(cancellation);

    /// <summary>Starts the moves that may begin now. Repeat it until none is planned or running.</summary>
    public Task<ApiRebalancing> RebalanceAsync(RebalanceScope scope, CancellationToken cancellation) =>
        WithScope(Put("/v1/nodes/rebalance"), scope).NoMembers().ReadAsync<ApiRebalancing>(cancellation);

    /// <summary>Lets the region add and remove the machines of a pool again.</summary>
    public Task ResumePoolAsync(string pool, CancellationToken cancellation) => Put($"/v1/node/pool/{pool}/resume").NoMembers().SendAsync(cancellation);

    public Task SetEligibilityAsync(string id, bool isEligible, CancellationToken cancellation) =>
        Put($"/v1/node/{id}/eligibility")
            .Members(json => json.Add("NodeID", id).Add("Eligibility", isEligible ? "eligible" : "ineligible"))
            .SendAsync(cancellation);

    public Task DrainAsync(string id, DrainRequest request, CancellationToken cancellation)
    {
        // In the API, a deadline below zero stops all at once, and zero waits for ever.
        var nanoseconds = request.Deadline == TimeSpan.Zero ? -1 : (request.Deadline?.Ticks ?? 0) * 100;
        return ChangeDrainAsync(id, request.Message, cancellation, json =>
            json.AddObject("DrainSpec", spec => spec.Add("Deadline", nanoseconds).Add("IgnoreSystemJobs", request.IgnoresSystemJobs)));
    }

    public Task CancelDrainAsync(string id, bool marksEligible, string? message, CancellationToken cancellation) =>
        ChangeDrainAsync(id, message, cancellation, json =>
        {
            json.WriteNull("DrainSpec");
            json.Add("MarkEligible", marksEligible);
        });

    public Task PurgeAsync(string id, CancellationToken cancellation) => Put($"/v1/node/{id}/purge").NoMembers().SendAsync(cancellation);

    /// <param name="id">Null: the node of the agent.</param>
    public Task<ApiNodeMeta> GetMetaAsync(string? id, CancellationToken cancellation) =>
        Get("/v1/client/metadata").With("node_id", id).ReadAsync<ApiNodeMeta>(cancellation);

    /// <param name="id">Null: the node of the agent.</param>
    /// <param name="changes">A value of null removes its key.</param>
    public Task ChangeMetaAsync(string? id, IEnumerable<(string Key, string? Value)> changes, CancellationToken cancellation) =>
        Post("/v1/client/metadata").Members(json =>
        {
            json.WriteString("NodeID", id);
            json.WriteStartObject("Meta");
            foreach (var (key, value) in changes)
                json.WriteString(key, value);
            json.WriteEndObject();
        }).SendAsync(cancellation);

    private static ApiRequest WithScope(ApiRequest request, RebalanceScope scope) =>
        request.In(scope.Namespace).With("job", scope.Job).With("node_pool", scope.NodePool).With("automatic", scope.IsAutomatic)
            .With("max_pause", scope.MaxPause is { } pause ? GoDuration.Format(pause) : null);

    private Task<Answer> ChangeDrainAsync(string id, string? message, CancellationToken cancellation, Action<Utf8JsonWriter> change) =>
        Put($"/v1/node/{id}/drain").Members(json =>
        {
            change(json.Add("NodeID", id));
            if (message is not null)
                json.AddObject("Meta", meta => meta.Add("message", message));
        }).SendAsync(cancellation);
}
