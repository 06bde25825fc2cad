using Actors.Commands.CommandLine;
using Actors.Commands.Http;

namespace Actors.Commands.Volumes;

/// <summary><c>pbm volume restore</c>, <c>pbm volume merge</c>, <c>pbm volume discard</c> and <c>pbm operator reset-backups</c>.</summary>
internal static class VolumeRestoreCommands
{
    public static Command MakeRestore() => VolumeSession.Make(
        "restore",
        "<volume>",
        "Restore a volume from a backup or to a point in time, and restart the groups that use it. The replaced files are kept for 7 days. "
        + "The exit code is 0 if the services on the volume become healthy.\n\n"
        + "If the volume's node is unreachable, the volume is restored on another node, up to the end of its WAL archive. "
        + "Switch the old machine off first.",
        [
            VolumeOperationCommands.At,
            Flag.Text("to", "time", "Point-in-time recovery (PITR) for PostgreSQL: a time such as 14:02:31Z, or an age such as 5m."),
            Flag.Text("copy", "number", "Restore a node's copy instead of a backup. To list the copies, use pbm volume status."),
            Flag.Text("node", "node", "Destination node. Default: the volume's node, or a suitable one."),
            Flag.Text("as", "name", "Restore into a new volume with this name and with backups disabled. The original is not changed."),
            Flag.Switch("only", "Do not restore the volumes that are used together with this one."),
            Confirmation.Yes,
            VolumeSession.Detach,
        ],
        RestoreAsync,
        replacesData: true);

    public static Command MakeMerge() => VolumeSession.Make(
        "merge",
        "<volume>",
        "List the files that exist only in an old copy, and add them to the volume. Nothing is overwritten or stopped, and database files are skipped.",
        [Flag.Text("copy", "number", "The copy, as pbm volume status lists it. Required."), Confirmation.Yes],
        MergeAsync,
        replacesData: true);

    public static Command MakeDiscard() => VolumeSession.Make(
        "discard",
        "<volume>",
        "Discard a node's extra copy of a volume. The copy is deleted after 7 days. The volume itself is not changed.",
        [Flag.Text("copy", "number", "Copy number, as listed by pbm volume status. Required.")],
        async session =>
        {
            var invocation = session.Invocation;
            var copy = invocation.Flags.Text("copy") ?? throw new UsageException("-copy is required. pbm volume status lists the copies");
            await session.Api.Volumes.DiscardCopyAsync(session.Volume, copy, invocation.Cancellation).ConfigureAwait(false);
            invocation.Cli.Out.WriteLine($"Copy {copy} of volume {session.Name} will be deleted in 7 days");
        },
        replacesData: true);

    public static Command MakeReset() => new(
        "operator reset-backups",
        "",
        "Remove backups from the list if they are missing from the backup target, so that backups can resume. "
        + "Use this command after losing or changing the target. No files are deleted.",
        [Confirmation.Yes],
        0,
        0,
        ResetAsync);

    private static async Task MergeAsync(VolumeSession session)
    {
        var invocation = session.Invocation;
        var copy = invocation.Flags.Text("copy") ?? throw new UsageException("-copy is required. pbm volume status lists the copies");
        await RunAsync(isDryRun: true);
        Confirmation.Demand(invocation, $"Merge copy {copy} into volume {session.Name}?");
        await RunAsync(isDryRun: false);

        async Task RunAsync(bool isDryRun)
        {
            var result = await session.Api.Volumes.MergeCopyAsync(session.Volume, copy, isDryRun, invocation.Cancellation);
            foreach (var line in result.Text) invocation.Cli.Out.WriteLine(line);
        }
    }

    private static Task RestoreAsync(VolumeSession session)
    {
        var flags = session.Invocation.Flags;
        if (flags.Has("copy") && (flags.Has("at") || flags.Has("node") || flags.Has("as")))
            throw new UsageException("-copy cannot be combined with -at, -node or -as. The volume moves to the node that has the copy");
        if (flags.Has("to") && (flags.Has("at") || flags.Has("copy")))
            throw new UsageException("-to cannot be combined with -at or -copy");
        return flags.Text("as") is { } name ? RestoreAsNewAsync(session, name) : ReplaceAsync(session);
    }

    private static async Task ReplaceAsync(VolumeSession session)
    {
        var flags = session.Invocation.Flags;
        var copy = flags.Text("copy");
        var request = copy is null ? VolumeDataRequest.Restore : VolumeDataRequest.RestoreCopy(copy);
        request = request with { NodeId = await session.FindNodeAsync().ConfigureAwait(false), IsAlone = flags.IsOn("only") };
        var plan = await PlanAsync(session, request with { IsMachineOff = true }).ConfigureAwait(false);
        session.Describe(plan);
        var isOff = plan.IsMachineOff;
        var source = plan.To.Length > 0 ? "time" : copy is null ? "backup" : "copy";
        Confirmation.Demand(session.Invocation, $"{(isOff ? "Is the machine off, and do" : "Do")} you want to lose the changes since that {source}?");

        // Exactly what was confirmed, although a backup may have been made or a node lost meanwhile.
        var confirmed = request with { At = flags.Has("to") ? null : plan.BackupId, To = plan.To, IsMachineOff = isOff };
        var begun = await session.RequestAsync(confirmed).ConfigureAwait(false);
        await (session with { IsMachineOff = begun.IsMachineOff }).FollowReplacementAsync(begun.OperationId).ConfigureAwait(false);
    }

    private static async Task<ApiVolumePlan> PlanAsync(VolumeSession session, VolumeDataRequest request)
    {
        var invocation = session.Invocation;
        request = request with { At = invocation.ReadRestorePoint("at"), To = invocation.ReadRestorePoint("to"), IsDryRun = true };
        var plan = await session.RequestAsync(request).ConfigureAwait(false);
        return invocation.Flags.Has("to") && plan.To.Length == 0
            ? throw new CommandFailedException($"Volume {session.Name} has no WAL archive. Choose a backup with -at.")
            : plan;
    }

    private static async Task RestoreAsNewAsync(VolumeSession session, string name)
    {
        var (api, invocation) = (session.Api, session.Invocation);
        var node = await session.FindNodeAsync().ConfigureAwait(false);
        var inPlace = VolumeDataRequest.Restore with { IsMachineOff = true };
        var to = invocation.Flags.Has("to") ? (await PlanAsync(session, inPlace).ConfigureAwait(false)).To : null;
        var request = VolumeDataRequest.RestoreAs(name) with { NodeId = node, At = invocation.ReadRestorePoint("at"), To = to };
        var begun = await session.RequestAsync(request).ConfigureAwait(false);
        session.Describe(begun);
        invocation.Cli.Out.WriteLine($"Volume {name} is not backed up. To change that, give it a backup block: pbm volume create -id {name} <file>");

        var created = await api.Volumes.GetAsync(begun.VolumeId, session.Volume.Namespace, invocation.Cancellation).ConfigureAwait(false);
        try
        {
            await (session with { Volume = created, IsNew = true }).FollowAsync(begun.OperationId).ConfigureAwait(false);
        }
        catch (CommandFailedException)
        {
            // The name must be free for another attempt. The first error is the one to report.
            await api.Volumes.DeregisterAsync(created, invocation.Cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    private static async Task<int> ResetAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var missing = (await api.Volumes.ResetBackupsAsync(isDryRun: true, invocation.Cancellation).ConfigureAwait(false)).Text;
        if (missing.Count == 0)
        {
            invocation.Cli.Out.WriteLine("The target has all backups that the region lists");
            return 0;
        }

        invocation.Cli.Out.WriteLine($"The target lacks:\n  {string.Join("\n  ", missing)}");
        Confirmation.Demand(invocation, "Are these backups lost for good, and do you want to begin new ones?");
        await api.Volumes.ResetBackupsAsync(isDryRun: false, invocation.Cancellation).ConfigureAwait(false);
        invocation.Cli.Out.WriteLine("Forgot these backups. New ones begin in the present target");
        return 0;
    }
}
