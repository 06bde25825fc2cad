using Actors.Api.Http;
using Actors.Api.Models;
using Actors.Contracts;
using Actors.State;
using Actors.State.Access;
using Actors.State.Csi;

namespace Actors.Api.Endpoints;

/// <summary><c>/v1/search</c>: what begins with a text.</summary>
internal static class SearchEndpoints
{
    /// <summary>Matches per context at most, as Nomad's default.</summary>
    private const int Limit = 20;

    private static readonly string[] Contexts =
        ["allocs", "deployment", "evals", "host_volumes", "jobs", "namespaces", "node_pools", "nodes", "plugins", "scaling_policy", "vars", "volumes"];

    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Search";
        routes.Put("/v1/search", "Searches by prefix", SearchAsync).Takes<SearchRequest>().Answers<SearchResponse>();
        routes.Put("/v1/search/fuzzy", "Searches by any part of a name", FuzzySearch.SearchAsync).Takes<FuzzySearchRequest>().Answers<FuzzySearchResponse>();
    }

    public static bool SeesNodes(ApiRequest request) => Requirement.Of(AccessKinds.Node, Capabilities.Read).IsMetBy(request.Caller.Rights);

    public static bool SeesNamespace(ApiRequest request, string name) => Requirement.InNamespace(name).IsMetBy(request.Caller.Rights);

    public static bool SeesPool(ApiRequest request, string name) => new Requirement(AccessKinds.NodePool, name, [Capabilities.Read]).IsMetBy(request.Caller.Rights);

    public static IEnumerable<string> PluginIds(ApiRequest request, RegionState state) =>
        Requirement.Of(AccessKinds.Plugin, Capabilities.List).IsMetBy(request.Caller.Rights) ? state.CsiPluginIds() : [];

    private static async Task SearchAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<SearchRequest>(request.Options.MaxBodyBytes, "a search");
        var prefix = body.Prefix ?? "";
        var context = body.Context ?? "";
        if (context is not ("" or "all") && !Contexts.Contains(context))
            throw ApiException.BadRequest($"context must be one of all, {string.Join(", ", Contexts)}; got \"{context}\"");

        var query = request.Query;
        var state = await request.ReadOnceAsync();
        var matches = new Dictionary<string, IReadOnlyList<string>>();
        var truncations = new Dictionary<string, bool>();
        foreach (var wanted in context is "" or "all" ? Contexts : [context])
        {
            List<string> found = [.. Find(wanted).Take(Limit + 1)];
            truncations[wanted] = found.Count > Limit;
            if (found.Count > 0 || context == wanted)
                matches[wanted] = found.Count > Limit ? found[..Limit] : found;
        }

        await request.WriteJsonAsync(
            new SearchResponse { Matches = matches, Truncations = truncations, Index = state.Index, KnownLeader = request.Region.Leader is not null },
            state.Index);

        IEnumerable<string> Find(string wanted) => wanted switch
        {
            "jobs" => (query.AllNamespaces ? state.Jobs.Where(j => j.Job.Id.StartsWith(prefix, StringComparison.Ordinal)) : state.JobsOfNamespace(query.Namespace, prefix)).Where(j => Visible(j.Id)).Select(j => j.Job.Id),
            "nodes" when !SeesNodes(request) => [],
            "nodes" => state.Nodes.WithPrefix(prefix).Select(n => n.Id.ToString()),
            "allocs" => state.Allocations.WithPrefix(prefix).Where(a => Visible(a.JobId)).Select(a => a.Id.ToString()),
            "evals" => state.Evaluations.WithPrefix(prefix).Where(e => Visible(e.JobId)).Select(e => e.Id.ToString()),
            "deployment" => state.Deployments.WithPrefix(prefix).Where(d => Visible(d.JobId)).Select(d => d.Id.ToString()),
            "namespaces" => state.Operator.AllNamespaces.Select(n => n.Name).Where(n => n.StartsWith(prefix, StringComparison.Ordinal) && SeesNamespace(request, n)),
            "node_pools" => state.Operator.AllNodePools.Select(p => p.Name).Where(n => n.StartsWith(prefix, StringComparison.Ordinal) && SeesPool(request, n)),
            "host_volumes" => state.Operator.HostVolumes.Where(v => v.Key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase) && Requirement.InNamespace(v.Value.Namespace, Capabilities.HostVolumeRead).IsMetBy(request.Caller.Rights)).Select(v => v.Key).Order(StringComparer.Ordinal),
            "plugins" => PluginIds(request, state).Where(id => id.StartsWith(prefix, StringComparison.Ordinal)),
            "volumes" => Csi.CsiEndpoints.Visible(request, state, prefix).Select(v => v.Id).Order(StringComparer.Ordinal),
            "scaling_policy" => ScalingEndpoints.Policies(state).Where(p => request.Sees(p.Job.Namespace)).Select(p => p.Policy.Id).Where(id => id.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)).Order(StringComparer.Ordinal),
            _ => [],
        };

        bool Visible(JobId job) => (query.AllNamespaces || job.Namespace == query.Namespace) && request.Sees(job.Namespace);
    }
}
