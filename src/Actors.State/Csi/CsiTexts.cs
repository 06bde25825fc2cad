using Actors.Contracts.Csi;
using Actors.Contracts.Nodes;
using Actors.Contracts.Text;

namespace Actors.State.Csi;

/// <summary>The explanations that errors, task events and problems share.</summary>
public static class CsiTexts
{
    public const string NoBackups = "Actors does not back up CSI volumes. Use the snapshots or backups of the storage provider.";

    public const string AfterRestore =
        "Restored CSI volumes get no new writer until you confirm them. "
        + "Connect the agent of every machine that is on, and then run: pbm volume confirm -namespace '*'";

    /// <summary>Why a node still has a volume, and what a person can do. The last sentence has no full stop, because it can end in a command.</summary>
    public static string DescribeHold(RegionState region, CsiVolume volume, CsiAttachment attachment)
    {
        var name = attachment.NodeName;
        var isDetaching = attachment.State == CsiAttachmentState.Detaching;
        var action = isDetaching ? "detach it from" : "attach it to";
        if (attachment.Problem is { } problem) return $"Plugin {volume.PluginId} cannot {action} node {name}: {problem}";
        if (isDetaching) return $"It is being detached from node {name}";

        var node = region.FindNode(attachment.NodeId);
        var detach = DetachCommand(volume, attachment);
        if (node is null || AttachmentRules.IsAway(node))
            return $"Node {name} is down, and its tasks may still be running. Start its agent, or make sure that the machine is off and run: {detach}";

        if (node.MountsOf(volume).FirstOrDefault() is not { } mount) return $"It is attached to node {name}";
        var holder = DescribeMount(node, mount);
        if (!IsStuck(mount)) return holder;
        var isLeftBehind = node.NodeServiceOf(volume.PluginId) is null && node.Eligibility == NodeEligibility.Ineligible;
        var remedy = isLeftBehind ? "Make the node eligible so that its plugin returns" : "Repair its plugin";
        return $"{holder}. {remedy}, or unmount the volume there and run: {detach}";
    }

    /// <summary>The last sentence has no full stop, because it ends in a command.</summary>
    public static string DescribeUnconfirmed(string volumeNamespace, string id) =>
        "The servers were restored from older state, so a node may use the volume without their knowledge. "
        + $"Connect the agent of every machine that is on, and then run: pbm volume confirm {ShellWord.InNamespace(volumeNamespace, id)}";

    public static string DescribeUnconfirmed(CsiVolume volume) => DescribeUnconfirmed(volume.Namespace, volume.Id);

    public static string AdviseOnUnrecordedAttachment(CsiVolume volume) =>
        "If the provider has attached it to a machine that no longer uses it, detach it with the provider's tools, or run: "
        + $"pbm volume detach -force {ShellWord.InNamespace(volume.Namespace, volume.Id)} <that node>";

    public static string NoController(string pluginId) => $"no healthy controllers for CSI plugin: {pluginId}";

    public static string LacksCapability(CsiVolume volume, CsiAccess access) =>
        $"CSI volume {volume.Id} has no capability with access_mode {access.AccessMode} and attachment_mode {access.AttachmentMode}";

    public static string DetachCommand(CsiVolume volume, CsiAttachment attachment) =>
        $"pbm volume detach {ShellWord.InNamespace(volume.Namespace, volume.Id)} {attachment.NodeId.Short}";

    internal static string DescribeMount(Node node, CsiMount mount)
    {
        if (IsStuck(mount)) return $"Node {node.Name} cannot unmount it: {mount.Problem!.TrimEnd('.')}";
        if (mount.State == CsiMountState.Releasing) return $"Node {node.Name} is unmounting it";
        if (mount.Problem is { } problem) return $"Node {node.Name} cannot mount it: {problem.TrimEnd('.')}";
        return $"Allocation {mount.AllocationId.Short} on node {node.Name} has it";
    }

    private static bool IsStuck(CsiMount mount) => mount is { State: CsiMountState.Releasing, Problem: not null };
}
