using Actors.Contracts;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.Operations.Volumes;
using Actors.Server.Alerts;
using Actors.State;
using Actors.State.Access;
using Actors.State.Volumes;

namespace Actors.Server.Problems;

/// <summary>Backups that failed, are overdue or cannot be restored, standbys that are behind, and data that waits for a person.</summary>
internal static class VolumeProblems
{
    /// <summary>Long enough to give the standby of a lost machine another node, and to copy a small database there.</summary>
    private static readonly TimeSpan CatchUpDelay = TimeSpan.FromMinutes(5);

    public static IEnumerable<Problem> Find(ProblemFacts facts) =>
        from volume in facts.State.Operator.HostVolumes.Values
        where facts.Only is null || facts.Only.Id.Namespace == volume.Namespace
        from problem in new[] { OfCopies(facts, volume), OfStandby(facts, volume), OfBackups(facts, volume), OfUse(facts.State, volume) }.OfType<Problem>()
        select problem;

    private static Problem? OfCopies(ProblemFacts facts, HostVolume volume)
    {
        var state = facts.State;
        if (VolumeCopies.Problem(state, volume) is not { } reason) return OfUnreachableCopy(facts, volume);
        var problem = Of(state, volume, Severity.Error, $"The data of volume {NameOf(volume)} needs a decision", $"{reason}.");
        problem = problem with { Alert = AlertPolicy.Lasting($"data {volume.Id}") };
        return reason == SetupRules.Problem(state, volume) ? ForReadersOfJobs(problem) : problem;
    }

    // An open decision is not resolved by the absence of the copy's node.
    private static Problem? OfUnreachableCopy(ProblemFacts facts, HostVolume volume)
    {
        var incident = $"data {volume.Id}";
        if (!facts.OpenIncidents.ContainsKey(AlertLedger.Hash(incident))) return null;
        var state = facts.State;
        var absent = state.Nodes.Where(node => node.Status != NodeStatus.Ready);
        if (!absent.SelectMany(node => node.VolumeCopies ?? []).Any(copy => copy.VolumeId == volume.Id)) return null;
        var problem = Of(state, volume, Severity.Unlisted, $"A copy of volume {NameOf(volume)} is unreachable", "A node with a copy of its data is away.");
        return problem with { Alert = AlertPolicy.Holding(incident) };
    }

    // The incident lasts until a standby is in sync, also through a takeover.
    private static Problem? OfStandby(ProblemFacts facts, HostVolume volume)
    {
        var state = facts.State;
        if (volume.Data?.Standby is not { Phase: not StandbyPhase.InSync } standby || !state.WantsStandby(volume) || state.IsIdle(volume)) return null;
        var isLate = StandbyTexts.Problem(state, volume, facts.Now) is not null;
        var delay = standby.Problem is null ? CatchUpDelay : TimeSpan.Zero;
        var title = $"The {(standby.Files is null ? "database" : "data")} in volume {NameOf(volume)} has only one copy";
        var problem = Of(state, volume, isLate ? Severity.Error : Severity.Unlisted, title, $"{StandbyTexts.Describe(state, volume, now: null)}.");
        var alert = AlertPolicy.Lasting($"standby {volume.Id}") with { Delay = isLate ? delay : AlertPolicy.Never, Settle = ServiceProblems.Settle };
        return ForReadersOfJobs(problem with { Alert = alert });
    }

    private static Problem? OfBackups(ProblemFacts facts, HostVolume volume)
    {
        var state = facts.State;
        var missing = BackupInventory.Problem(volume);
        if ((missing ?? BackupRules.Problem(volume, facts.HasBackupTarget, facts.Now)) is not { } reason) return null;
        if (missing is null && !facts.HasBackupTarget) return Of(state, volume, Severity.Warning, $"Volume {NameOf(volume)} has no backup", $"{reason}.");
        var title = missing is null ? $"The backups of volume {NameOf(volume)} need attention" : $"Backups of volume {NameOf(volume)} are missing";
        return Of(state, volume, Severity.Error, title, $"{reason}.\nIt is on node {state.NodeNameOf(volume)}.") with
        {
            Machine = state.NodeNameOf(volume),
            Alert = AlertPolicy.Lasting($"backup {volume.Id}"),
        };
    }

    private static Problem? OfUse(RegionState state, HostVolume volume)
    {
        if (UnusedData.Find(state, volume) is not { } unused) return null;
        var title = unused.Text.TrimEnd('.') + ProblemTexts.In(volume.Namespace);
        return ForReadersOfJobs(Of(state, volume, unused.IsProblem ? Severity.Error : Severity.Note, title, unused.Advice)) with
        {
            Jobs = [.. state.JobsOfNamespace(volume.Namespace).Select(job => job.Id).Where(job => UnusedData.HasRunOn(job, volume))],
            Alert = unused.IsProblem ? AlertPolicy.Lasting($"use {volume.Id}") with { Delay = CatchUpDelay } : null,
        };
    }

    private static Problem Of(RegionState state, HostVolume volume, Severity severity, string title, string reason) =>
        new(ProblemKind.BackupFailed, severity, volume.Name, title, reason)
        {
            Namespace = volume.Namespace,
            Jobs = [.. state.UsersOf(volume).Select(user => new JobId(volume.Namespace, user.Job.Id)).Distinct()],
            Details = $"pbm volume status {VolumeTexts.Argument(volume)}",
            Requirements = [Requirement.InNamespace(volume.Namespace, Capabilities.HostVolumeRead)],
        };

    // These texts name no path and no target of backups.
    private static Problem ForReadersOfJobs(Problem problem) =>
        problem with { Requirements = [Requirement.InNamespace(problem.Namespace, Capabilities.HostVolumeRead, Capabilities.ReadJob)] };

    private static string NameOf(HostVolume volume) => volume.Name + ProblemTexts.In(volume.Namespace);
}
