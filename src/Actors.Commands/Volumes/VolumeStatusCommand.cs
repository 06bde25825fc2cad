using Actors.Commands.CommandLine;
using Actors.Commands.Csi;
using Actors.Commands.Http;
using Actors.State.Csi;

namespace Actors.Commands.Volumes;

/// <summary><c>pbm volume status</c>.</summary>
internal static class VolumeStatusCommand
{
    public static Command Make() => new(
        "volume status",
        "[volume]",
        "List volumes, or show the status, allocations and backups of one. With -json or -t, the list has only host volumes, unless -type is csi.",
        [
            VolumeTypes.Flag,
            Flag.Text("node", "id", "Filter by node."),
            Flag.Text("node-pool", "name", "Filter by node pool. Only host volumes have one."),
            Output.Verbose,
            Output.Json,
            Output.Template,
        ],
        0,
        1,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        if (invocation.Arguments.Count == 0)
            return await ListAsync(invocation, api).ConfigureAwait(false);

        if (await CsiLookup.FindAsync(invocation, api, isExact: false).ConfigureAwait(false) is { } csi)
        {
            await CsiVolumeCommands.ShowAsync(invocation, api, csi).ConfigureAwait(false);
            return 0;
        }

        var found = await VolumeLookup.OneAsync(api, invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        var volume = await api.Volumes.GetAsync(found.Id, found.Namespace, invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, volume))
            return 0;
        await invocation.Cli.Out.WriteLineAsync(VolumeView.Whole(invocation, volume)).ConfigureAwait(false);
        var data = await api.Volumes.ListStatusAsync(volume.Namespace, invocation.Cancellation, volume.Id).ConfigureAwait(false);
        foreach (var status in data)
            invocation.Cli.Out.WriteLine(invocation.Cli.QualifyHints(VolumeDataView.Whole(invocation, status)));
        VolumeDataView.Warn(invocation.Cli, data);
        return 0;
    }

    private static async Task<int> ListAsync(Invocation invocation, ApiClient api)
    {
        var type = VolumeTypes.Of(invocation);
        var node = invocation.Flags.Text("node") is { } prefix ? await Lookup.IdAsync(api, ThingKind.Node, prefix, invocation.Cancellation).ConfigureAwait(false) : null;
        if (type == VolumeTypes.Csi)
        {
            await ListCsiAsync(invocation, api, node).ConfigureAwait(false);
            return 0;
        }

        var listsBoth = type is null && !Output.IsRaw(invocation) && !invocation.Flags.Has("node-pool");
        var csi = listsBoth ? await CsiLookup.IfAllowedAsync(api.Csi.ListVolumesAsync(null, invocation.Cancellation, nodeId: node)).ConfigureAwait(false) : [];
        try
        {
            await ListHostAsync(invocation, api, node).ConfigureAwait(false);
        }
        catch (ApiException e) when (e.IsForbidden && csi.Count > 0)
        {
            invocation.Cli.Out.WriteLine("This token may not list host volumes.");
        }

        if (csi.Count > 0) invocation.Cli.Out.WriteLine($"\n{Output.Heading(invocation, "CSI Volumes")}\n{CsiView.Volumes(csi)}\n\n{CsiTexts.NoBackups}");
        return 0;
    }

    private static async Task ListCsiAsync(Invocation invocation, ApiClient api, string? node)
    {
        if (invocation.Flags.Has("node-pool")) throw new UsageException("-node-pool is only for host volumes");
        var volumes = await api.Csi.ListVolumesAsync(null, invocation.Cancellation, nodeId: node).ConfigureAwait(false);
        if (Output.TryRaw(invocation, volumes))
            return;
        invocation.Cli.Out.WriteLine(volumes.Count == 0 ? "No CSI volumes" : $"{CsiView.Volumes(volumes)}\n\n{CsiTexts.NoBackups}");
        await OtherNamespaces.MentionAsync(invocation, api, (all, cancellation) => api.Csi.ListVolumesAsync(all, cancellation), "volumes").ConfigureAwait(false);
    }

    private static async Task ListHostAsync(Invocation invocation, ApiClient api, string? node)
    {
        var pool = invocation.Flags.Text("node-pool");
        var volumes = await api.Volumes.ListAsync(null, invocation.Cancellation, nodeId: node, nodePool: pool).ConfigureAwait(false);
        if (Output.TryRaw(invocation, volumes))
            return;
        await invocation.Cli.Out.WriteLineAsync(volumes.Count == 0 ? "No dynamic host volumes" : VolumeView.Table(volumes, invocation.Flags.IsOn("verbose"))).ConfigureAwait(false);
        var data = await api.Volumes.ListStatusAsync(null, invocation.Cancellation).ConfigureAwait(false);
        var listed = data.IntersectBy(volumes.Select(volume => volume.Id), volume => volume.Id).ToList();
        VolumeDataView.ShowStandbys(invocation, listed);
        VolumeDataView.Warn(invocation.Cli, listed);
        await OtherNamespaces.MentionAsync(invocation, api, (all, cancellation) => api.Volumes.ListAsync(all, cancellation), "volumes").ConfigureAwait(false);
    }
}
