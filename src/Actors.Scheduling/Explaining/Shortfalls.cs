using System.Globalization;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Text;
using Actors.Scheduling.BatchQueues;
using Actors.Scheduling.Devices;
using Actors.Scheduling.Feasibility;

namespace Actors.Scheduling.Explaining;

/// <summary>Says what nodes lack, and what would make a group fit on them.</summary>
public static class Shortfalls
{
    private static readonly string[] Drivers = ["docker", "exec", "raw_exec", "java", "qemu", "podman", "mock_driver"];

    /// <summary>Why a group finds no node, without a final full stop.</summary>
    public static string Describe(AllocationMetric blocked)
    {
        ArgumentNullException.ThrowIfNull(blocked);
        if (blocked.QuotaExhausted is { Count: > 0 } limits) return $"The quota of the namespace is used up: {string.Join("; ", limits)}";

        // The nodes that the job itself excludes say least, however many they are.
        var verdict = blocked.Verdicts.MinBy(found => (found.Check != QueueVerdicts.Kept, found.Check is "datacenter" or "node_pool" or "constraint"));
        return verdict is null ? "No node can run it" : Describe(verdict);
    }

    /// <summary>Why nodes are out, with the nearest of them: "Not enough memory on 12 nodes: 300 MiB needed, n17 has 212 MiB free".</summary>
    public static string Describe(NodeVerdict verdict)
    {
        ArgumentNullException.ThrowIfNull(verdict);
        return DescribeNodes(verdict) + DescribeGang(verdict);
    }

    private static string DescribeGang(NodeVerdict verdict)
    {
        if (verdict.Gang is not { HeldBack: > 0 } gang) return "";
        var heldBack = $". Because of all_at_once, {(gang.HeldBack == 1 ? "1 allocation that fits waits" : $"{gang.HeldBack} allocations that fit wait")} too";
        if (!IsResource(verdict) || ParseNeed(verdict.Needed) is not var (amount, unit)) return heldBack;
        return gang.Wanted > 1 ? $"{heldBack}. All {gang.Wanted} of the group need {amount * gang.Wanted} {unit} together" : heldBack;
    }

    private static string DescribeNodes(NodeVerdict verdict)
    {
        var nearest = verdict.Nearest.Count > 0 ? verdict.Nearest[0] : null;
        var (nodes, are) = verdict.Count == 1 ? (nearest?.NodeName ?? "1 node", "is") : ($"{verdict.Count} nodes", "are");
        switch (verdict.Check)
        {
            case "release": return $"The servers refuse {nodes}: {verdict.Needed} needed, {nearest?.NodeName} has {nearest?.Had}";
            case "history": return $"The servers have lost changes that are known to {nodes}";
            case "storage": return $"{nodes} cannot write to disk ({nearest?.Had})";
            case QueueVerdicts.Kept: return $"Room on {nodes} is kept for {verdict.Needed}";
            case QueueVerdicts.RunLimit: return $"Job {verdict.Needed}, so this one waits for its turn";
            case CsiAsk.Kind: return $"{verdict.Needed} cannot be used on {nodes}: {nearest?.Had}";
            case "drain": return $"{nodes} {are} being drained";
            case "eligibility": return $"{nodes} {are} not eligible for new allocations";
        }

        var on = verdict.Count == 1 ? "1 node" : nodes;
        if (verdict.Check == "driver")
            return $"Driver {verdict.Needed["driver ".Length..]} is not available on {on}{(nearest is { Had.Length: > 0 } ? $" ({nearest.NodeName}: {nearest.Had})" : "")}";

        var had = nearest is null ? "" : $", {nearest.NodeName} has {(nearest.Had is "" or StaticChecks.NotSet ? "none" : nearest.Had)}{(nearest.HasRoomSoon ? " and room as soon as what is stopping there has ended" : "")}";
        return IsResource(verdict)
            ? $"Not enough {verdict.Check} on {on}: {(verdict.Needed.StartsWith(verdict.Check + " ", StringComparison.Ordinal) ? verdict.Needed[(verdict.Check.Length + 1)..] : verdict.Needed)} needed{had}"
            : $"Excluded by {verdict.Check.Replace('_', ' ')} on {on}: {verdict.Needed} needed{had}";
    }

    /// <summary>What would make the group fit on the nearest of the nodes that fail a check; null where nobody can say.</summary>
    public static string? Remedy(NodeVerdict verdict)
    {
        ArgumentNullException.ThrowIfNull(verdict);
        var nearest = verdict.Nearest.Count > 0 ? verdict.Nearest[0] : null;
        var name = nearest?.NodeName ?? "one of them";
        // Nodes that could take it come first: here none can.
        if (nearest?.Never is { } never) return $"change the job, or add a node that can take it ({name} {never})";
        if (nearest?.HasRoomSoon == true) return $"wait until the allocations that are stopping on {name} have ended";
        return verdict.Check switch
        {
            _ when IsResource(verdict) && nearest is not null => Amount(verdict, nearest),
            "constraint" => ImplicitConstraints.Remedy(verdict.Needed) ?? $"change the constraint {verdict.Needed}, or add a node that fulfils it",
            "driver" => DriverRemedy(verdict.Needed["driver ".Length..], name),
            ContainerPermissions.Kind => $"allow it in client.drivers on {name} and restart its agent, or change the task's config",
            "datacenter" => nearest is null ? null : $"set the job's datacenters to that of these nodes ({nearest.Had}), or add nodes to its datacenter",
            "node_pool" => nearest is null ? null : $"set the job's node pool to that of these nodes ({nearest.Had}), or add nodes to its node pool",
            QueueVerdicts.Kept => "wait, raise the priority, or set a max_run_duration that lets it finish before the earlier job can start",
            QueueVerdicts.RunLimit => "wait, or raise max_active_runs in the meta of that job",
            "status" => $"start {name} again",
            "release" => $"upgrade {name}",
            "history" => "restore the servers' latest data, or accept the loss: pbm doctor",
            "storage" => $"free some space on {name}, or repair its disk",
            "drain" => $"add a node, or end the drain: pbm node drain -disable {nearest?.NodeId.Short ?? "<node>"}",
            "eligibility" => $"make it eligible: pbm node eligibility -enable {nearest?.NodeId.Short ?? "<node>"}",
            "port" => "use a dynamic port, lower the count, add a node, or stop what uses the port",
            "distinct_hosts" => "add nodes, or lower the count",
            "distinct_property" => "add nodes with other values, allow more per value, or lower the count",
            "device" => $"request devices that a node has, or add a node that has {verdict.Needed}",
            DeviceChecks.PermissionKind => $"on {name}, add the namespace to client.gpus.namespaces or client.devices.<name>.namespaces, and restart the agent",
            "devices" => "stop a job that holds the device, request less, or add a node that has one",
            CsiAsk.Kind => "create the volume, stop what uses it, or repair its plugin (see \"pbm volume status\" and \"pbm plugin status\")",
            "host_volume" => $"start the node that has the volume, free the volume, or define a new one on {name}, which would be empty",
            _ => null,
        };
    }

    private static string DriverRemedy(string driver, string node) =>
        Drivers.Contains(driver, StringComparer.Ordinal) || NearestName.Find(driver, Drivers) is not { } meant
            ? driver is "docker" or "podman" ? $"install or start {driver} on {node}, or add a node that has it" : $"make the driver healthy on {node}, or add a node that has it"
            : $"write driver = \"{meant}\", or add a node with a plugin for {driver}";

    private static bool IsResource(NodeVerdict verdict) => verdict.Check is "cpu" or "cores" or "memory" or "disk";

    // "memory 300 MiB" or "cores 4".
    private static (long Amount, string Unit)? ParseNeed(string needed)
    {
        var words = needed.Split(' ');
        if (words.Length < 2 || !long.TryParse(words[1], NumberStyles.None, CultureInfo.InvariantCulture, out var amount)) return null;
        return (amount, words.Length > 2 ? words[2] : words[0]);
    }

    // A node has "212 MiB free" or "3 cores free": ask for less, or free the difference.
    private static string? Amount(NodeVerdict verdict, NodeShortfall nearest)
    {
        if (ParseNeed(verdict.Needed) is not var (wanted, unit)) return null;
        if (!long.TryParse(nearest.Had.Split(' ')[0], NumberStyles.None, CultureInfo.InvariantCulture, out var free) || free >= wanted) return null;
        if (verdict.Gang is { Wanted: > 1 } gang)
            return string.Create(CultureInfo.InvariantCulture, $"free {(wanted * gang.WithoutRoom) - free} {unit} on {nearest.NodeName}, or add nodes");

        var what = unit == verdict.Check ? unit : $"{unit} of {verdict.Check}";
        var rest = string.Create(CultureInfo.InvariantCulture, $"free {wanted - free} {unit} on {nearest.NodeName}, or add a node");
        return free > 0 ? string.Create(CultureInfo.InvariantCulture, $"request {free} {what} or less, {rest}") : rest;
    }
}
