using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.State;
using Actors.State.Operators;

namespace Actors.Operations.Health;

/// <summary>Examines what keeps tasks in their containers, and confined namespaces from others.</summary>
public static class IsolationFindings
{
    private const string RefusalAdvice = "A confined task reaches the ports of its own namespace, public addresses and the internet.";

    internal static IEnumerable<NodeFinding> Of(RegionState state, Node node) => OfConfinement(state, node).Concat(OfPrivileges(state, node));

    /// <summary>For <c>pbm why</c>.</summary>
    public static IEnumerable<string> OfJob(RegionState state, JobId job)
    {
        if (!state.IsConfined(job.Namespace)) return [];
        var nodes = state.AllocationsOfJob(job).Select(allocation => allocation.NodeId).Distinct().Select(state.FindNode).OfType<Node>();
        var refused = nodes.SelectMany(node => Confinements.RefusedOn(state, node)).Where(found => found.Allocation.JobId == job);
        return DescribeRefusals(refused).Select(text => $"{text} {RefusalAdvice}");
    }

    private static IEnumerable<string> DescribeRefusals(IEnumerable<(Allocation Allocation, string Destination)> refused) => refused
        .GroupBy(found => (found.Allocation.JobId, found.Allocation.TaskGroup), found => found.Destination)
        .Select(caller => $"The confinement of namespace {caller.Key.JobId.Namespace} refused connections of {caller.Key.JobId.Id}/{caller.Key.TaskGroup} "
            + $"to {string.Join(", ", caller.Distinct())}.");

    private static IEnumerable<NodeFinding> OfConfinement(RegionState state, Node node)
    {
        foreach (var refused in Confinements.RefusedOn(state, node).GroupBy(found => found.Allocation.JobId.Namespace))
        {
            foreach (var text in DescribeRefusals(refused)) yield return new(node.Name, IsProblem: false, text, RefusalAdvice) { Namespace = refused.Key };
        }

        if (NodeKeys.ConfinementProblem.Read(node.Attributes) is { } problem)
            yield return new(node.Name, IsProblem: true, $"Node {node.Name} cannot confine its tasks.", problem);

        var isUnable = !NodeKeys.Confines.Read(node.Attributes) && Confinements.HasAny(state);
        if (isUnable && LiveOn(state, node).Any(allocation => state.IsConfined(allocation.JobId.Namespace)))
            yield return new(node.Name, IsProblem: true, $"Node {node.Name} runs tasks of a confined namespace without confining them.", "Confinement needs Linux. Drain the node.");
    }

    private static IEnumerable<NodeFinding> OfPrivileges(RegionState state, Node node)
    {
        var engines = ((string[])["docker", "podman"])
            .Where(name => node.Attributes.GetValueOrDefault($"driver.{name}.privileged.enabled") == "false").ToList();
        if (engines.Count == 0 || NodeKeys.StrictContainers.Read(node.Attributes) != NetworkAttributes.FirewallUnset) yield break;

        var uses =
            from allocation in LiveOn(state, node)
            from part in state.FindJobVersion(allocation.JobId, allocation.JobVersion)?.TaskGroups ?? []
            where part.Name == allocation.TaskGroup
            from task in part.Tasks
            where engines.Contains(task.Driver)
            from key in ContainerRights.FindPrivileges(task.Driver, task.Config)
            group $"{allocation.JobId} ({key})" by allocation.JobId.Namespace;
        const string Advice = "Set client.strict-containers = true.";
        var text = $"Node {node.Name} allows no privileged containers, but any job can get its devices and turn off seccomp.";
        var namespaces = uses.ToList();
        yield return new(node.Name, IsProblem: false, text, namespaces.Count == 0 ? $"{Advice} No job that runs there needs that." : Advice);
        foreach (var jobs in namespaces)
        {
            var advice = $"{Advice} These jobs would then need allow_devices, allow_security_opt or allow_privileged: {string.Join(", ", jobs.Distinct().Order(StringComparer.Ordinal))}.";
            yield return new(node.Name, IsProblem: false, $"Node {node.Name} runs jobs with privileges.", advice) { Namespace = jobs.Key };
        }
    }

    private static IEnumerable<Allocation> LiveOn(RegionState state, Node node) =>
        state.AllocationsOfNode(node.Id).Where(allocation => !allocation.ClientTerminal);
}
