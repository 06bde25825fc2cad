using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Server.Following;
using Actors.State.Access;
using Actors.State.Operators;
using Actors.Tls;

namespace Actors.Server.Problems;

/// <summary>Problems of the region itself, of its pools, and of the folders that it follows.</summary>
internal static class RegionProblems
{
    private const string Subject = "region";

    /// <summary>Long enough for a rollout, or for a git server to return.</summary>
    private static readonly TimeSpan FollowDelay = TimeSpan.FromMinutes(10);

    public static IEnumerable<Problem> Find(ProblemFacts facts) =>
    [
        .. OfServers(facts),
        .. OfWarning(facts),
        .. OfMutes(facts),
        .. OfAlertGap(facts),
        .. OfBackups(facts),
        .. OfPools(facts),
        .. facts.Followed.Select(OfFolder).OfType<Problem>(),
    ];

    /// <summary>Why the region accepts no changes. The status of a single job shows that too, because it may be outdated.</summary>
    public static IEnumerable<Problem> FindWriteProblem(ProblemFacts facts)
    {
        if (facts.WriteProblem is not [var first, .. var rest]) yield break;
        var causes = facts.Servers.Select(DescribeFault).OfType<string>().Concat(DescribeStoppedVoters(facts));
        var reason = string.Join(' ', causes.Prepend($"{char.ToUpperInvariant(first)}{rest.TrimEnd('.')}."));
        var problem = Of(Severity.Error, "The region does not accept changes", reason);
        yield return problem with { Requirements = [], Jobs = facts.Only is null ? [] : [facts.Only.Id] };
    }

    public static IEnumerable<string> Ended(ProblemFacts facts) =>
        facts.Followed.Where(followed => followed.State is FollowState.Synced or FollowState.Drifted).Select(IncidentOf);

    // None has an alert: the region cannot send one then, or another alert has the same cause.
    private static IEnumerable<Problem> OfServers(ProblemFacts facts)
    {
        if (facts.RecordsProblem is { } unreadable)
            yield return Of(Severity.Error, "A server cannot read variables, nor the records of releases and alerts", unreadable);
        if (facts.HeartbeatProblem.Length > 0)
            yield return Of(Severity.Error, $"The heartbeat does not arrive: {facts.HeartbeatProblem}", "Check its URL: pbm alert heartbeat");
    }

    // While data is lost, the region's warning says the same.
    private static IEnumerable<Problem> OfWarning(ProblemFacts facts)
    {
        if (HistoryRules.DescribeLoss(facts.State) is { } loss)
            yield return Of(Severity.Error, "The region has lost data", loss) with { Alert = AlertPolicy.Lasting("lost history") };
        else if (facts.Warning is { } warning)
            yield return Of(Severity.Warning, "The servers need attention", warning);
    }

    private static IEnumerable<Problem> OfMutes(ProblemFacts facts) =>
        from receiver in facts.Receivers
        where receiver.IsMutedAt(facts.Now)
        let alerts = receiver.Namespace is null ? "Alerts" : $"Alerts of namespace {receiver.Namespace}"
        let title = $"{alerts} are muted until {PeerCheck.Show(receiver.MutedUntil!.Value)}"
        select Of(Severity.Warning, title, $"To end that now: {receiver.Command("unmute")}") with { Namespace = receiver.Namespace ?? "" };

    // Every token can read this, so the error's text with its paths is left to MachineProblems.
    private static string? DescribeFault(ServerMember server)
    {
        if (server.Status != "alive") return $"Server {server.Name} does not respond.";
        if (server.DiskFill >= NodeKeys.FullDisk) return $"The disk of server {server.Name} is full.";
        return server.Log?.Fault is null ? null : $"Server {server.Name} cannot write to its disk.";
    }

    // A server that stops in order leaves the member list, but still counts towards the quorum.
    private static IEnumerable<string> DescribeStoppedVoters(ProblemFacts facts)
    {
        var logs = facts.Servers.Select(server => server.Log).OfType<ServerLog>().ToList();
        var voters = logs.MaxBy(log => log.LastEntry)?.Voters ?? [];
        var stopped = voters.Except(logs.Select(log => log.Address));
        return stopped.Select(address => $"Server {MachineProblems.FindMachineAt(facts, address) ?? address} is not running.");
    }

    private static IEnumerable<Problem> OfBackups(ProblemFacts facts)
    {
        if (!facts.HasBackupTarget) yield break;
        if (facts.RegionBackupProblem is { } failure)
        {
            var failed = Of(Severity.Error, "The backup of the region failed", failure);
            yield return failed with { Kind = ProblemKind.BackupFailed, Alert = AlertPolicy.Lasting("backup region") };
        }

        if (!facts.LacksRecoveryKeyCopy) yield break;
        const string Advice = "Get it with \"pbm operator recovery-key\", store it, and run: pbm operator recovery-key -confirm <copy>";
        yield return Of(Severity.Note, "Nobody has confirmed a copy of the recovery key. Backups cannot be read without it", Advice);
    }

    private static IEnumerable<Problem> OfAlertGap(ProblemFacts facts)
    {
        if (facts.AlertGap is not { } gap || facts.Now - gap.End > InterruptionProblems.ShownFor) yield break;
        var duration = GoDuration.Format(TimeSpan.FromSeconds(Math.Round((gap.End - gap.Start).TotalSeconds)));
        var reason = $"From {PeerCheck.Show(gap.Start)} to {PeerCheck.Show(gap.End)}, its servers were down, had no majority or could not write. "
            + "No alert could be sent, and services may have been down.";
        var alert = new AlertPolicy($"gap {gap.End.UtcTicks}", Incident: null) { IsLocal = true };
        yield return Of(Severity.Note, $"The region had no working leader for about {duration}", reason) with { Alert = alert };
    }

    private static IEnumerable<Problem> OfPools(ProblemFacts facts) =>
        from pool in facts.Pools
        where pool.Ledger.IsStopped()
        let title = $"Pool {pool.Name} has stopped autoscaling"
        select new Problem(ProblemKind.MachinesStopped, Severity.Error, pool.Name, title, pool.Ledger.Notes[^1].Text)
        {
            Details = "pbm node advice",
            Alert = AlertPolicy.Lasting($"machines {pool.Name}"),
        };

    private static Problem? OfFolder(Followed followed)
    {
        var source = followed.Source;
        var alert = AlertOf(followed);
        var hasFailed = followed.State is FollowState.Failed or FollowState.Invalid or FollowState.Unreachable;
        if (alert is null && !hasFailed) return null;
        var severity = hasFailed ? Severity.Warning : Severity.Unlisted;
        if (alert?.Delay == TimeSpan.Zero) severity = Severity.Error;
        return new Problem(ProblemKind.FollowFailed, severity, source.Name, $"GitOps folder {source.Name} is out of sync", followed.Reason)
        {
            Namespace = source.Namespace,
            Requirements = [.. source.AllNamespaces().Select(name => Requirement.InNamespace(name, Capabilities.ReadJob))],
            Alert = alert,
        };
    }

    // A service that fails after it was registered is reported as a deployment. Its folder is reported if other jobs keep waiting for it.
    private static AlertPolicy? AlertOf(Followed followed)
    {
        var incident = IncidentOf(followed);
        var jobs = followed.Status.Jobs;
        if (followed.State == FollowState.Unreachable) return new($"{incident} unreachable", incident) { Delay = FollowDelay };
        if (followed.State == FollowState.Invalid || jobs.Any(job => job.Phase == JobPhase.Failed && (job.IsRefused || job.Ends)))
            return new($"{incident} {followed.Status.Commit?.Id}", incident) { IsLocal = true };
        var isWaiting = followed.State == FollowState.Applying || (followed.State == FollowState.Failed && jobs.Any(job => job.Phase == JobPhase.Pending));
        return isWaiting ? new($"{incident} waiting", incident) { Delay = FollowDelay } : null;
    }

    private static string IncidentOf(Followed followed) => $"follow {followed.Source.Id}";

    private static Problem Of(Severity severity, string title, string reason) => new(ProblemKind.Region, severity, Subject, title, reason);
}
