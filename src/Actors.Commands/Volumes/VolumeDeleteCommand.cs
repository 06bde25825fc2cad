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
        "Delete a volume that is not in use. The node of a host volume keeps its files for 7 days, and \"pbm volume undelete\" brings it back. "
        + "The directory of a registered host volume stays, but a CSI volume is always destroyed.",
        [
            VolumeTypes.Flag,
            Flag.Switch("force", "Delete a host volume even if its node is unreachable. The files are deleted 7 days after the node returns."),
            Flag.Switch("destroy", "Delete the files of a host volume at once, also of one that was deleted earlier. This cannot be undone."),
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

        var destroys = invocation.Flags.IsOn("destroy");
        var volume = await FindAsync(invocation, api, destroys).ConfigureAwait(false);
        if (invocation.Cli.IsInteractive) await ConfirmAsync(invocation, api, volume, destroys).ConfigureAwait(false);
        try
        {
            await api.Volumes.DeleteAsync(volume, invocation.Flags.IsOn("force"), destroys, invocation.Cancellation).ConfigureAwait(false);
        }
        catch (ApiException e) when (e.IsNodeUnreachable)
        {
            throw new CommandFailedException(
                $"{e.Body}. To delete the volume without its node, use -force. Its files are then erased 7 days after the node returns.", 1, e);
        }

        await invocation.Cli.Out.WriteLineAsync($"Successfully deleted volume \"{volume.Id}\"!").ConfigureAwait(false);
        if (!destroys && volume.PluginId.Length > 0)
            invocation.Cli.Error.WriteLine(invocation.Cli.QualifyHints($"For 7 days, this brings it back: pbm volume undelete {volume.Name}"));
        return 0;
    }

    private static async Task<ApiVolume> FindAsync(Invocation invocation, ApiClient api, bool destroys)
    {
        var given = invocation.Arguments[0];
        if (destroys && await VolumeUndeleteCommand.FindAsync(invocation, api).ConfigureAwait(false) is { } deleted)
        {
            var present = await api.Volumes.ListAsync(null, invocation.Cancellation, given).ConfigureAwait(false);
            return present.Any(volume => volume.Name == given)
                ? throw new CommandFailedException($"Both a volume and a deleted one have the name \"{given}\". Choose one by its ID.")
                : deleted;
        }

        return await VolumeLookup.ExactAsync(api, given, invocation.Cancellation).ConfigureAwait(false);
    }

    private static async Task ConfirmAsync(Invocation invocation, ApiClient api, ApiVolume volume, bool destroys)
    {
        foreach (var data in await api.Volumes.ListStatusAsync(volume.Namespace, invocation.Cancellation, volume.Id).ConfigureAwait(false))
        {
            var backup = VolumeDataView.LastBackup(data, invocation.Cli.Time);
            invocation.Cli.Out.WriteLine(
                Columns.Pairs([("Node", data.NodeName), ("Used by jobs", VolumeDataView.Jobs(data)), ("Last backup", backup)]));
            invocation.Cli.Out.Write(VolumeDataView.Copies(invocation, data));
        }

        Confirmation.Demand(invocation, $"Delete volume {volume.Name}{(destroys ? " and destroy its files" : "")}?");
    }
}
