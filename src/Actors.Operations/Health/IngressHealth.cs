using System.Runtime.CompilerServices;
using Actors.Contracts.Allocations;
using Actors.Contracts.Nodes;
using Actors.Ingress;
using Actors.State;

namespace Actors.Operations.Health;

/// <summary>What the proxies of the nodes see of a service.</summary>
public static class IngressHealth
{
    // Thousands of groups are judged in the same state, and hardly any node has a finding.
    private static readonly ConditionalWeakTable<RegionState, Node[]> Reporting = [];

    /// <summary>Why the ingress does not listen on the port of an address, or null.</summary>
    /// <param name="isEverywhere">No node listens on it.</param>
    public static string? ClosedPort(RegionState state, PublicAddress address, out bool isEverywhere) =>
        ClosedPort(state, node => address.On(IngressPorts.Of(node)).Port, out isEverywhere);

    /// <param name="allocation">A working instance of the group.</param>
    /// <param name="isUnreachable">The group has public addresses, and none of them is open on any node.</param>
    internal static List<HealthCause> CausesOf(RegionState state, Allocation allocation, out bool isUnreachable)
    {
        var (causes, addresses, closed) = (new List<HealthCause>(), 0, 0);
        foreach (var service in ReportingNodes(state).Length == 0 ? [] : allocation.Services ?? [])
        {
            var rule = RuleReader.Read(service, withTags: false);
            foreach (var address in rule.Addresses)
            {
                Add(ClosedPort(state, address, out var isEverywhere));
                (addresses, closed) = (addresses + 1, closed + (isEverywhere ? 1 : 0));
            }

            if (rule.StablePort > 0) Add(ClosedPort(state, _ => rule.StablePort, out _));
            var key = IngressFindings.KeyOf(allocation.JobId.Namespace, allocation.JobId.Id, service.Name);
            if (Array.FindAll(ReportingNodes(state), node => IngressFindings.SeesErrorsOf(node, key)) is { Length: > 0 } nodes)
                Add($"Service {service.Name} answers with errors: at least a quarter of its requests fail at the ingress of {Names(nodes)}");
        }

        isUnreachable = addresses > 0 && closed == addresses;
        return causes;

        void Add(string? text)
        {
            if (text is not null) causes.Add(new HealthCause(CauseKind.Ingress, text) { Allocation = allocation });
        }
    }

    private static string? ClosedPort(RegionState state, Func<Node, int> portOf, out bool isEverywhere)
    {
        var nodes = Array.FindAll(ReportingNodes(state), node => IngressFindings.ProblemOf(node, portOf(node)) is not null);
        isEverywhere = nodes.Length > 0 && nodes.Length == state.Nodes.Count(node => node.Status == NodeStatus.Ready);
        return nodes is [var first, ..] ? $"The ingress of {Names(nodes)} does not listen. {IngressFindings.ProblemOf(first, portOf(first))!.TrimEnd('.')}" : null;
    }

    private static Node[] ReportingNodes(RegionState state) =>
        Reporting.GetValue(state, known => [.. known.Nodes.Where(node => node.Status == NodeStatus.Ready && IngressFindings.HasAny(node))]);

    private static string Names(Node[] nodes) => $"node {nodes[0].Name}{(nodes.Length > 1 ? $" and {nodes.Length - 1} more" : "")}";
}
