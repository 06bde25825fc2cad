using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Queries;
using Actors.Contracts.Text;
using Actors.Operations.Capacity;
using Actors.Operations.Entrance;
using Actors.Operations.Health;
using Actors.Operations.Releases;
using Actors.Server.Changes;
using Actors.Server.Entrance;
using Actors.Server.Following;
using Actors.Server.Releases;
using Actors.Server.Usage;
using Actors.State;
using Actors.State.Volumes;
using Actors.Tls;

namespace Actors.Server.Alerts;

/// <summary>Everything from which alerts follow.</summary>
public sealed record AlertFacts(RegionState State, DateTimeOffset Now, IExplainer Explainer)
{
    public IReadOnlyList<ServerMember> Servers { get; init; } = [];

    /// <summary>The certificates of CAs and of the ingress.</summary>
    public IReadOnlyList<WatchedCertificate> Certificates { get; init; } = [];

    /// <summary>See <see cref="IRegion.Warning"/>.</summary>
    public string? Warning { get; init; }

    public IReadOnlyList<Followed> Followed { get; init; } = [];

    public IReadOnlyList<ReleaseRecord> Releases { get; init; } = [];

    public IReadOnlyList<GroupProblem> ScalingProblems { get; init; } = [];

    public IReadOnlyList<GroupProblem> ScheduleProblems { get; init; } = [];

    public IReadOnlyList<HostEntrance> Hosts { get; init; } = [];

    public ManagedDns? Dns { get; init; }

    public bool HasBackupTarget { get; init; }

    /// <summary>The pools whose machines the region manages.</summary>
    public IReadOnlyList<(string Name, PoolLedger Ledger)> Pools { get; init; } = [];

    /// <summary>Why the last backup of the region's state, CA and images failed, or null.</summary>
    public string? RegionBackupProblem { get; init; }
}

/// <summary>An event that each receiver is told about once.</summary>
/// <param name="Key">The same as long as it is the same event.</param>
/// <param name="Describe">Called only for what is new.</param>
public sealed record Finding(string Key, Func<Alert> Describe)
{
    /// <summary>It is reported only if it lasts so long.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>It is not in the region's log, so the next leader may find it only later.</summary>
    public bool IsLocal { get; init; }

    /// <summary>The lasting problem that it belongs to. Its end is reported when no finding names it any more. Null: it is a single event.</summary>
    public string? Incident { get; init; }

    /// <summary>How long the incident must be gone before it is over.</summary>
    public TimeSpan Settle { get; init; }

    /// <summary>The name of the machine whose failure would explain it, or null.</summary>
    public string? Machine { get; init; }

    /// <summary>It is about a service. An outage ends only when these have recovered.</summary>
    public bool IsService { get; init; }

    /// <summary>For a single event: it is not reported if one of these incidents is a part of an outage.</summary>
    public IReadOnlyList<string> ExplainedBy { get; init; } = [];

    /// <summary>It says only what its parts say, which may belong to several namespaces.</summary>
    public bool IsSummary { get; init; }

    /// <summary>The findings that it explains. They get no alert of their own.</summary>
    public IReadOnlyList<Finding> Parts { get; init; } = [];
}

public static class AlertRules
{
    internal const string NodePrefix = "node ";

    /// <summary>Servers seem failed for a moment while they restart.</summary>
    private static readonly TimeSpan FailedServerDelay = TimeSpan.FromSeconds(15);

    /// <summary>Long enough for an upgrade or a reboot.</summary>
    private static readonly TimeSpan AbsenceDelay = TimeSpan.FromMinutes(10);

    /// <summary>Long enough for the node of the same machine to be marked as down.</summary>
    internal static readonly TimeSpan MachineDelay = TimeSpan.FromSeconds(45);

    /// <summary>Long enough for the services on a full disk to fail.</summary>
    private static readonly TimeSpan FullDiskDelay = TimeSpan.FromSeconds(30);

    /// <summary>Long enough for the source of a scaling check to restart.</summary>
    private static readonly TimeSpan SourceDelay = TimeSpan.FromMinutes(2);

    /// <summary>A disk may be just at a limit for long.</summary>
    private static readonly TimeSpan DiskSettle = TimeSpan.FromMinutes(5);

    public static IEnumerable<Finding> Find(AlertFacts facts, AlertSettings settings) =>
    [
        .. OutageAlerts.Combine(
            facts, [.. LostNodes(facts), .. LostServers(facts), .. FullDisks(facts), .. EntranceAlerts.Find(facts), .. BackupAlerts.Find(facts)]),
        .. FailedDeployments(facts, settings),
        .. ReleaseAlerts.Find(facts),
        .. ChangeAlerts.Find(facts),
        .. FailedRuns(facts, settings),
        .. PeriodicAlerts.Find(facts),
        .. PeriodicAlerts.FindFailedCommands(facts),
        .. PeriodicAlerts.FindSkippedCommands(facts),
        .. BrokenSources(facts),
        .. StuckFolders(facts.Followed),
        .. StoppedPools(facts),
        .. Certificates(facts, settings),
    ];

    /// <summary>The keys and incidents of local findings that are certainly over.</summary>
    public static IEnumerable<string> Ended(AlertFacts facts) =>
    [
        .. facts.Servers.Where(server => server.Status == "alive").Select(KeyOf),
        .. facts.Followed.Where(followed => followed.State is FollowState.Synced or FollowState.Drifted).Select(IncidentOf),
    ];

    private static string KeyOf(ServerMember server) => $"server {server.Log?.Address ?? server.Name}";

    private static IEnumerable<Finding> LostServers(AlertFacts facts)
    {
        var servers = facts.Servers;
        var voters = servers.FirstOrDefault(server => server.IsLeader)?.Log?.Voters ?? [];
        var absent = voters.Where(address => servers.All(server => server.Log?.Address != address)).ToList();
        Finding Lost(string key, string name, string reason, TimeSpan delay) => new(key, () => new Alert(
            AlertKind.ServerLost, name, "", $"Server {name} is lost", $"{reason} {servers.Count(server => server.Status == "alive")} of {servers.Count + absent.Count} servers are alive. Details: pbm server members"))
        { Delay = delay, IsLocal = true, Incident = key, Machine = name };
        TimeSpan DelayOf(ServerMember server) => facts.State.Nodes.Any(node => node.Name == server.Name) ? MachineDelay : FailedServerDelay;

        return servers.Where(server => server.Status == "failed")
            .Select(server => Lost(KeyOf(server), server.Name, $"It does not answer at {server.RpcAddress}.", DelayOf(server)))
            .Concat(absent.Select(address => Lost($"server {address}", address, "It belongs to the region's log, but does not run.", AbsenceDelay)));
    }

    // Whoever drained a node expects it to be switched off.
    private static IEnumerable<Finding> LostNodes(AlertFacts facts) =>
        from node in facts.State.Nodes
        where node is { Status: NodeStatus.Down or NodeStatus.Disconnected } and not { Eligibility: NodeEligibility.Ineligible, LastDrain.Status: DrainStatus.Complete }
        let incident = $"{NodePrefix}{node.Id}"
        let isPlanned = VolumeTexts.IsRebooting(node, facts.Now)
        select new Finding(isPlanned ? $"{incident} planned" : incident, () => isPlanned ? DescribeReboot(node) : DescribeLoss(node, facts.Warning))
        { Incident = incident, Machine = node.Name };

    private static Alert DescribeReboot(Node node) => new(
        AlertKind.NodeLost, node.Name, "", $"Node {node.Name} {VolumeTexts.Absence(node)}",
        $"Nothing needs to be done. Another alert follows if it is not back within {VolumeTexts.LongestReboot.TotalMinutes} minutes.");

    private static Alert DescribeLoss(Node node, string? warning)
    {
        var since = PeerCheck.Show(DateTimeOffset.FromUnixTimeSeconds(node.StatusUpdatedAt));
        var reason = $"Its heartbeats stopped, and it is {node.Status.ToString().ToLowerInvariant()} since {since}. Details: pbm node status {node.Id.Short}";
        return new Alert(AlertKind.NodeLost, node.Name, "", $"Node {node.Name} is lost", $"{reason}\n{warning}".TrimEnd());
    }

    private static IEnumerable<Finding> FailedDeployments(AlertFacts facts, AlertSettings settings) =>
        from deployment in facts.State.Deployments
        where deployment.Status == DeploymentStatus.Failed && deployment.ModifyIndex > settings.SinceIndex
        let job = deployment.JobId
        select new Finding($"deployment {deployment.Id}", () => new Alert(
            AlertKind.DeploymentFailed, job.Id, job.Namespace, $"Deployment of job {job.Id}{In(job.Namespace)} failed", string.Join('\n', facts.Explainer.Explain(facts.State, deployment))));

    // A run has failed when no restart and no replacement is left.
    private static IEnumerable<Finding> FailedRuns(AlertFacts facts, AlertSettings settings) =>
        from run in facts.State.Jobs
        where run.Job is { ParentId.Length: > 0, Dispatched: false, Status: JobStatuses.Dead }
        where facts.State.SummaryOf(run.Id)!.Groups.Values.Any(counts => counts.Failed + counts.Lost > 0)
        where JobReports.Find(facts.State, run.Id)!.Health == JobHealth.Failed && facts.State.AllocationsOfJob(run.Id).Any(allocation => allocation.ModifyIndex > settings.SinceIndex)
        select new Finding($"run {run.Id}", () => new Alert(
            AlertKind.PeriodicFailed, run.Job.ParentId, run.Id.Namespace, $"Periodic job {run.Job.ParentId}{In(run.Id.Namespace)} failed", string.Join('\n', facts.Explainer.Explain(facts.State, run.Job, facts.Now))));

    private static IEnumerable<Finding> BrokenSources(AlertFacts facts) =>
        from problem in facts.ScalingProblems
        let job = problem.Job
        let incident = $"scaling {job} {problem.Group} {problem.Subject}"
        select new Finding(incident, () => new Alert(
            AlertKind.ScalingFailed, job.Id, job.Namespace, $"Group {problem.Group} of job {job.Id}{In(job.Namespace)} cannot follow its load",
            $"{problem.Text}\nDetails: pbm why {ShellWord.InNamespace(job.Namespace, job.Id)}"))
        { Incident = incident, Delay = SourceDelay, Settle = SourceDelay };

    // A service that fails after it was registered is reported as a deployment. Its folder is reported if other jobs keep waiting for it.
    private static IEnumerable<Finding> StuckFolders(IEnumerable<Followed> all) =>
        from followed in all
        let isRefused = followed.State == FollowState.Invalid || followed.Status.Jobs.Any(job => job.Phase == JobPhase.Failed && (job.IsRefused || job.Ends))
        let isUnreachable = followed.State == FollowState.Unreachable
        let isWaiting = followed.State == FollowState.Applying || (followed.State == FollowState.Failed && followed.Status.Jobs.Any(job => job.Phase == JobPhase.Pending))
        where isRefused || isUnreachable || isWaiting
        let isFinal = isRefused && !isUnreachable
        select new Finding($"{IncidentOf(followed)} {(isUnreachable ? "unreachable" : isRefused ? followed.Status.Commit?.Id : "waiting")}", () => new Alert(
            AlertKind.FollowFailed, followed.Source.Name, followed.Source.Namespace, $"Followed folder {followed.Source.Name} is not applied", followed.Reason))
        { Delay = isFinal ? TimeSpan.Zero : AbsenceDelay, IsLocal = isFinal, Incident = IncidentOf(followed) };

    private static string IncidentOf(Followed followed) => $"follow {followed.Source.Id}";

    private static IEnumerable<Finding> StoppedPools(AlertFacts facts) =>
        from pool in facts.Pools
        where pool.Ledger.IsStopped()
        let reason = $"{pool.Ledger.Notes[^1].Text}\nDetails: pbm node advice"
        select new Finding($"machines {pool.Name}", () => new Alert(
            AlertKind.MachinesStopped, pool.Name, "", $"Pool {pool.Name} no longer adds or removes machines", reason))
        { Incident = $"machines {pool.Name}" };

    // An agent that is a server and a client has one disk, and mostly one name.
    private static IEnumerable<Finding> FullDisks(AlertFacts facts)
    {
        var ofServers = from server in facts.Servers
                        where server is { Status: "alive", DiskFill: not null }
                        select (server.Name, Percent: server.DiskFill);
        var ofNodes = from node in facts.State.Nodes
                      let percent = NodeKeys.DiskFill.Read(node.Attributes)
                      where node.Status == NodeStatus.Ready && percent is not null
                      select (node.Name, Percent: percent);
        const string Advice = "It is the disk of the agent's data directory. When it is full, tasks and servers cannot write. Free some space, or enlarge it.";
        return ofServers.Concat(ofNodes).Select(disk => new Finding(
            $"disk {disk.Name} {disk.Percent}", () => new Alert(AlertKind.DiskFull, disk.Name, "", $"The disk of {disk.Name} is {disk.Percent} % full", Advice))
        {
            Incident = $"disk {disk.Name}",
            Machine = disk.Name,
            Delay = disk.Percent >= NodeKeys.FullDisk ? FullDiskDelay : TimeSpan.Zero,
            Settle = DiskSettle,
        });
    }

    private static IEnumerable<Finding> Certificates(AlertFacts facts, AlertSettings settings)
    {
        var ofServers = from server in facts.Servers
                        where server.Status == "alive" && server.CertificateExpires is not null
                        select WatchedCertificate.OfAgent(server.Name, server.CertificateExpires!.Value, settings.CertificateWarning);
        var ofNodes = facts.State.Nodes.Where(node => node.Status == NodeStatus.Ready).SelectMany(node => WatchedCertificate.Of(node, settings.CertificateWarning));
        return from certificate in ofServers.Concat(ofNodes).Concat(facts.Certificates)
               where certificate.Expires - facts.Now < certificate.Warning
               let verb = certificate.Expires > facts.Now ? "expires" : "expired"
               select new Finding($"certificate {certificate.Owner} {verb} {certificate.Expires.ToUnixTimeSeconds()}", () => new Alert(
                   AlertKind.Certificate, certificate.Owner, "", $"The certificate of {certificate.Owner} {verb} on {PeerCheck.Show(certificate.Expires)}", certificate.Advice))
               { IsLocal = true };
    }

    public static string In(string name) => name == Contracts.JobId.DefaultNamespace ? "" : $" in namespace {name}";
}
