using Actors.Contracts.Nodes;
using Actors.State;

namespace Actors.Operations.Health;

/// <summary>Something about a node that its operator should know.</summary>
/// <param name="IsProblem">It keeps services from working, or leaves them unprotected against the operator's wish. Otherwise it is a note.</param>
public sealed record NodeFinding(string Node, bool IsProblem, string Text, string Advice);

/// <summary>Examines what the nodes report about their machines and about each other.</summary>
public static class NodeFindings
{
    /// <summary>Problems first.</summary>
    /// <param name="sees">Whether the caller may know the jobs of a namespace.</param>
    public static IReadOnlyList<NodeFinding> Of(RegionState state, Func<string, bool> sees)
    {
        var ofNodes = state.Nodes.SelectMany(node => node.Status == NodeStatus.Ready ? [.. OfMachine(node), .. OfFirewall(node)] : OfAbsent(node));
        var findings = NetworkFindings.Of(state).Concat(ofNodes).Concat(IsolationFindings.Of(state, sees));
        return [.. findings.OrderByDescending(finding => finding.IsProblem).ThenBy(finding => finding.Text, StringComparer.Ordinal)];
    }

    private static List<NodeFinding> OfAbsent(Node node) =>
    [
        new(node.Name, IsProblem: true, $"Node {node.Name} is {node.Status.ToString().ToLowerInvariant()}.", "Check that the machine and its agent run, and that it reaches a server."),
    ];

    private static IEnumerable<NodeFinding> OfMachine(Node node)
    {
        foreach (var (name, driver) in node.Drivers.Where(driver => driver.Value is { Detected: true, Healthy: false }))
            yield return new(node.Name, IsProblem: true, $"Driver {name} is unhealthy on node {node.Name}.", $"{driver.HealthDescription.TrimEnd('.')}.");

        if (NodeKeys.ClockOffset.Read(node.Attributes) is { } offset)
            yield return new(node.Name, IsProblem: true, $"The clock of node {node.Name} differs from the servers' by {offset}.", "Synchronize it with NTP.");

        if (NodeKeys.NeedsReboot.Read(node.Attributes))
            yield return new(node.Name, IsProblem: false, $"Node {node.Name} has updates that need a reboot.", $"Run: pbm machine reboot {node.Name}");

        if (node.Attributes.GetValueOrDefault("driver.docker.live_restore") == "false")
        {
            const string Advice = "Put {\"live-restore\": true} into /etc/docker/daemon.json, and run: systemctl reload docker";
            yield return new(node.Name, IsProblem: false, $"On node {node.Name}, a restart or an upgrade of Docker stops all containers.", Advice);
        }

        var hasEngine = node.Drivers.Any(driver => driver is { Key: "docker" or "podman", Value.Healthy: true });
        if (hasEngine && !node.Resources.Networks.Any(network => network.Mode == "bridge"))
        {
            var text = $"Node {node.Name} has no network mode bridge, which compose files and Aspire applications need.";
            yield return new(node.Name, IsProblem: false, text, "Run its agent as root, and install containernetworking-plugins, iproute2 and iptables.");
        }
    }

    private static IEnumerable<NodeFinding> OfFirewall(Node node)
    {
        if (NodeKeys.FirewallProblem.Read(node.Attributes) is { } problem)
            yield return new(node.Name, IsProblem: true, $"Node {node.Name} cannot write its firewall rules.", problem);

        if (NodeKeys.Firewall.Read(node.Attributes) != NetworkAttributes.FirewallOn)
        {
            var text = $"Node {node.Name} does not close its dynamic ports to machines outside the region.";
            yield return new(node.Name, IsProblem: false, text, "Set client.firewall = true, and list load balancers in client.allow-from.");
        }

        if (NodeKeys.InputFilter.Read(node.Attributes) is { } filter)
        {
            var ports = $"{node.Resources.MinDynamicPort}:{node.Resources.MaxDynamicPort}";
            var advice = filter == "ufw"
                ? $"Allow the ports of the ingress, and for each other node run: ufw allow from <address> to any port {ports} proto tcp"
                : $"Allow the ports of the ingress, and ports {ports} from the other nodes.";
            if (MeshKeys.HasPorts.Read(node.Attributes) && MeshKeys.Interface.Read(node.Attributes) is { } tunnel)
                advice = $"Allow the ports of the ingress, UDP port {MeshKeys.Port.Read(node.Attributes)}, and all from {tunnel} (ufw allow in on {tunnel}).";
            var text = $"On node {node.Name}, {filter} drops incoming connections, except for containers with published ports and groups in mode bridge.";
            yield return new(node.Name, IsProblem: false, text, advice);
        }
    }
}
