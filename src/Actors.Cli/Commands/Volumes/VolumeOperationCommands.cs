using System.Text.Json;
using Actors.Cli.CommandLine;
using Actors.Cli.Http;
using Actors.Contracts.Serialization;
using Actors.Contracts.Text;
using Actors.Contracts.Volumes;

namespace Actors.Cli.Commands.Volumes;

/// <summary><c>pbm volume backup</c>, <c>verify</c>, <c>restore</c>, <c>move</c>, <c>cancel</c> and <c>repository</c>.</summary>
internal static class VolumeOperationCommands
{
    private static readonly Flag At = Flag.Text("at", "point", "ID of a backup, an age such as 2h, or a time in UTC. Default: the newest backup.");

    public static Command MakeBackup() => VolumeSession.Make(
        "backup",
        "<volume>",
        "Back up a volume now, with the volumes that are used together with it. Its tasks are frozen for a moment.",
        [VolumeSession.Detach],
        session => session.RunAsync("backup"));

    public static Command MakeVerify() => VolumeSession.Make(
        "verify",
        "<volume>",
        "Restore a backup to a temporary directory, on another node if there is one, and compare the hashes of its files.",
        [At, VolumeSession.Detach],
        session => session.RunAsync("verify", ("at", session.Invocation.Flags.Text("at"))));

    public static Command MakeRestore() => VolumeSession.Make(
        "restore",
        "<volume>",
        "Replace the files of a volume by a backup, and restart the groups that use it. The replaced files are kept for 7 days.\n\n"
        + "If the volume's node does not answer, another node gets the volume. Switch the old machine off first.",
        [
            At,
            Flag.Text("node", "node", "Node that gets the data. Default: the volume's node, or a suitable one."),
            Flag.Text("as", "name", "Create a new volume with this name, and leave the original as it is."),
            Flag.Switch("only", "Do not restore the volumes that are used together with this one."),
            Confirmation.Yes,
            VolumeSession.Detach,
        ],
        session => session.Invocation.Flags.Text("as") is { } name ? CopyAsync(session, name) : RestoreAsync(session));

    public static Command MakeMove() => VolumeSession.Make(
        "move",
        "<volume>",
        "Move a volume to another node, with the volumes that are used together with it. Its groups are stopped only for the last changes.",
        [
            Flag.Text("node", "node", "Node that gets the volume. Default: one that can run its groups."),
            Flag.Duration("max-pause", "Stop nothing if copying the last changes is expected to take longer. With 0s, only predict it."),
            VolumeSession.Detach,
        ],
        async session =>
        {
            var node = await session.FindNodeAsync().ConfigureAwait(false);
            await session.RunAsync("move", ("node_id", node), ("max_pause", session.Invocation.Flags.Text("max-pause"))).ConfigureAwait(false);
        });

    public static Command MakeCancel() => VolumeSession.Make(
        "cancel",
        "<volume>",
        "Cancel the backup, verification, restore or move of a volume. It keeps its data and its node.",
        [],
        async session =>
        {
            await session.Api.DeleteAsync(session.PathOf("operation"), session.Invocation.Cancellation, session.Namespace).ConfigureAwait(false);
            session.Invocation.Cli.Out.WriteLine($"Cancelled the operation of volume {session.Name}");
        });

    public static Command MakeRepository() => new(
        "volume repository",
        "<volume>",
        "Print the environment variables with which restic reads the backups of a volume. For a deleted volume, use its full ID.",
        [],
        1,
        1,
        async invocation =>
        {
            using var api = new ApiClient(invocation);
            var id = invocation.Arguments[0];
            if (!Guid.TryParseExact(id, "D", out _)) id = (await VolumeLookup.OneAsync(api, id, invocation.Cancellation).ConfigureAwait(false)).Id;
            var found = (await api.GetAsync($"/v1/volume/host/{id}/repository", invocation.Cancellation).ConfigureAwait(false)).As<ApiRepository>();
            invocation.Cli.Out.WriteLine($"export RESTIC_REPOSITORY={ShellWord.Quote(found.Repository)}");
            invocation.Cli.Out.WriteLine($"export RESTIC_PASSWORD={found.Password}");
            return 0;
        });

    private static async Task RestoreAsync(VolumeSession session)
    {
        var flags = session.Invocation.Flags;
        (string, string?)[] query = [("node_id", await session.FindNodeAsync().ConfigureAwait(false)), ("only", flags.IsOn("only") ? "true" : null)];
        var plan = await session.RequestAsync("restore", [.. query, ("at", flags.Text("at")), ("machine_is_off", "true"), ("dry_run", "true")])
            .ConfigureAwait(false);
        session.Describe(plan);
        var isOff = plan.IsMachineOff;
        Confirmation.Demand(session.Invocation, $"{(isOff ? "Is the machine off, and do" : "Do")} you want to lose the changes since that backup?");

        // Exactly what was confirmed, although a backup may have been made or a node lost meanwhile.
        query = [.. query, ("at", plan.BackupId), ("machine_is_off", isOff ? "true" : null)];
        await session.FollowAsync(await session.RequestAsync("restore", query).ConfigureAwait(false)).ConfigureAwait(false);
    }

    private static async Task CopyAsync(VolumeSession session, string name)
    {
        var (api, cancellation) = (session.Api, session.Invocation.Cancellation);
        if ((await VolumeDataView.ReadAsync(api, cancellation, session.Namespace).ConfigureAwait(false)).Exists(volume => volume.Name == name))
            throw new CommandFailedException($"A volume named {name} exists already. Delete it, or choose another name.");

        var original = (await api.GetAsync(VolumeLookup.Path(session.Volume), cancellation, session.Namespace).ConfigureAwait(false)).As<ApiVolume>();
        var node = await session.FindNodeAsync().ConfigureAwait(false);
        var wanted = original.Json.Deserialize(ContractsJson.Default.HostVolume)! with
        {
            Id = "",
            Name = name,
            HostPath = "",
            NodeId = node ?? "",
            NodePool = node is null ? original.NodePool : "",
            Constraints = [],
            Backup = new BackupSettings { Disabled = true },
        };
        var copy = session with { Volume = await VolumeApplyCommands.Create.ApplyAsync(api, wanted, waits: true, cancellation).ConfigureAwait(false) };
        try
        {
            await copy.RunAsync("restore", ("source_id", original.Id), ("at", session.Invocation.Flags.Text("at"))).ConfigureAwait(false);
        }
        catch (Exception e) when (e is ApiException or CommandFailedException)
        {
            // An empty volume must not pass for the copy. The first error is the one to report.
            Task deletion = api.DeleteAsync(VolumeLookup.Path(copy.Volume), cancellation, copy.Namespace);
            await deletion.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }
}
