using Actors.Contracts;
using Actors.Contracts.Nodes;
using Actors.State;
using Actors.Web.Access;
using Actors.Web.Logs;
using Actors.Web.Parts;

namespace Actors.Web.Nodes;

/// <param name="Next">The address of the next page, or null.</param>
/// <param name="WhereIs">How many nodes run the highlighted job, or null.</param>
public sealed record NodesModel(NodesQuery Query, IReadOnlyList<NodeRow> Rows, int Found, int Total, string? Next, string? WhereIs)
{
    public bool IsMap => Query.IsMap(Total);

    /// <summary>Missing and superfluous nodes, and the latest additions and removals.</summary>
    public IReadOnlyList<string> Machines { get; init; } = [];

    private const int PageSize = 100;

    public static NodesModel Of(RegionState state, PageAccess may, NodesQuery query)
    {
        var found = state.Nodes.ToArray().Where(n => Matches(n, query)).OrderBy(n => n.Name, NaturalOrder.Instance).ThenBy(n => n.Id).ToList();
        return new NodesModel(
            query,
            query.IsMapOnly(state.Nodes.Count) ? [] : [.. found.Skip(query.Page * PageSize).Take(PageSize).Select(n => NodeRow.Of(state, n))],
            found.Count,
            state.Nodes.Count,
            (query.Page + 1) * PageSize < found.Count ? Links.With("clients", query.Parameters, "page", $"{query.Page + 1}") : null,
            query.Job.Length == 0 ? null : WhereIsOf(state, may, query.Job));
    }

    private static string WhereIsOf(RegionState state, PageAccess may, string name)
    {
        var id = LogSource.JobOf(name);
        if (!may.Sees(id.Namespace) || state.FindJob(id) is null) return $"There is no job {id.Id}.";
        var live = state.AllocationsOfJob(id).Where(a => !a.Terminal).ToList();
        return $"{id.Id} has {Format.Count(live.Count, "allocation")} on {Format.Count(live.Select(a => a.NodeId).Distinct().Count(), "node")}.";
    }

    internal static bool Matches(Node node, NodesQuery query) =>
        (query.Status.Length == 0 || NodeRow.StateOf(node).Tone == (query.Status == "down" ? Tone.Bad : query.Status == "ready" ? Tone.Ok : Tone.Wait))
        && (query.Text.Length == 0
            || new[] { node.Name, node.Datacenter, node.NodePool, node.NodeClass }.Concat(node.Meta.Values).Any(t => t.Contains(query.Text, StringComparison.OrdinalIgnoreCase))
            || node.Id.ToString().StartsWith(query.Text, StringComparison.OrdinalIgnoreCase));
}

/// <summary>The filters and view options of the node list.</summary>
/// <param name="View"><c>table</c>, <c>map</c>, or "" to choose by the number of nodes.</param>
/// <param name="By">The grouping of the map: <c>pool</c>, <c>class</c>, or "" for datacenter and rack.</param>
/// <param name="Color">The resource that the map shows: <c>cpu</c>, or "" for memory.</param>
/// <param name="Job">The job that the map highlights, or "".</param>
public sealed record NodesQuery(string Text = "", string Status = "", string View = "", string By = "", string Color = "", string Job = "", int Page = 0)
{
    /// <summary>The map is the default view from this number of nodes.</summary>
    private const int MapFrom = 50;

    public static IReadOnlyList<(string Value, string Name)> Statuses { get; } = [("", "All"), ("ready", "Ready"), ("draining", "Draining"), ("down", "Down")];

    public static IReadOnlyList<(string Value, string Name)> Groupings { get; } = [("", "Place"), ("pool", "Pool"), ("class", "Class")];

    public IReadOnlyList<KeyValuePair<string, string>> Parameters => [new("q", Text), new("status", Status), new("view", View), new("by", By), new("color", Color), new("job", Job)];

    public bool IsMap(int nodes) => View == "map" || (View.Length == 0 && nodes >= MapFrom);

    /// <summary>A map of a few squares says too little, so their rows stand below it.</summary>
    public bool IsMapOnly(int nodes) => IsMap(nodes) && nodes >= MapFrom;
}
