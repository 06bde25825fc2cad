using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Contracts.Text;

namespace Actors.Commands.Csi;

internal static class VolumeSnapshotCommands
{
    public static Command MakeCreate() => new(
        "volume snapshot create",
        "<volume> <name>",
        "Have the provider of a CSI volume take a snapshot. Tasks keep running, so the snapshot is like the disk after a power failure.",
        [
            Flag.List("parameter", "key=value", "Parameter for the plugin. Can be repeated."),
            CsiSecrets.Flag,
            Output.Verbose,
            Output.Json,
            Output.Template,
        ],
        2,
        2,
        CreateAsync);

    public static Command MakeDelete() => new(
        "volume snapshot delete",
        "<plugin> <snapshot>",
        "Have the provider of a storage plugin delete a snapshot.",
        [CsiSecrets.Flag, CsiVolumeCommands.Yes],
        2,
        2,
        DeleteAsync);

    public static Command MakeList() => new(
        "volume snapshot list",
        "",
        "List the snapshots that the provider of a storage plugin has.",
        [
            Flag.Text("plugin", "id", "ID or ID prefix of the plugin. Required if there are several."),
            CsiSecrets.Flag,
            Flag.Number("per-page", "count", "Number of snapshots on a page."),
            Flag.Text("page-token", "token", "Where the page begins."),
            Output.Verbose,
            Output.Json,
            Output.Template,
        ],
        0,
        0,
        ListAsync);

    private static async Task<int> CreateAsync(Invocation invocation)
    {
        var parameters = invocation.Flags.Pairs("parameter");
        var secrets = CsiSecrets.Read(invocation);
        using var api = new ApiClient(invocation);
        var volume = await CsiLookup.OneAsync(invocation, api, isExact: false, "To back it up: pbm volume backup");
        var created = await api.Csi.CreateSnapshotAsync(volume, invocation.Arguments[1], parameters, secrets, invocation.Cancellation);
        if (!Output.TryRaw(invocation, created)) invocation.Cli.Out.WriteLine(CsiView.Snapshots(created.Snapshots, invocation.Cli.Time));
        return 0;
    }

    private static async Task<int> DeleteAsync(Invocation invocation)
    {
        var (plugin, id) = (invocation.Arguments[0], invocation.Arguments[1]);
        var secrets = CsiSecrets.ReadForHeader(invocation);
        using var api = new ApiClient(invocation);
        if (invocation.Cli.IsInteractive) Confirmation.Demand(invocation, $"Delete snapshot {id}?");
        await api.Csi.DeleteSnapshotAsync(plugin, id, secrets, invocation.Cancellation);
        invocation.Cli.Out.WriteLine($"Deleted snapshot \"{id}\"");
        return 0;
    }

    private static async Task<int> ListAsync(Invocation invocation)
    {
        var secrets = CsiSecrets.ReadForHeader(invocation);
        using var api = new ApiClient(invocation);
        var plugin = invocation.Flags.Text("plugin") is { } prefix
            ? await CsiLookup.PluginIdAsync(api, prefix, invocation.Cancellation)
            : await FindOnlyPluginAsync(api, invocation.Cancellation);
        var page = await api.Csi.ListSnapshotsAsync(plugin, Output.PageOf(invocation.Flags), secrets, invocation.Cancellation);
        if (Output.TryRaw(invocation, page)) return 0;

        invocation.Cli.Out.WriteLine(page.Snapshots.Count == 0 ? "No snapshots" : CsiView.Snapshots(page.Snapshots, invocation.Cli.Time));
        if (page.NextToken.Length > 0) invocation.Cli.Out.WriteLine($"\nThere is more. To see the next page, use -page-token {ShellWord.Quote(page.NextToken)}");
        return 0;
    }

    private static async Task<string> FindOnlyPluginAsync(ApiClient api, CancellationToken cancellation) => await api.Csi.ListPluginsAsync(cancellation) switch
    {
        [] => throw new CommandFailedException("There are no CSI plugins. To list the backups of a host volume: pbm volume status <volume>"),
        [var one] => one.Id,
        var several => throw new UsageException($"-plugin is required, because there are several: {string.Join(", ", several.Select(plugin => plugin.Id))}"),
    };
}
