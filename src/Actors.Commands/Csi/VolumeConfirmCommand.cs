using Actors.Commands.CommandLine;
using Actors.Commands.Http;

namespace Actors.Commands.Csi;

internal static class VolumeConfirmCommand
{
    public static Command Make() => new(
        "volume confirm",
        "[<volume>]",
        "Allow writers on CSI volumes after the servers were restored from older state. First connect the agent of every machine that is on, "
        + "including machines that joined after the snapshot: if one still writes, a second writer can destroy the data.\n\n"
        + "Without a volume, confirm all volumes of the namespace, or of all namespaces with -namespace '*'.",
        [Flag.Switch("force", "Confirm although a machine answers whose agent is not connected. Stop its tasks first."), CsiVolumeCommands.Yes],
        0,
        1,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var volumes = (await ChooseAsync(invocation, api)).Where(volume => volume.Unconfirmed).ToList();
        if (volumes.Count > 0 && invocation.Cli.IsInteractive)
            Confirmation.Demand(invocation, "Is every machine that has been a node of this region either connected or switched off?");
        foreach (var volume in volumes)
        {
            await api.Csi.ConfirmAsync(volume, invocation.Flags.IsOn("force"), invocation.Cancellation);
            invocation.Cli.Out.WriteLine($"Confirmed volume \"{volume.Id}\" in namespace {volume.Namespace}");
        }

        if (volumes.Count == 0) invocation.Cli.Out.WriteLine("Nothing to confirm");
        var others = await CsiLookup.IfAllowedAsync(api.Csi.ListVolumesAsync("*", invocation.Cancellation));
        if (others.Count(volume => volume.Unconfirmed) is > 0 and var left)
            invocation.Cli.Out.WriteLine($"Unconfirmed volumes left: {left}. To confirm all: pbm volume confirm -namespace '*'");
        return 0;
    }

    private static async Task<IReadOnlyList<ApiCsiVolume>> ChooseAsync(Invocation invocation, ApiClient api)
    {
        if (invocation.Arguments.Count == 0) return await api.Csi.ListVolumesAsync(null, invocation.Cancellation);
        return [await CsiLookup.OneAsync(invocation, api, isExact: true, "Host volumes need no confirmation.")];
    }
}
