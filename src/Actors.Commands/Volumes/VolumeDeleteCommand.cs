using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands.Volumes;

/// <summary><c>pbm volume delete</c>.</summary>
internal static class VolumeDeleteCommand
{
    public static Command Make() => new(
        "volume delete",
        "<volume>",
        "Delete a host volume and its files. It must not be in use. The directory of a registered volume is kept.",
        [
            VolumeTypes.Flag,
            Flag.Switch("force", "Delete the volume even if its node is unreachable. The files are deleted 7 days after the node returns."),
            Flag.Switch("yes", "Skip the confirmation on a terminal."),
        ],
        1,
        1,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        VolumeTypes.Check(invocation);
        using var api = new ApiClient(invocation);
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
