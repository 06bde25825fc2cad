using System.Text.Json.Serialization;
using Actors.Api.Endpoints;
using Actors.Api.Http;
using Actors.Contracts;
using Actors.Server.Usage;
using Actors.State;

namespace Actors.Api.Usage;

/// <param name="Values">By metric. One that was not measured is absent.</param>
internal sealed record JobUsageModel([property: JsonPropertyName("ID")] string Id, string Namespace, Dictionary<string, double> Values);

/// <param name="CpuMhz">What the node has, as <paramref name="MemoryMb"/>.</param>
internal sealed record NodeUsageModel([property: JsonPropertyName("ID")] string Id, string Name, int CpuMhz, int MemoryMb, Dictionary<string, double> Values);

/// <param name="Time">Null: nothing was measured yet.</param>
internal sealed record UsageModel(DateTimeOffset? Time, List<JobUsageModel> Jobs, List<NodeUsageModel> Nodes);

internal sealed record HistoryPointModel(DateTimeOffset Time, Dictionary<string, double> Values);

/// <summary>What jobs and nodes use now, and have used in the last <c>?range=</c>hour, day, week or month.</summary>
internal static class UsageEndpoints
{
    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Usage";
        routes.Get("/v1/usage", "Reads what jobs and nodes use now", NowAsync).Answers<UsageModel>();
        routes.Get("/v1/usage/region", "Reads the history of the region's usage", RegionAsync).Answers<List<HistoryPointModel>>();
        routes.Get("/v1/usage/job/{id}", "Reads the history of a job's usage", JobAsync).Answers<List<HistoryPointModel>>();
        routes.Get("/v1/usage/node/{id}", "Reads the history of a node's usage", NodeAsync).Answers<List<HistoryPointModel>>();
    }

    private static async Task NowAsync(ApiRequest request)
    {
        var (state, round) = (await request.ReadOnceAsync(), request.Region.Usage?.Latest);
        var jobs = (round?.Jobs ?? [])
            .Where(job => request.Query.AllNamespaces ? request.Sees(job.Key.Namespace) : job.Key.Namespace == request.Query.Namespace)
            .Select(job => new JobUsageModel(job.Key.Id, job.Key.Namespace, ByName(job.Value.Values)));
        await request.WriteJsonAsync(new UsageModel(round?.At, [.. jobs], SearchEndpoints.SeesNodes(request) ? NodesOf(state, round) : []));
    }

    private static List<NodeUsageModel> NodesOf(RegionState state, UsageRound? round) =>
    [
        .. from node in state.Nodes
           let values = round?.Nodes.GetValueOrDefault(node.Id) ?? new UsageValues()
           select new NodeUsageModel(node.Id.ToString(), node.Name, node.Resources.CpuMhz, node.Resources.MemoryMb, ByName(values)),
    ];

    private static Task RegionAsync(ApiRequest request) => WriteHistoryAsync(request, UsageSeries.Region);

    private static async Task JobAsync(ApiRequest request) =>
        await WriteHistoryAsync(request, UsageSeries.Of(JobEndpoints.Find(await request.ReadOnceAsync(), request.JobId).Id));

    private static async Task NodeAsync(ApiRequest request)
    {
        var node = (await request.ReadOnceAsync()).FindNode(request.IdAs<NodeId>()) ?? throw ApiException.NotFound("node not found");
        await WriteHistoryAsync(request, UsageSeries.Of(node.Id));
    }

    private static async Task WriteHistoryAsync(ApiRequest request, UsageSeries series)
    {
        var name = request.Parameter("range");
        var range = name.Length == 0 ? HistoryRange.Hour : HistoryRange.Find(name)
            ?? throw ApiException.BadRequest($"There is no range \"{name}\". Use {string.Join(", ", HistoryRange.All.Select(known => known.Name))}.");
        var points = request.Region.Usage is { } usage ? await usage.ReadHistoryAsync(series, range) : [];
        await request.WriteJsonAsync(points.Select(point => new HistoryPointModel(point.At, ByName(point.Values))).ToList());
    }

    private static Dictionary<string, double> ByName(UsageValues values) => UsageValues.Metrics
        .Where(metric => values[metric] is not null)
        .ToDictionary(metric => metric.ToString(), metric => Math.Round(values[metric]!.Value, 2));
}
