using Actors.Commands.CommandLine;
using Actors.Commands.Terminal;

namespace Actors.Commands.Volumes;

/// <summary>Shows host volumes.</summary>
internal static class VolumeView
{
    /// <summary>Several, in a table.</summary>
    public static string Table(IEnumerable<ApiVolume> volumes, bool whole) => Columns.Table([
        ["ID", "Name", "Namespace", "Plugin ID", "Node ID", "Node Pool", "State"],
        .. volumes.Select(volume => Output.Row(
            Output.Id(volume.Id, whole), volume.Name, volume.Namespace, volume.PluginId, Output.Id(volume.NodeId, whole), volume.NodePool, volume.State))]);

    /// <summary>One, with how it may be used and who uses it.</summary>
    public static string Whole(Invocation invocation, ApiVolume volume)
    {
        var text = Columns.Pairs([
            ("ID", volume.Id),
            ("Name", volume.Name),
            ("Namespace", volume.Namespace),
            ("Plugin ID", volume.PluginId),
            ("Node ID", volume.NodeId),
            ("Node Pool", volume.NodePool),
            ("Capacity", volume.CapacityBytes is > 0 and var bytes ? $"{bytes} B" : ""),
            ("State", volume.State),
            ("Host Path", volume.HostPath),
        ]);
        text += "\n\n" + Output.Heading(invocation, "Capabilities") + "\n" + Capabilities(volume.RequestedCapabilities);
        return text + "\n\n" + Output.Heading(invocation, "Allocations") + "\n" + Allocations(invocation, volume.Allocations);
    }

    public static string Capabilities(IEnumerable<ApiVolumeCapability> capabilities) => Columns.Table([
        ["Access Mode", "Attachment Mode"],
        .. capabilities.Select(capability => Output.Row(capability.AccessMode, capability.AttachmentMode))]);

    public static string Allocations(Invocation invocation, IReadOnlyList<ApiAllocation> claims)
    {
        var whole = invocation.Flags.IsOn("verbose");
        return claims.Count == 0 ? "No allocations placed" : Columns.Table([
            ["ID", "Node ID", "Job ID", "Task Group", "Desired", "Status"],
            .. claims.Select(claim => Output.Row(
                Output.Id(claim.Id, whole), Output.Id(claim.NodeId, whole), claim.JobId, claim.TaskGroup, claim.DesiredStatus, claim.ClientStatus))]);
    }
}
