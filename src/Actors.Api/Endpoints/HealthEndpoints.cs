using System.Text.Json.Serialization;
using Actors.Api.Explaining;
using Actors.Api.Http;
using Actors.Contracts.Jobs;
using Actors.Operations.Health;
using Actors.State;

namespace Actors.Api.Endpoints;

/// <summary>Whether a group of a service or system job works.</summary>
/// <param name="Status"><c>healthy</c>, <c>starting</c>, <c>degraded</c> or <c>down</c>.</param>
/// <param name="Reason">Why it is degraded or down, or "".</param>
/// <param name="Text">All of it in one line.</param>
/// <param name="Allocations">The IDs of the healthy allocations; only with <c>?job=</c>.</param>
internal sealed record GroupHealthModel(
    [property: JsonPropertyName("JobID")] string JobId,
    string Namespace,
    string Group,
    string Status,
    int Wanted,
    int Healthy,
    string Reason,
    string Text,
    IReadOnlyList<string>? Allocations);

/// <summary><c>/v1/jobs/health</c>: whether services work. <c>?job=</c> selects one job, <c>?failing=true</c> what is degraded or down.</summary>
internal static class HealthEndpoints
{
    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Jobs";
        routes.Get("/v1/jobs/health", "Lists whether the groups of services work, and why not", ListAsync).Answers<List<GroupHealthModel>>();
    }

    private static async Task ListAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadAsync(WatchTarget.Jobs, WatchTarget.Allocations, WatchTarget.Deployments, WatchTarget.Nodes);
        var (id, onlyFailing, now) = (request.Parameter("job"), request.Flag("failing"), request.Time.GetUtcNow());
        var jobs = request.Query.AllNamespaces ? state.Jobs : state.JobsOfNamespace(request.Query.Namespace, id);
        var groups =
            from job in jobs
            where (id.Length == 0 || job.Id.Id == id) && request.Sees(job.Id.Namespace)
            from health in ServiceHealth.Of(state, job.Job, now)
            where health.IsFailing || !onlyFailing
            select ToModel(job.Job, health, withAllocations: id.Length > 0);
        await request.WriteExplanationAsync(state, groups.ToList(), index);
    }

    private static GroupHealthModel ToModel(Job job, GroupHealth health, bool withAllocations) => new(
        job.Id,
        job.Namespace,
        health.Group,
        health.StatusWord,
        health.Wanted,
        health.Healthy.Count,
        health.Reason,
        health.Text,
        withAllocations ? [.. health.Healthy.Select(allocation => allocation.Id.ToString())] : null);
}
