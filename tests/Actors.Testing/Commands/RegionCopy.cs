using System.Text.Json.Nodes;

namespace Actors.Testing.Commands;

/// <summary>Everything that a server shows of a region, to compare it with another server or with a later time.</summary>
internal static class RegionCopy
{
    private const string Jobs = "/v1/jobs?namespace=*&meta=true";

    private static readonly string[] Lists =
    [
        Jobs, "/v1/allocations?namespace=*&resources=true", "/v1/evaluations?namespace=*", "/v1/deployments?namespace=*", "/v1/namespaces", "/v1/node/pools",
        "/v1/vars?namespace=*", "/v1/volumes?type=host&namespace=*", "/v1/scaling/policies?namespace=*", "/v1/services?namespace=*", "/v1/operator/scheduler/configuration",
    ];

    public static async Task<IReadOnlyDictionary<string, JsonNode>> ReadAsync(AgentApi api)
    {
        var copy = new Dictionary<string, JsonNode>();
        foreach (var path in Lists)
        {
            if (await api.GetAsync(path) is not JsonArray list)
            {
                copy[path] = await api.GetAsync(path);
                continue;
            }

            foreach (var item in list.Where(item => IsAtRest(item!)))
                copy[$"{path} {(string?)item!["ID"] ?? (string?)item["Path"] ?? (string?)item["Name"] ?? item.ToJsonString()}"] = item;
        }

        return copy;
    }

    /// <summary>What each node has to give, by its ID.</summary>
    public static async Task<IReadOnlyDictionary<string, JsonNode?>> ReadResourcesAsync(AgentApi api) =>
        (await api.GetAsync("/v1/nodes?resources=true")).AsArray().ToDictionary(node => (string)node!["ID"]!, node => node!["NodeResources"]);

    /// <summary>A later copy without the new evaluations that some nodes caused, and with the indexes that their jobs had before.</summary>
    public static IReadOnlyDictionary<string, JsonNode> WithoutEvaluations(IReadOnlyDictionary<string, JsonNode> later, IReadOnlyDictionary<string, JsonNode> before, IReadOnlySet<string> nodes)
    {
        var copy = later.ToDictionary();
        foreach (var (name, evaluation) in later.Where(entry => !before.ContainsKey(entry.Key) && (string?)entry.Value["TriggeredBy"] == "node-update" && nodes.Contains((string)entry.Value["NodeID"]!)))
        {
            copy.Remove(name);
            var job = $"{Jobs} {evaluation["JobID"]}";
            if (copy.TryGetValue(job, out var now) && before.TryGetValue(job, out var then))
                (copy[job] = now.DeepClone())["ModifyIndex"] = then["ModifyIndex"]!.DeepClone();
        }

        return copy;
    }

    // Jobs that fail are tried again and again, and those that find no node when a server starts.
    private static bool IsAtRest(JsonNode item) =>
        ((string?)item["JobID"] ?? (string?)item["ID"] ?? "") is var job && !job.StartsWith("fails-", StringComparison.Ordinal) && !job.StartsWith("typo-", StringComparison.Ordinal);

    /// <summary>What is different, in words.</summary>
    public static IEnumerable<string> Compare(IReadOnlyDictionary<string, JsonNode> one, IReadOnlyDictionary<string, JsonNode> other)
    {
        foreach (var name in one.Keys.Union(other.Keys).Order(StringComparer.Ordinal))
        {
            var (first, second) = (one.GetValueOrDefault(name), other.GetValueOrDefault(name));
            if (!JsonNode.DeepEquals(first, second)) yield return $"{name}: {first?.ToJsonString() ?? "missing"} and {second?.ToJsonString() ?? "missing"}";
        }
    }
}
