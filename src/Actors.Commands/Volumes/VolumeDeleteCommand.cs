using Actors.Commands.CommandLine;
using Actors.Commands.Csi;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands.Volumes;

/// <summary><c>pbm volume delete</c>.</summary>
internal static class VolumeDeleteCommand
{
    public static Command Make() => new(
        "volume delete",
        "<volume>",
        "Delete a volume and its data. It must not be in use. The directory of a registered host volume is kept, but a CSI volume is always destroyed.",
        [
            VolumeTypes.Flag,
            Flag.Switch("force", "Delete a host volume even if its node is unreachable. The files are deleted 7 days after the node returns."),
            CsiSecrets.Flag,
            CsiVolumeCommands.Yes,
        ],
        1,
        1,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        if (await CsiLookup.FindAsync(invocation, api, isExact: true).ConfigureAwait(false) is { } csi)
        {
            await CsiVolumeCommands.DeleteAsync(invocation, api, csi).ConfigureAwait(false);
            return 0;
        }

        var volume = await VolumeLookup.ExactAsync(api, invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        if (invocation.Cli.IsInteractive) await ConfirmAsync(invocation, api, volume).ConfigureAwait(false);
        try
        {
            await api.Volumes.DeleteAsync(volume, invocation.Flags.IsOn("force"), invocation.Cancellation).ConfigureAwait(false);
        }
        catch (ApiException e) when (e.IsNodeUnreachable)
        {
            throw new CommandFailedException(
                $"{e.Body}. To delete the volume without its node, use -force. Its files are then erased 7 days after the node returns.", 1, e);
        }

        await invocation.Cli.Out.WriteLineAsync($"Successfully deleted volume \"{volume.Id}\"!").ConfigureAwait(false);
        return 0;
    }

    private static async Task ConfirmAsync(Invocation invocation, ApiClient api, ApiVolume volume)
    {
        foreach (var data in await api.Volumes.ListStatusAsync(volume.Namespace, invocation.Cancellation, volume.Id).ConfigureAwait(false))
        {
            var backup = VolumeDataView.LastBackup(data, invocation.Cli.Time);
            invocation.Cli.Out.WriteLine(
                Columns.Pairs([("Node", data.NodeName), ("Used by jobs", VolumeDataView.Jobs(data)), ("Last backup", backup)]));
            invocation.Cli.Out.Write(VolumeDataView.Copies(invocation, data));
        }

        Confirmation.Demand(invocation, $"Delete volume {volume.Name}{(volume.PluginId.Length > 0 ? " and its files" : "")}?");
    }
}
