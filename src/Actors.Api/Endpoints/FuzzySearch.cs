using Actors.Api.Http;
using Actors.Api.Models;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.State;

namespace Actors.Api.Endpoints;

/// <summary><c>/v1/search/fuzzy</c>: finds what contains a text in its name, whatever its case.</summary>
internal static class FuzzySearch
{
    private const int ShortestText = 2;

    /// <summary>Whoever looks for jobs finds these, too.</summary>
    private static readonly string[] PartsOfJobs = ["groups", "services", "tasks", "images", "commands", "classes"];

    /// <summary>Matches per context at most, as Nomad's default.</summary>
    private const int Limit = 100;

    public static async Task SearchAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<FuzzySearchRequest>(request.Options.MaxBodyBytes, "a search");
        var text = body.Text ?? "";
        if (text.Length < ShortestText)
            throw ApiException.BadRequest($"fuzzy search query must be at least {ShortestText} characters, got {text.Length}");

        var state = await request.ReadOnceAsync();
        var context = body.Context is { Length: > 0 } named ? named : "all";
        var found = Names(state, request)
            .Concat(context is "all" or "allocs" ? Allocations(state, request, text) : [])
            .Select(n => (n.Context, n.Name, n.Scope, At: n.Name.IndexOf(text, StringComparison.OrdinalIgnoreCase)))
            .Where(n => n.At >= 0)
            .Concat(Ids(state, request, text).Select(n => (n.Context, n.Name, n.Scope, At: 0)))
            .Where(n => context == "all" || n.Context == context || (context == "jobs" && PartsOfJobs.Contains(n.Context)))
            .GroupBy(n => n.Context)
            .ToDictionary(g => g.Key, g => g.OrderBy(n => n.At).ThenBy(n => n.Name.Length).ThenBy(n => n.Name, StringComparer.Ordinal).Take(Limit + 1).ToList());
        await request.WriteJsonAsync(
            new FuzzySearchResponse
            {
                Matches = found.ToDictionary(f => f.Key, f => (IReadOnlyList<FuzzyMatchModel>)[.. f.Value.Take(Limit).Select(n => new FuzzyMatchModel(n.Name, n.Scope))]),
                Truncations = found.ToDictionary(f => f.Key, f => f.Value.Count > Limit),
                Index = state.Index,
                KnownLeader = request.Region.Leader is not null,
            },
            state.Index);
    }

    /// <summary>Everything that has a name, with the objects it belongs to.</summary>
    private static IEnumerable<(string Context, string Name, IReadOnlyList<string>? Scope)> Names(RegionState state, ApiRequest request)
    {
        foreach (var node in SearchEndpoints.SeesNodes(request) ? state.Nodes.AsEnumerable() : [])
            yield return ("nodes", node.Name, [node.Id.ToString()]);
        foreach (var pool in state.Operator.AllNodePools.Where(p => SearchEndpoints.SeesPool(request, p.Name)))
            yield return ("node_pools", pool.Name, [pool.Name]);
        foreach (var plugin in SearchEndpoints.PluginIds(request, state))
            yield return ("plugins", plugin, null);
        foreach (var home in state.Operator.AllNamespaces.Where(n => SearchEndpoints.SeesNamespace(request, n.Name)))
            yield return ("namespaces", home.Name, null);
        foreach (var job in state.Jobs.Select(j => j.Job).Where(j => Visible(request, j.Namespace)))
        {
            foreach (var part in Parts(job))
                yield return part;
        }
    }

    /// <summary>There may be a million allocations: the first that match are enough.</summary>
    private static IEnumerable<(string Context, string Name, IReadOnlyList<string>? Scope)> Allocations(RegionState state, ApiRequest request, string text) => state.Allocations
        .Where(a => Visible(request, a.JobId.Namespace))
        .Select(a => (Allocation: a, a.Name))
        .Where(a => a.Name.Contains(text, StringComparison.OrdinalIgnoreCase))
        .Take(Limit + 1)
        .Select(a => ("allocs", a.Name, (IReadOnlyList<string>?)[a.Allocation.JobId.Namespace, a.Allocation.Id.ToString()]));

    private static IEnumerable<(string Context, string Name, IReadOnlyList<string>? Scope)> Parts(Job job)
    {
        yield return ("jobs", job.Name, [job.Namespace, job.Id]);
        foreach (var group in job.TaskGroups)
        {
            yield return ("groups", group.Name, [job.Namespace, job.Id]);
            foreach (var service in group.Services)
                yield return ("services", service.Name, [job.Namespace, job.Id, group.Name]);
            foreach (var task in group.Tasks)
            {
                yield return ("tasks", task.Name, [job.Namespace, job.Id, group.Name]);
                foreach (var service in task.Services)
                    yield return ("services", service.Name, [job.Namespace, job.Id, group.Name, task.Name]);
                if (Program(task) is { } program)
                    yield return (program.Context, program.Name, [job.Namespace, job.Id, group.Name, task.Name]);
            }
        }
    }

    private static (string Context, string Name)? Program(JobTask task)
    {
        var (context, key) = task.Driver switch
        {
            "docker" or "podman" => ("images", "image"),
            "exec" or "raw_exec" => ("commands", "command"),
            "java" => ("classes", "class"),
            _ => ("", ""),
        };
        return task.Config.TryGetValue(key, out var value) && value.Kind == ConfigValueKind.String ? (context, value.AsString()!) : null;
    }

    /// <summary>What has an ID only is found by its beginning.</summary>
    private static IEnumerable<(string Context, string Name, IReadOnlyList<string>? Scope)> Ids(RegionState state, ApiRequest request, string text) =>
        state.Evaluations.WithPrefix(text).Where(e => Visible(request, e.JobId.Namespace)).Select(e => ("evals", e.Id.ToString(), (IReadOnlyList<string>?)null))
            .Concat(state.Deployments.WithPrefix(text).Where(d => Visible(request, d.JobId.Namespace)).Select(d => ("deployment", d.Id.ToString(), (IReadOnlyList<string>?)null)));

    private static bool Visible(ApiRequest request, string ofNamespace) => (request.Query.AllNamespaces || request.Query.Namespace == ofNamespace) && request.Sees(ofNamespace);
}
