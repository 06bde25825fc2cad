using Actors.Commands.CommandLine;
using Actors.Commands.Http;

namespace Actors.Commands.Volumes;

/// <summary><c>pbm volume status</c>.</summary>
internal static class VolumeStatusCommand
{
    public static Command Make() => new(
        "volume status",
        "[volume]",
        "List volumes, or show the status, allocations and backups of one.",
        [
            VolumeTypes.Flag,
            Flag.Text("node", "id", "Filter by node."),
            Flag.Text("node-pool", "name", "Filter by node pool."),
            Output.Verbose,
            Output.Json,
            Output.Template,
        ],
        0,
        1,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        VolumeTypes.Check(invocation);
        using var api = new ApiClient(invocation);
        if (invocation.Arguments.Count == 0)
            return await ListAsync(invocation, api).ConfigureAwait(false);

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
        var node = invocation.Flags.Text("node") is { } prefix ? await Lookup.IdAsync(api, ThingKind.Node, prefix, invocation.Cancellation).ConfigureAwait(false) : null;
        var pool = invocation.Flags.Text("node-pool");
        var volumes = await api.Volumes.ListAsync(null, invocation.Cancellation, nodeId: node, nodePool: pool).ConfigureAwait(false);
        if (Output.TryRaw(invocation, volumes))
            return 0;
        await invocation.Cli.Out.WriteLineAsync(volumes.Count == 0 ? "No dynamic host volumes" : VolumeView.Table(volumes, invocation.Flags.IsOn("verbose"))).ConfigureAwait(false);
        var data = await api.Volumes.ListStatusAsync(null, invocation.Cancellation).ConfigureAwait(false);
        var listed = data.IntersectBy(volumes.Select(volume => volume.Id), volume => volume.Id).ToList();
        VolumeDataView.ShowStandbys(invocation, listed);
        VolumeDataView.Warn(invocation.Cli, listed);
        await OtherNamespaces.MentionAsync(invocation, api, (all, cancellation) => api.Volumes.ListAsync(all, cancellation), "volumes").ConfigureAwait(false);
        return 0;
    }
}
