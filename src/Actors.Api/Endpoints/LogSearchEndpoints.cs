using System.Globalization;
using System.Text.Json;
using Actors.Api.Http;
using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Server;
using Actors.State;

namespace Actors.Api.Endpoints;

/// <summary><c>/v1/jobs/logs?job=</c>: lets the nodes search their logs of a job, and merges the lines by time.</summary>
internal static class LogSearchEndpoints
{
    private const int DefaultLines = 1000;
    private const int NodesAtOnce = 16;

    /// <summary>Up to this size of a region all nodes are asked, because they keep logs of allocations that the servers have forgotten.</summary>
    private const int SmallRegion = 200;

    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Jobs";
        routes.Get("/v1/jobs/logs", "Searches the logs of all instances of a job", SearchAsync);
    }

    private static async Task SearchAsync(ApiRequest request)
    {
        var found = await FindAsync(request, ReadSearch(request));
        await request.WriteBytesAsync(JsonSerializer.SerializeToUtf8Bytes(found, StreamJson.Default.FoundLines), "application/json");
    }

    /// <summary>Runs a search whose logs the caller may read.</summary>
    /// <param name="onlyNodes">The nodes to ask; null for all that may have lines.</param>
    public static async Task<FoundLines> FindAsync(ApiRequest request, LogSearch search, IEnumerable<NodeId>? onlyNodes = null)
    {
        var state = request.Region.State;
        var known = (onlyNodes ?? state.Allocations.Where(allocation => search.Includes(allocation.JobId)).Select(allocation => allocation.NodeId)).ToHashSet();

        // Every node has an ingress.
        var isAccess = search.Type == LogSearch.Access;
        var asksAll = onlyNodes is null && (state.Nodes.Count <= SmallRegion || isAccess);
        var nodes = asksAll ? known.Union(state.Nodes.Select(node => node.Id)) : known;
        var seesNodes = SearchEndpoints.SeesNodes(request);
        var (lines, missing) = (new LatestLines(search.Limit), new List<string>());
        foreach (var some in nodes.Chunk(NodesAtOnce))
        {
            foreach (var found in await Task.WhenAll(some.Select(node => AskAsync(request, search, node, known.Contains(node) || (isAccess && seesNodes)))))
            {
                lines.Add(found);
                missing.AddRange(found.Missing);
            }
        }

        return lines.ToResult(missing);
    }

    private static async Task<FoundLines> AskAsync(ApiRequest request, LogSearch search, NodeId id, bool ranJob)
    {
        if (request.Region.State.FindNode(id) is not { } node)
            return Missing($"Node {id} was removed from the region. Its logs are gone.");
        if (node.Status == NodeStatus.Down)
            return Missing($"Node {node.Name} is down. Its logs are gone, unless it returns.");
        try
        {
            var arguments = JsonSerializer.SerializeToUtf8Bytes(search, StreamJson.Default.LogSearch);
            await using var call = await request.Region.CallClientAsync(id, StreamMethods.SearchLogs, arguments, request.Aborted);
            return JsonSerializer.Deserialize((await ClientReply.ReadWholeAsync(request, call)).Span, StreamJson.Default.FoundLines)!;
        }
        catch (Exception e) when (e is ClientCallException or JsonException)
        {
            return Missing($"Node {node.Name} cannot search its logs, and may need an upgrade: {e.Message}");
        }
        catch (Exception e) when (e is ClientUnreachableException or OperationCanceledException && !request.Aborted.IsCancellationRequested)
        {
            return Missing($"Node {node.Name} did not answer in time. Its logs are missing here.");
        }

        // The caller may lack the right to know other nodes.
        FoundLines Missing(string reason) => new([], 0, ranJob ? [reason] : []);
    }

    private static LogSearch ReadSearch(ApiRequest request)
    {
        var limit = DefaultLines;
        if (Text("limit") is { } text && !(int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out limit) && limit <= LogSearch.MaxLines))
            throw ApiException.BadRequest($"limit must be 0 to {LogSearch.MaxLines}, found \"{text}\"");
        if (Text("type") is not (null or "stdout" or "stderr" or LogSearch.Access))
            throw ApiException.BadRequest($"type must be stdout, stderr or access, found \"{Text("type")}\"");
        return new LogSearch(request.SingleNamespace, Text("job") ?? throw ApiException.BadRequest("must provide job"), limit)
        {
            Task = Text("task"),
            Type = Text("type"),
            Text = Text("search"),
            Since = Time("since"),
            Until = Time("until"),
        };

        string? Text(string name) => request.Parameter(name) is { Length: > 0 } value ? value : null;

        DateTimeOffset? Time(string name)
        {
            if (Text(name) is not { } value) return null;
            var reading = TimeReader.Read(value, request.Time.GetUtcNow(), TimeZoneInfo.Utc);
            return reading.Time ?? throw ApiException.BadRequest($"{name}: {reading.Problem}");
        }
    }
}
