using Actors.Api.Explaining;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Queries;
using Actors.Scheduling.Explaining;
using Actors.Server;
using Actors.Server.Following;
using Actors.State;
using Actors.Tls;

namespace Actors.Api.Alerts;

/// <summary>Everything from which alerts follow.</summary>
internal sealed record AlertFacts(RegionState State, DateTimeOffset Now)
{
    public IReadOnlyList<ServerMember> Servers { get; init; } = [];

    /// <summary>The certificates of CAs and of the ingress.</summary>
    public IReadOnlyList<WatchedCertificate> Certificates { get; init; } = [];

    /// <summary>See <see cref="IRegion.Warning"/>.</summary>
    public string? Warning { get; init; }

    public IReadOnlyList<Followed> Followed { get; init; } = [];
}

/// <summary>An event that each receiver is told about once.</summary>
/// <param name="Key">The same as long as it is the same event.</param>
/// <param name="Describe">Called only for what is new.</param>
internal sealed record Finding(string Key, Func<Alert> Describe)
{
    /// <summary>It is reported only if it lasts so long.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>It is not in the region's log, so the next leader may find it only later.</summary>
    public bool IsLocal { get; init; }
}

internal static class AlertRules
{
    /// <summary>Servers seem failed for a moment while they restart.</summary>
    private static readonly TimeSpan FailedServerDelay = TimeSpan.FromSeconds(15);

    /// <summary>Long enough for an upgrade or a reboot.</summary>
    private static readonly TimeSpan AbsenceDelay = TimeSpan.FromMinutes(10);

    public static IEnumerable<Finding> Find(AlertFacts facts, AlertSettings settings) =>
        [.. LostServers(facts.Servers), .. LostNodes(facts), .. FailedDeployments(facts.State, settings), .. FailedRuns(facts, settings), .. StuckFolders(facts.Followed), .. Certificates(facts, settings)];

    /// <summary>The keys of local findings that are certainly over.</summary>
    public static IEnumerable<string> Ended(AlertFacts facts) => facts.Servers.Where(server => server.Status == "alive").Select(KeyOf);

    private static string KeyOf(ServerMember server) => $"server {server.Log?.Address ?? server.Name}";

    private static IEnumerable<Finding> LostServers(IReadOnlyList<ServerMember> servers)
    {
        var voters = servers.FirstOrDefault(server => server.IsLeader)?.Log?.Voters ?? [];
        var absent = voters.Where(address => servers.All(server => server.Log?.Address != address)).ToList();
        Finding Lost(string key, string name, string reason, TimeSpan delay) => new(key, () => new Alert(
            AlertKind.ServerLost, name, "", $"Server {name} is lost", $"{reason} {servers.Count(server => server.Status == "alive")} of {servers.Count + absent.Count} servers are alive. Details: pbm server members"))
        { Delay = delay, IsLocal = true };

        return servers.Where(server => server.Status == "failed").Select(server => Lost(KeyOf(server), server.Name, $"It does not answer at {server.RpcAddress}.", FailedServerDelay))
            .Concat(absent.Select(address => Lost($"server {address}", address, "It belongs to the region's log, but does not run.", AbsenceDelay)));
    }

    // Whoever drained a node expects it to be switched off.
    private static IEnumerable<Finding> LostNodes(AlertFacts facts) =>
        from node in facts.State.Nodes
        where node is { Status: NodeStatus.Down or NodeStatus.Disconnected } and not { Eligibility: NodeEligibility.Ineligible, LastDrain.Status: DrainStatus.Complete }
        select new Finding($"node {node.Id}", () => new Alert(
            AlertKind.NodeLost, node.Name, "", $"Node {node.Name} is lost",
            $"Its heartbeats stopped, and it is {Mapping.Wire.Word(node.Status)} since {PeerCheck.Show(DateTimeOffset.FromUnixTimeSeconds(node.StatusUpdatedAt))}. Details: pbm node status {node.Id.Short}\n{facts.Warning}".TrimEnd()));

    private static IEnumerable<Finding> FailedDeployments(RegionState state, AlertSettings settings) =>
        from deployment in state.Deployments
        where deployment.Status == DeploymentStatus.Failed && deployment.ModifyIndex > settings.SinceIndex
        let job = deployment.JobId
        select new Finding($"deployment {deployment.Id}", () => new Alert(
            AlertKind.DeploymentFailed, job.Id, job.Namespace, $"Deployment of job {job.Id}{In(job.Namespace)} failed", string.Join('\n', Explanations.Of(state, deployment).Text)));

    // A run has failed when no restart and no replacement is left.
    private static IEnumerable<Finding> FailedRuns(AlertFacts facts, AlertSettings settings) =>
        from run in facts.State.Jobs
        where run.Job is { ParentId.Length: > 0, Dispatched: false, Status: JobStatuses.Dead }
        where facts.State.SummaryOf(run.Id)!.Groups.Values.Any(counts => counts.Failed + counts.Lost > 0)
        where JobReports.Find(facts.State, run.Id)!.Health == JobHealth.Failed && facts.State.AllocationsOfJob(run.Id).Any(allocation => allocation.ModifyIndex > settings.SinceIndex)
        select new Finding($"run {run.Id}", () => new Alert(
            AlertKind.PeriodicFailed, run.Job.ParentId, run.Id.Namespace, $"Periodic job {run.Job.ParentId}{In(run.Id.Namespace)} failed", string.Join('\n', Explanations.Of(facts.State, run.Job, facts.Now).Text)));

    // A service that fails after it was registered is reported as a deployment.
    private static IEnumerable<Finding> StuckFolders(IEnumerable<Followed> all) =>
        from followed in all
        where followed.State is FollowState.Invalid or FollowState.Unreachable || followed.Status.Jobs.Any(job => job.Phase == JobPhase.Failed && (job.IsRefused || job.Ends))
        let isUnreachable = followed.State == FollowState.Unreachable
        select new Finding($"follow {followed.Source.Id} {(isUnreachable ? "unreachable" : followed.Status.Commit?.Id)}", () => new Alert(
            AlertKind.FollowFailed, followed.Source.Name, followed.Source.Namespace, $"Followed folder {followed.Source.Name} is not applied", followed.Reason))
        { Delay = isUnreachable ? AbsenceDelay : TimeSpan.Zero, IsLocal = !isUnreachable };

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

    private static string In(string name) => name == Contracts.JobId.DefaultNamespace ? "" : $" in namespace {name}";
}
