using Actors.Contracts;
using Actors.Contracts.Nodes;
using Actors.Operations.Balance;
using Actors.State;
using Actors.Web.Access;
using Actors.Web.Logs;
using Actors.Web.Parts;

namespace Actors.Web.Nodes;

/// <summary>The data of the node map as parallel arrays, which keeps the response small for thousands of nodes.</summary>
/// <param name="Groups">Names of the groups that nodes stand in.</param>
/// <param name="Group">Each node's group, as an index of <paramref name="Groups"/>; nodes of a group follow each other.</param>
/// <param name="Id">The beginning of each node's ID, enough for its address.</param>
/// <param name="Cpu">Percent that is taken.</param>
/// <param name="Memory">Percent that is taken.</param>
/// <param name="State">How it is: 0 ready, 1 waits (draining, closed, joining), 2 down.</param>
/// <param name="Allocations">How many run there.</param>
/// <param name="OfJob">How many of the job that is looked for; null: none is.</param>
public sealed record NodeMap(IReadOnlyList<string> Groups, IReadOnlyList<int> Group, IReadOnlyList<string> Name, IReadOnlyList<string> Id, IReadOnlyList<int> Cpu, IReadOnlyList<int> Memory, IReadOnlyList<int> State, IReadOnlyList<int> Allocations, IReadOnlyList<int>? OfJob)
{
    private const int IdLength = 13;
    private const int NamedServices = 3;

    /// <summary>For each node, the services that run nowhere else, or "".</summary>
    public IReadOnlyList<string> Sole { get; init; } = [];

    public static NodeMap Of(RegionState state, PageAccess may, NodesQuery query)
    {
        var nodes = state.Nodes.ToArray().Where(n => NodesModel.Matches(n, query)).Select(n => (Node: n, Group: GroupOf(n, query.By))).OrderBy(n => n.Group, NaturalOrder.Instance).ThenBy(n => n.Node.Name, NaturalOrder.Instance).ToList();
        var groups = nodes.Select(n => n.Group).Distinct().ToList();
        var indexes = groups.Select((g, i) => KeyValuePair.Create(g, i)).ToDictionary();
        var all = NodeUse.OfAll(state);
        var use = nodes.ConvertAll(n => all.GetValueOrDefault(n.Node.Id));
        var there = query.Job.Length == 0 || !may.Sees(LogSource.JobOf(query.Job).Namespace) ? null : state.AllocationsOfJob(LogSource.JobOf(query.Job)).Where(a => !a.Terminal).CountBy(a => a.NodeId).ToDictionary();
        var sole = FindSoleServices(state, may);
        return new NodeMap(
            groups,
            nodes.ConvertAll(n => indexes[n.Group]),
            nodes.ConvertAll(n => n.Node.Name),
            nodes.ConvertAll(n => n.Node.Id.ToString()[..IdLength]),
            [.. nodes.Zip(use, (n, u) => Percent(u.Cpu, n.Node.Resources.CpuMhz - n.Node.Reserved.CpuMhz))],
            [.. nodes.Zip(use, (n, u) => Percent(u.Memory, n.Node.Resources.MemoryMb - n.Node.Reserved.MemoryMb))],
            nodes.ConvertAll(n => NodeRow.StateOf(n.Node).Tone switch { Tone.Ok => 0, Tone.Bad or Tone.Lost => 2, _ => 1 }),
            use.ConvertAll(u => u.Allocations),
            there is null ? null : nodes.ConvertAll(n => there.GetValueOrDefault(n.Node.Id)))
        {
            Sole = nodes.ConvertAll(n => Summarize([.. sole[n.Node.Id]])),
        };
    }

    /// <summary>The names of the services that depend on a single machine, by that machine.</summary>
    private static ILookup<NodeId, string> FindSoleServices(RegionState state, PageAccess may)
    {
        var found = from job in state.Jobs
                    where may.Sees(job.Id.Namespace)
                    from sole in CrowdedGroups.FindOnOneNode(state, job)
                    select (sole.Node.Id, Name: $"{job.Id.Id}/{sole.Group.Name}");
        return found.ToLookup(service => service.Id, service => service.Name);
    }

    private static string Summarize(List<string> services) =>
        string.Join(", ", services.Take(NamedServices)) + (services.Count > NamedServices ? $" and {services.Count - NamedServices} more" : "");

    private static string GroupOf(Node node, string by) => by switch
    {
        "pool" => node.NodePool,
        "class" => node.NodeClass.Length > 0 ? node.NodeClass : "no class",
        _ => node.Meta.GetValueOrDefault("rack") is { Length: > 0 } rack ? $"{node.Datacenter} · {rack}" : node.Datacenter,
    };

    private static int Percent(long used, long total) => total <= 0 ? 0 : (int)Math.Min(100, 100 * used / total);
}
