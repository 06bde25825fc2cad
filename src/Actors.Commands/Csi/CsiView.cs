using Actors.Commands.CommandLine;
using Actors.Commands.Terminal;
using Actors.Commands.Volumes;

namespace Actors.Commands.Csi;

/// <summary>Shows storage plugins, their volumes and their snapshots.</summary>
internal static class CsiView
{
    public static string Volumes(IEnumerable<ApiCsiVolume> volumes) => Columns.Table([
        ["ID", "Name", "Namespace", "Plugin ID", "Schedulable", "Access Mode"],
        .. volumes.Select(volume => Output.Row(volume.Id, volume.Name, volume.Namespace, volume.PluginId, Output.Word(volume.Schedulable), volume.AccessMode))]);

    public static string Volume(Invocation invocation, ApiCsiVolume volume)
    {
        var facts = Columns.Pairs([
            ("ID", volume.Id),
            ("Name", volume.Name),
            ("Namespace", volume.Namespace),
            ("External ID", volume.ExternalId),
            ("Plugin ID", volume.PluginId),
            ("Provider", volume.Provider),
            ("Version", volume.ProviderVersion),
            ("Capacity", Size(volume.Capacity)),
            ("Schedulable", Output.Word(volume.Schedulable)),
            .. CountsOf(volume),
            ("Access Mode", volume.AccessMode),
            ("Attachment Mode", volume.AttachmentMode),
            ("File System", volume.FileSystem),
            ("Mount Flags", volume.HasMountFlags ? "[REDACTED]" : ""),
            ("Topologies", string.Join("; ", volume.Topologies.Select(Segments))),
        ]);
        var attachments = volume.Attachments.Count == 0 ? "No attachments" : Columns.Table([
            ["Node ID", "State", "Description"],
            .. volume.Attachments.Select(attachment => Output.Row(ShortId(invocation, attachment.NodeId), attachment.State, attachment.Description))]);
        return string.Join("\n\n", [
            facts,
            Section(invocation, "Capabilities", VolumeView.Capabilities(volume.RequestedCapabilities)),
            Section(invocation, "Attachments", attachments),
            Section(invocation, "Allocations", VolumeView.Allocations(invocation, volume.Allocations))]);
    }

    public static string Plugins(IEnumerable<ApiCsiPlugin> plugins) => Columns.Table([
        ["ID", "Provider", "Controllers Healthy/Expected", "Nodes Healthy/Expected"],
        .. plugins.Select(plugin => Output.Row(
            plugin.Id, plugin.Provider, $"{plugin.ControllersHealthy}/{plugin.ControllersExpected}", $"{plugin.NodesHealthy}/{plugin.NodesExpected}"))]);

    public static string Plugin(Invocation invocation, ApiCsiPlugin plugin)
    {
        var capabilities = plugin.Controllers.Concat(plugin.Nodes).SelectMany(instance => instance.Value.Capabilities).Distinct();
        var facts = Columns.Pairs([
            ("ID", plugin.Id),
            ("Provider", plugin.Provider),
            ("Version", plugin.Version),
            .. CountsOf(plugin),
            ("Capabilities", string.Join(", ", capabilities)),
        ]);
        var instances = plugin.Controllers.Count + plugin.Nodes.Count == 0 ? "No instance has started" : Columns.Table([
            ["Node ID", "Type", "Healthy", "Topology", "Description"],
            .. plugin.Controllers.Select(instance => RowOf("controller", instance.Name, instance.Value)),
            .. plugin.Nodes.Select(instance => RowOf("node", instance.Name, instance.Value))]);
        return string.Join("\n\n", [
            facts,
            Section(invocation, "Instances", instances),
            Section(invocation, "Allocations", VolumeView.Allocations(invocation, plugin.Allocations))]);

        IReadOnlyList<string> RowOf(string type, string node, ApiCsiInstance instance) =>
            Output.Row(ShortId(invocation, node), type, Output.Word(instance.Healthy), Segments(instance.Topology), instance.HealthDescription);
    }

    public static string Snapshots(IEnumerable<ApiCsiSnapshot> snapshots, TimeProvider clock) => Columns.Table([
        ["Snapshot ID", "External Volume ID", "Size", "Create Time", "Ready"],
        .. snapshots.Select(snapshot => Output.Row(
            snapshot.Id, snapshot.ExternalSourceVolumeId, Size(snapshot.SizeBytes), Times.Show(snapshot.CreateTime, clock), Output.Word(snapshot.IsReady)))]);

    private static (string Name, string Value)[] CountsOf(ApiCsiObject found) =>
    [
        ("Controllers Healthy", $"{found.ControllersHealthy}"),
        ("Controllers Expected", $"{found.ControllersExpected}"),
        ("Nodes Healthy", $"{found.NodesHealthy}"),
        ("Nodes Expected", $"{found.NodesExpected}"),
    ];

    // Some providers report no size.
    private static string Size(long bytes) => bytes > 0 ? UsageView.Size(bytes) : "";

    private static string Segments(ApiCsiTopology? topology) => string.Join(", ", topology?.Segments.Select(segment => $"{segment.Name}={segment.Value}") ?? []);

    private static string ShortId(Invocation invocation, string id) => Output.Id(id, invocation.Flags.IsOn("verbose"));

    private static string Section(Invocation invocation, string heading, string text) => $"{Output.Heading(invocation, heading)}\n{text}";
}
