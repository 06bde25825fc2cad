using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Jobs;
using Actors.Commands.Volumes;
using Actors.JobSpec;
using Actors.State.Csi;

namespace Actors.Commands.Csi;

/// <summary>The commands that only CSI volumes have, and the CSI part of those that host volumes have too.</summary>
internal static class CsiVolumeCommands
{
    public static Flag Yes { get; } = Flag.Switch("yes", "Skip the confirmation on a terminal.");

    public static Command MakeDeregister() => new(
        "volume deregister",
        "<volume>",
        "Remove a CSI volume from the region. It must not be in use. The provider keeps the volume and its data.",
        [Flag.Switch("force", "Also forget attachments that cannot be ended, such as those of a plugin that is gone. The provider may keep them."), Yes],
        1,
        1,
        DeregisterAsync);

    public static Command MakeDetach() => new(
        "volume detach",
        "<volume> <node>",
        "Free a CSI volume from a node that cannot release it. Switch that machine off first: if it still writes, a second writer can destroy the data.",
        [Flag.Switch("force", "Detach it although the machine still answers, or although only the provider knows the attachment. Stop its tasks first."), Yes],
        2,
        2,
        DetachAsync);

    /// <param name="text">The text of the volume file.</param>
    public static async Task<int> ApplyAsync(Invocation invocation, string text, bool registers)
    {
        if (invocation.Flags.Has("id")) throw new UsageException("-id is only for host volumes. The id in the file decides which CSI volume is updated");
        var path = invocation.Arguments[0];
        var parsed = CsiVolumeFile.Parse(text, path == "-" ? "stdin" : path, registers);
        await JobSource.ReportAsync(invocation, text, parsed.Diagnostics);
        var volume = parsed.Volume ?? throw VolumeApplyCommands.Invalid(path, parsed.Diagnostics);

        using var api = new ApiClient(invocation);
        var home = volume.Text("Namespace") is { Length: > 0 } named ? named : null;
        var change = registers
            ? await api.Csi.RegisterAsync(volume, home, invocation.Cancellation)
            : await api.Csi.CreateAsync(volume, home, invocation.Cancellation);
        foreach (var applied in change.Volumes)
        {
            if (Output.TryRaw(invocation, applied)) continue;
            var past = registers ? "Registered" : "Created";
            invocation.Cli.Out.WriteLine($"{(applied.WasUpdated ? "Updated" : past)} CSI volume {applied.Id} with external ID {applied.ExternalId}");
            var asksForLess = applied.WasUpdated && volume.Number("RequestedCapacityMin") is > 0 and var least && least < applied.Capacity;
            if (asksForLess) invocation.Cli.Out.WriteLine($"Its capacity stays at {UsageView.Size(applied.Capacity)}, because volumes cannot shrink.");
            invocation.Cli.Out.WriteLine(NotesOn(applied));
        }

        return 0;
    }

    public static async Task ShowAsync(Invocation invocation, ApiClient api, ApiCsiVolume listed)
    {
        var volume = await api.Csi.GetVolumeAsync(listed, invocation.Cancellation);
        if (!Output.TryRaw(invocation, volume)) invocation.Cli.Out.WriteLine($"{CsiView.Volume(invocation, volume)}\n\n{NotesOn(volume)}");
    }

    public static async Task DeleteAsync(Invocation invocation, ApiClient api, ApiCsiVolume volume)
    {
        if (invocation.Flags.IsOn("force"))
            throw new UsageException("-force is only for host volumes. To forget a CSI volume that cannot be detached: pbm volume deregister -force");
        var secrets = CsiSecrets.ReadForHeader(invocation);
        if (invocation.Cli.IsInteractive)
            Confirmation.Demand(invocation, $"Delete CSI volume {volume.Id} and its data at the provider? Actors has no backup of it.");
        await api.Csi.DeleteAsync(volume, secrets, invocation.Cancellation);
        invocation.Cli.Out.WriteLine($"Successfully deleted volume \"{volume.Id}\"!");
    }

    private static string NotesOn(ApiCsiVolume volume) =>
        volume.Unconfirmed ? $"{CsiTexts.NoBackups}\n{CsiTexts.DescribeUnconfirmed(volume.Namespace, volume.Id)}" : CsiTexts.NoBackups;

    private static async Task<int> DeregisterAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var volume = await CsiLookup.OneAsync(invocation, api, isExact: true, "To remove it: pbm volume delete");
        var force = invocation.Flags.IsOn("force");
        if (force && invocation.Cli.IsInteractive) Confirmation.Demand(invocation, $"Forget CSI volume {volume.Id}, although nodes may still have it mounted?");
        await api.Csi.DeregisterAsync(volume, force, invocation.Cancellation);
        invocation.Cli.Out.WriteLine($"Successfully deregistered volume \"{volume.Id}\"! The provider was not asked to delete {volume.ExternalId}.");
        return 0;
    }

    private static async Task<int> DetachAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var volume = await CsiLookup.OneAsync(invocation, api, isExact: true, "To take it to another node: pbm volume move");
        var node = invocation.Arguments[1];
        if (invocation.Cli.IsInteractive) Confirmation.Demand(invocation, $"Are you sure that node {node} no longer writes to {volume.Id}?");
        var force = invocation.Flags.IsOn("force");
        var before = await api.Csi.GetVolumeAsync(volume, invocation.Cancellation);
        await api.Csi.DetachAsync(volume, node, force, invocation.Cancellation);
        var after = await api.Csi.GetVolumeAsync(volume, invocation.Cancellation);
        invocation.Cli.Out.WriteLine($"Volume \"{volume.Id}\" {DescribeDetachment(before, after, node, force)}");
        return 0;
    }

    private static string DescribeDetachment(ApiCsiVolume before, ApiCsiVolume after, string node, bool force)
    {
        if (after.Attachments.Any(attachment => attachment.State == "detaching")) return $"is being detached from node {node}";
        var remaining = after.Attachments.Select(attachment => attachment.NodeId).ToHashSet();
        if (before.Attachments.Any(attachment => !remaining.Contains(attachment.NodeId))) return $"is now detached from node {node}";

        // The response does not say whether the provider was called.
        if (force) return $"is not attached to node {node}. If its plugin cannot detach volumes, nothing was changed, and the node may still have it mounted";
        return $"is not attached to node {node} as far as the servers know, so nothing was changed. If the provider reports that it is, add -force";
    }
}
