using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Csi;
using Actors.Contracts.Nodes;
using Actors.Contracts.Text;
using Actors.State;
using Actors.State.Csi;

namespace Actors.Server.Problems;

/// <summary>CSI volumes that cannot be mounted, released or deleted, and plugins that are unhealthy.</summary>
internal static class CsiProblems
{
    /// <summary>Cloud providers need about this long to move a disk.</summary>
    private static readonly TimeSpan UsualWait = TimeSpan.FromMinutes(1);

    /// <summary>Longer than a call of a plugin can take.</summary>
    private static readonly TimeSpan LongestDeletion = TimeSpan.FromMinutes(3);

    public static IEnumerable<Problem> Find(ProblemFacts facts)
    {
        var state = facts.State;
        var volumes = state.Operator.CsiVolumes.Values.Where(volume => facts.Only is null || facts.Only.Id.Namespace == volume.Namespace).ToList();
        var ofVolumes = volumes.SelectMany(volume => OfVolume(state, volume, facts.Now));
        if (facts.Only is not null) return ofVolumes;
        var unconfirmed = volumes.Where(volume => volume.IsUnconfirmed).GroupBy(volume => volume.Namespace).Select(OfUnconfirmed);
        var backups = volumes.GroupBy(volume => volume.Namespace).Select(OfBackups);
        return [.. ofVolumes, .. unconfirmed, .. OfPlugins(state, facts.Now), .. backups];
    }

    private static List<Problem> OfVolume(RegionState state, CsiVolume volume, DateTimeOffset now)
    {
        if (volume.IsDeleting && now - volume.ModifyTime > LongestDeletion)
        {
            var advice = $"Its plugin has not confirmed the deletion. Repeat it: pbm volume delete {ArgumentOf(volume)}";
            return [Of(volume, "deletion", $"Volume {NameOf(volume)} is not deleted yet", advice)];
        }

        // The problem of a waiting job says what holds the volume.
        List<Problem> waiting = [.. OfWaiting(state, volume, now)];
        if (waiting.Count > 0 || volume.IsUnconfirmed) return waiting;
        return [.. volume.Attachments.Where(attachment => IsStuck(state, volume, attachment, now)).Select(OfStuck)];

        Problem OfStuck(CsiAttachment attachment)
        {
            var title = $"Volume {NameOf(volume)} is still attached to node {attachment.NodeName}";
            return Of(volume, $"node {attachment.NodeId}", title, CsiTexts.DescribeHold(state, volume, attachment));
        }
    }

    private static IEnumerable<Problem> OfWaiting(RegionState state, CsiVolume volume, DateTimeOffset now) =>
        from node in state.Nodes
        where node is { Status: NodeStatus.Ready, CsiMounts: not null }
        from mount in node.MountsOf(volume)
        let allocation = state.FindAllocation(mount.AllocationId)
        where allocation is { Terminal: false }
        let reason = mount.Problem ?? FindWait(state, volume, node, mount, allocation, now)
        where reason is not null
        group reason by allocation.JobId into reasons
        select OfJob(reasons.Key, volume, reasons.First());

    private static string? FindWait(RegionState state, CsiVolume volume, Node node, CsiMount mount, Allocation allocation, DateTimeOffset now)
    {
        // After a reboot or a lapsed lease, a task waits for a volume that was granted before.
        var waitsAgain = allocation.TaskStates.Values.Any(task => task.Events is [.., { Type: TaskEventTypes.WaitingForVolume }]);
        if (mount.State != CsiMountState.Requested && !waitsAgain) return null;
        var isLate = now - allocation.CreateTime > UsualWait;
        return isLate || state.WithAliases(volume).Any(IsBlocked) ? CsiGrants.FindWait(state, volume, node, mount) : null;

        bool IsBlocked(CsiVolume alias) => alias.IsUnconfirmed || alias.Attachments.Any(attachment => AttachmentRules.IsBlocked(state, alias, attachment));
    }

    private static bool IsStuck(RegionState state, CsiVolume volume, CsiAttachment attachment, DateTimeOffset now)
    {
        if (attachment.State == CsiAttachmentState.Detaching) return attachment.Problem is not null || now - attachment.Since > UsualWait;
        var isInUse = state.ClaimsOn(attachment.NodeId, volume).Any(claim => !claim.Allocation.Terminal);
        return !isInUse && AttachmentRules.IsBlocked(state, volume, attachment);
    }

    private static IEnumerable<Problem> OfPlugins(RegionState state, DateTimeOffset now) =>
        from node in state.Nodes
        where node.Status == NodeStatus.Ready
        from plugin in node.CsiPlugins ?? []
        where !plugin.IsHealthy && now - plugin.UpdateTime > UsualWait
        let title = $"Storage plugin {plugin.PluginId} is unhealthy on node {node.Name}"
        select new Problem(ProblemKind.VolumeStuck, Severity.Error, node.Name, title, $"{plugin.HealthDescription.TrimEnd('.')}.")
        {
            Details = $"pbm plugin status {ShellWord.Quote(plugin.PluginId)}",
            Alert = AlertPolicy.Lasting($"csi plugin {plugin.PluginId} {node.Name}"),
        };

    private static Problem OfUnconfirmed(IGrouping<string, CsiVolume> volumes)
    {
        var title = $"{SubjectOf(volumes)} not confirmed yet{ProblemTexts.In(volumes.Key)}";
        return new Problem(ProblemKind.VolumeStuck, Severity.Warning, "volumes", title, CsiTexts.AfterRestore)
        {
            Namespace = volumes.Key,
            Alert = AlertPolicy.Lasting($"csi confirmation {volumes.Key}") with { Delay = UsualWait },
        };
    }

    private static Problem OfBackups(IGrouping<string, CsiVolume> volumes)
    {
        var title = $"{SubjectOf(volumes)} kept by a storage provider{ProblemTexts.In(volumes.Key)}";
        return new Problem(ProblemKind.VolumeStuck, Severity.Note, "volumes", title, CsiTexts.NoBackups) { Namespace = volumes.Key };
    }

    private static Problem OfJob(JobId job, CsiVolume volume, string reason) =>
        Of(volume, $"job {job.Id}", $"Job {job.Name()} waits for volume {volume.Id}", reason) with { Severity = Severity.Error, Jobs = [job] };

    /// <param name="incident">Tells the problems of one volume apart.</param>
    private static Problem Of(CsiVolume volume, string incident, string title, string reason) => new(ProblemKind.VolumeStuck, Severity.Warning, volume.Id, title, reason)
    {
        Alert = AlertPolicy.Lasting($"csi volume {volume.Key} {incident}") with { Delay = UsualWait },
        Namespace = volume.Namespace,
        Details = $"pbm volume status {ArgumentOf(volume)}",
    };

    private static string SubjectOf(IEnumerable<CsiVolume> volumes) => volumes.ToList() is [var one] ? $"Volume {one.Id} is" : $"{volumes.Count()} volumes are";

    private static string ArgumentOf(CsiVolume volume) => ShellWord.InNamespace(volume.Namespace, volume.Id);

    private static string NameOf(CsiVolume volume) => volume.Id + ProblemTexts.In(volume.Namespace);
}
