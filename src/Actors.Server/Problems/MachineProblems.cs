using System.Net;
using Actors.Contracts;
using Actors.Contracts.Nodes;
using Actors.Contracts.Text;
using Actors.Machine;
using Actors.Operations.Health;
using Actors.State;
using Actors.State.Nodes;
using Actors.State.Volumes;
using Actors.Tls;

namespace Actors.Server.Problems;

/// <summary>Lost nodes and servers, full disks, and what nodes report about themselves and each other.</summary>
internal static class MachineProblems
{
    /// <summary>Servers seem failed for a moment while they restart.</summary>
    private static readonly TimeSpan FailedServerDelay = TimeSpan.FromSeconds(15);

    /// <summary>Long enough for an upgrade or a reboot.</summary>
    private static readonly TimeSpan AbsenceDelay = TimeSpan.FromMinutes(10);

    /// <summary>Long enough for the node of the same machine to be marked as down, or for its engine to restart.</summary>
    private static readonly TimeSpan MachineDelay = TimeSpan.FromSeconds(45);

    /// <summary>Long enough for a disk that fills quickly to fail its node or its services, whose alert then names it.</summary>
    private static readonly TimeSpan FullDiskDelay = TimeSpan.FromSeconds(30);

    /// <summary>A disk may be just at a limit for long.</summary>
    private static readonly TimeSpan DiskSettle = TimeSpan.FromMinutes(5);

    /// <summary>Of the problems of one machine, the most important is first.</summary>
    public static IEnumerable<Problem> Find(ProblemFacts facts) =>
    [
        .. facts.State.Nodes.Where(node => node.Status != NodeStatus.Ready).Select(node => OfAbsent(facts, node)),
        .. SilentNodes.Of(facts.State).Select(OfSilent),
        .. OfRefused(facts.State.Nodes.Where(node => node.IsTooOld())),
        .. OfServersAndDisks(facts),
        .. OfNomad(facts),
        .. NodeFindings.Of(facts.State).Concat(OfRestic(facts)).Select(finding => ToProblem(finding) with { Alert = AlertOf(finding) }),

        // The services that these affect have alerts.
        .. NetworkFindings.Of(facts.State).Select(ToProblem),
    ];

    public static IEnumerable<string> Ended(ProblemFacts facts) => facts.Servers.Where(server => server.Status == "alive").Select(IncidentOf);

    private static Problem OfAbsent(ProblemFacts facts, Node node)
    {
        var incident = IncidentOf(node);
        var alert = AlertPolicy.Lasting(incident) with { Holds = [$"disk {node.Name}", $"health {node.Name}"] };
        var absence = $"Node {node.Name} {VolumeTexts.Absence(node)}";
        if (VolumeTexts.IsRebooting(node, facts.Now))
        {
            var wait = $"Nothing needs to be done. It counts as lost if it is not back within {VolumeTexts.LongestReboot.TotalMinutes} minutes.";
            return OfNode(node, absence, wait, alert with { Key = $"{incident} planned" });
        }

        var advice = $"Check that the machine and its agent run, and that it reaches a server. If it is gone: {RemovalOf(node.Name)}";
        if (node.Status == NodeStatus.Initializing)
        {
            // A node that has just registered has no description.
            return node.StatusDescription.Length > 0
                ? OfNode(node, absence, advice, alert with { Delay = MachineDelay })
                : OfNode(node, $"Node {node.Name} is initializing", "It has registered, and is not ready yet.", alert with { Delay = AbsenceDelay });
        }

        // Whoever drained a node expects it to be switched off.
        var isDrained = node is { Eligibility: NodeEligibility.Ineligible, LastDrain.Status: DrainStatus.Complete };
        var since = PeerCheck.Show(DateTimeOffset.FromUnixTimeSeconds(node.StatusUpdatedAt));
        var reason = $"Node {node.Name} is {node.Status.ToString().ToLowerInvariant()} since {since}, because its heartbeats stopped. {advice}";
        return OfNode(node, $"Node {node.Name} is lost", $"{reason}\n{facts.Warning}".TrimEnd(), isDrained ? null : alert);
    }

    // Within a minute, the node is lost or the network is the cause. The alert waits for that.
    private static Problem OfSilent(Node node) => OfNode(node, SilentNodes.Describe(node), SilentNodes.Advice, AlertPolicy.Holding(IncidentOf(node)));

    /// <summary>The problem of a refused node, for the status of a job whose tasks it neither updates nor stops.</summary>
    public static IEnumerable<Problem> FindRefusedNodesOf(RegionState state, JobId job)
    {
        var running = state.AllocationsOfJob(job).Where(allocation => !allocation.ClientTerminal);
        var nodes = running.Select(allocation => allocation.NodeId).Distinct().Select(state.FindNode).OfType<Node>();
        return OfRefused(nodes).Select(problem => problem with { Jobs = [job] });
    }

    private static IEnumerable<Problem> OfRefused(IEnumerable<Node> nodes) =>
        from node in nodes
        where node.Status == NodeStatus.Ready && node.IsRefused()
        let alert = AlertPolicy.Lasting($"release {node.Name}") with { Delay = AbsenceDelay }
        select OfNode(node, $"The servers refuse node {node.Name}", $"{NodeRefusal.Describe(node)}. Its tasks keep running.", alert);

    // A machine that cannot write has one problem. That its disk is full or its server is lost follows from it.
    private static IEnumerable<Problem> OfServersAndDisks(ProblemFacts facts)
    {
        var faults = facts.State.Nodes.Where(node => node.Status == NodeStatus.Ready && node.CannotWrite()).Select(OfStorageFault).ToList();
        var others = OfServers(facts).Concat(OfDisks(facts)).Concat(OfServerLogs(facts));
        return faults.Concat(others.Where(problem => !faults.Exists(fault => fault.Machine == problem.Machine)));
    }

    private static Problem OfStorageFault(Node node)
    {
        var alert = AlertPolicy.Lasting($"storage {node.Name}") with { Settle = MachineDelay, Holds = [$"disk {node.Name}", $"log {node.Name}"] };
        return OfNode(node, FailedNodes.Summarize(node), $"{FailedNodes.Explain(node)}.", alert);
    }

    private static Problem OfNode(Node node, string title, string reason, AlertPolicy? alert) =>
        new(ProblemKind.NodeLost, Severity.Error, node.Name, title, reason) { Machine = node.Name, Details = $"pbm node status {node.Id.Short}", Alert = alert };

    private static IEnumerable<Problem> OfServers(ProblemFacts facts)
    {
        var servers = facts.Servers;
        var leaderLog = servers.FirstOrDefault(server => server.IsLeader)?.Log;
        var voters = leaderLog?.Voters ?? [];
        var absent = leaderLog?.FindUnlistedVoters(servers) ?? [];
        var count = $"{servers.Count(server => server.Status == "alive")} of {servers.Count + absent.Count + facts.UnknownServers} servers are alive.";
        const string Missing = "It counts towards the quorum, but is not running.";
        foreach (var server in servers.Where(server => server.Status != "alive"))
        {
            var isVoter = voters.Contains(server.Log?.Address);
            var hasNode = facts.State.Nodes.Any(node => node.Name == server.Name);
            var cause = isVoter ? Missing : $"It does not answer at {server.RpcAddress}.";
            var removal = hasNode ? RemovalOf(server.Name) : $"pbm server force-leave {ShellWord.Quote(server.Name)}";
            if (server.Status == "failed") yield return Lost(IncidentOf(server), server.Name, cause, removal, hasNode ? MachineDelay : FailedServerDelay);
            else if (isVoter) yield return Lost(IncidentOf(server), server.Name, cause, removal, AbsenceDelay);
        }

        foreach (var address in absent)
        {
            var name = FindMachineAt(facts, address);
            var removal = name is null ? $"pbm operator raft remove-peer -peer-address {address}" : RemovalOf(name);
            yield return Lost($"server {address}", name ?? address, Missing, removal, AbsenceDelay);
        }

        if (facts.UnknownServers > 0) yield return OfUnknownServers(facts.UnknownServers, count);

        // Only Raft remembers which servers belong to the region.
        Problem Lost(string incident, string name, string cause, string removal, TimeSpan delay) =>
            new(ProblemKind.ServerLost, Severity.Error, name, $"Server {name} is lost", $"{cause} {count} Start it. If it is gone: {removal}")
            {
                Machine = name,
                Details = "pbm server members",
                Alert = AlertPolicy.Lasting(incident) with { Delay = delay, IsLocal = voters.Count == 0, Settle = voters.Count == 0 ? default : FailedServerDelay },
            };
    }

    // A server outside this cluster may have started another one on the same database.
    private static Problem OfUnknownServers(int missing, string count)
    {
        var title = missing == 1 ? "A server is missing from the cluster" : $"{missing} servers are missing from the cluster";
        const string Advice = "Start the others, and check that they can reach this cluster. If they are gone, change -bootstrap-expect and -join on each server.";
        return new(ProblemKind.ServerLost, Severity.Error, "servers", title, $"{count} {Advice}")
        {
            Details = "pbm server members",
            Alert = AlertPolicy.Lasting("missing servers") with { Delay = AbsenceDelay },
        };
    }

    // Raft knows only the address of a server that has not run since this one started.
    internal static string? FindMachineAt(ProblemFacts facts, string address)
    {
        if (!IPEndPoint.TryParse(address, out var endPoint) || IPAddress.IsLoopback(endPoint.Address)) return null;
        var ip = endPoint.Address.ToString();
        var nodes = facts.State.Nodes.Where(node => node.Resources.Networks.Any(network => network.Ip == ip)).ToList();
        var absent = nodes.FindAll(node => node.Status != NodeStatus.Ready);
        var names = (absent.Count > 0 ? absent : nodes).Select(node => node.Name).Distinct().ToList();
        return names.Count == 1 ? names[0] : null;
    }

    // An agent that is a server and a client has one disk, and mostly one name.
    private static IEnumerable<Problem> OfDisks(ProblemFacts facts)
    {
        var ofServers = facts.Servers.Where(server => server.Status == "alive").Select(server => (server.Name, Percent: server.DiskFill));
        var ofNodes = facts.State.Nodes.Where(node => node.Status == NodeStatus.Ready).Select(node => (node.Name, Percent: NodeKeys.DiskFill.Read(node.Attributes)));
        const string Advice = "It is the disk of the agent's data directory. When it is full, tasks and servers cannot write. Free some space, or enlarge it.";
        return
            from disk in ofServers.Concat(ofNodes).Where(disk => disk.Percent is not null).OrderByDescending(disk => disk.Percent).DistinctBy(disk => disk.Name)
            select new Problem(ProblemKind.DiskFull, Severity.Error, disk.Name, $"The disk of {disk.Name} is {disk.Percent} % full", Advice)
            {
                Machine = disk.Name,
                Alert = new($"disk {disk.Name} {disk.Percent}", $"disk {disk.Name}") { Delay = FullDiskDelay, Settle = DiskSettle, Level = disk.Percent },
            };
    }

    // A full disk has an alert of its own.
    private static IEnumerable<Problem> OfServerLogs(ProblemFacts facts) =>
        from server in facts.Servers
        where server is { Status: "alive", Log.Fault: not null }
        let reason = $"{server.Log!.Fault!.TrimEnd('.')}. Free some space, or repair its disk. It then rejoins automatically."
        let alert = AlertPolicy.Lasting($"log {server.Name}") with { Delay = MachineDelay, Settle = MachineDelay }
        select new Problem(ProblemKind.ServerLost, Severity.Error, server.Name, $"Server {server.Name} cannot write the Raft log", reason)
        {
            Machine = server.Name,
            Alert = server.DiskFill is null ? alert : null,
        };

    private static IEnumerable<Problem> OfNomad(ProblemFacts facts)
    {
        const string Advice = "Nomad removes the containers of Actors, unless its docker plugin has gc { dangling_containers { enabled = false } }. "
            + "Stop a job in Nomad before you run it here, or both write to its host volumes.";
        return
            from node in facts.State.Nodes
            where node.Status == NodeStatus.Ready && node.Attributes.GetValueOrDefault("driver.docker.nomad_containers") == "true"
            let title = $"The Docker engine of node {node.Name} also has containers of Nomad"
            select new Problem(ProblemKind.NodeUnhealthy, Severity.Warning, node.Name, title, Advice) { Machine = node.Name };
    }

    private static IEnumerable<NodeFinding> OfRestic(ProblemFacts facts) =>
        from node in facts.State.Nodes
        let version = NodeKeys.OldRestic.Read(node.Attributes)
        where version is not null
        select new NodeFinding(node.Name, IsProblem: facts.HasBackupTarget, $"Node {node.Name} has restic {version}.", Restic.HowToUpdate);

    private static Problem ToProblem(NodeFinding finding) =>
        new(ProblemKind.NodeUnhealthy, finding.IsProblem ? Severity.Error : Severity.Note, finding.Node, finding.Text.TrimEnd('.'), finding.Advice)
        {
            Machine = finding.Node,
            Namespace = finding.Namespace,
        };

    // A text may contain a measurement, so numbers do not make it another occurrence.
    private static AlertPolicy? AlertOf(NodeFinding finding)
    {
        var incident = $"health {finding.Node}";
        var words = string.Concat(finding.Text.Where(char.IsLetter));
        return finding.IsProblem ? new($"{incident} {words}", incident) { Delay = MachineDelay, Settle = ServiceProblems.Settle } : null;
    }

    private static string RemovalOf(string machine) => $"pbm machine remove -gone {ShellWord.Quote(machine)}";

    private static string IncidentOf(Node node) => $"node {node.Id}";

    private static string IncidentOf(ServerMember server) => $"server {server.Log?.Address ?? server.Name}";
}
