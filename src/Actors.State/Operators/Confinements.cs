using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Operators;

namespace Actors.State.Operators;

/// <summary>Decides which namespaces can be confined, and which jobs they can run.</summary>
public static class Confinements
{
    public static bool IsConfined(this RegionState state, string jobNamespace) => state.Operator.FindNamespace(jobNamespace)?.IsConfined == true;

    public static bool HasAny(RegionState state) => state.Operator.AllNamespaces.Any(found => found.IsConfined);

    /// <summary>Why a namespace cannot become confined, or null. Its tasks would fail at their next start.</summary>
    public static string? WhyNot(RegionState state, Namespace wanted)
    {
        if (!wanted.IsConfined || state.IsConfined(wanted.Name)) return null;
        var jobs = state.JobsOfNamespace(wanted.Name).Select(found => found.Job).Where(job => job.Stop != true && job.Status != JobStatuses.Dead);
        var ofJobs = jobs.SelectMany(job => ConfinedJobs.FindProblems(job).Take(1).Select(problem => $"in job \"{job.Id}\", {problem}"));
        var ofNodes = LiveIn(state, wanted.Name).Select(allocation => state.FindNode(allocation.NodeId)).OfType<Node>()
            .Where(node => !NodeKeys.Confines.Read(node.Attributes))
            .Select(node => $"node {node.Name} runs some of its tasks, and needs Linux for that");
        var problems = string.Join("; ", ofJobs.Concat(ofNodes).Distinct());
        return problems.Length == 0 ? null : $"Cannot confine namespace \"{wanted.Name}\": {problems}. Change or stop these jobs first";
    }

    /// <summary>Why a version from before the confinement cannot run again, or null.</summary>
    public static string? WhyUnfit(RegionState state, Job job) =>
        state.IsConfined(job.Namespace) && ConfinedJobs.FindProblems(job).ToList() is [_, ..] problems ? ConfinedJobs.Refusal(job.Namespace, problems) : null;

    /// <summary>The destinations that the node of an allocation has refused it lately.</summary>
    public static IEnumerable<(Allocation Allocation, string Destination)> RefusedOn(RegionState state, Node node) =>
        from entry in NodeKeys.RefusedConnections.Read(node.Attributes)
        let parts = entry.Split('=', 2)
        let allocation = parts.Length == 2 && AllocationId.TryParse(parts[0], out var id) ? state.FindAllocation(id) : null
        where allocation is not null && allocation.NodeId == node.Id
        select (allocation, parts[1]);

    /// <summary>With those that are stopping, which still say goodbye to the other members of their cluster.</summary>
    public static IEnumerable<Allocation> LiveIn(RegionState state, string name) =>
        state.JobsOfNamespace(name).SelectMany(job => state.AllocationsOfJob(job.Id)).Where(allocation => !allocation.ClientTerminal);
}
