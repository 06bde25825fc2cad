using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands.Volumes;

internal static class VolumeUndeleteCommand
{
    public static Command Make() => new(
        "volume undelete",
        "[volume]",
        "Bring back a host volume that was deleted in the last 7 days, with its files and its backups. Without a name, list these volumes.",
        [],
        0,
        1,
        RunAsync);

    /// <summary>The deleted volume with a whole name, or whose ID begins so. Null if there is none.</summary>
    /// <exception cref="CommandFailedException">There are several.</exception>
    public static async Task<ApiDeletedVolume?> FindAsync(Invocation invocation, ApiClient api)
    {
        var given = invocation.Arguments[0];
        var deleted = await api.Volumes.ListDeletedAsync(invocation.Cancellation);
        var found = deleted.Where(volume => volume.Name == given || (given.Length >= 8 && volume.Id.StartsWith(given, StringComparison.Ordinal))).ToList();
        return found.Count <= 1
            ? found.FirstOrDefault()
            : throw new CommandFailedException($"Several deleted volumes match \"{given}\". Choose one by its ID.\n\n{Describe(invocation, found)}");
    }

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        if (invocation.Arguments.Count == 0)
        {
            var all = await api.Volumes.ListDeletedAsync(invocation.Cancellation);
            invocation.Cli.Out.WriteLine(all.Count == 0 ? "No node keeps a deleted volume." : Describe(invocation, all));
            return 0;
        }

        var deleted = await FindAsync(invocation, api)
            ?? throw new CommandFailedException(
                $"Found no deleted volume \"{invocation.Arguments[0]}\" that your token may read. To list them: pbm volume undelete");
        await api.Volumes.WaitAsync(await api.Volumes.UndeleteAsync(deleted, invocation.Cancellation), invocation.Cancellation);
        invocation.Cli.Out.WriteLine($"Volume {deleted.Name} is back on node {deleted.NodeName}.");
        return 0;
    }

    private static string Describe(Invocation invocation, IEnumerable<ApiDeletedVolume> volumes)
    {
        var rows = volumes.Select(volume => Output.Row(volume.Id[..8], volume.Name, volume.NodeName, Times.Show(volume.DeletedAt, invocation.Cli.Time)));
        return Columns.Table([Output.Row("ID", "Name", "Node", "Deleted"), .. rows]);
    }
}
