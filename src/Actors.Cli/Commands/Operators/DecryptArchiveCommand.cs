using Actors.Commands.CommandLine;
using Actors.Server.Backups;
using Actors.Server.Variables;

namespace Actors.Cli.Commands.Operators;

internal static class DecryptArchiveCommand
{
    public static Command Make() => new(
        "operator decrypt-archive",
        "<key-file> <folder> <output>",
        "Decrypt the archived log of a PostgreSQL without a region. The file is a copy of the master key, and the folder a copy of volumes/<ID>/wal "
        + "of the target. The output gets the gzipped segments, in a folder for each history of the database.",
        [],
        3,
        3,
        invocation => Task.FromResult(Run(invocation)));

    private static int Run(Invocation invocation)
    {
        var paths = invocation.Arguments.Select(invocation.Cli.FullPath).ToList();
        try
        {
            var counts = WalExport.Run(paths[0], paths[1], paths[2], invocation.Cli.Time);
            if (counts.Count == 0) throw new CommandFailedException($"{paths[1]} has no segments. Name the folder volumes/<ID>/wal of the target.");
            foreach (var (folder, count) in counts)
                invocation.Cli.Out.WriteLine($"{folder}: {count} segments");
            return 0;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException or KeyringException)
        {
            throw new CommandFailedException($"Cannot decrypt {paths[1]}: {e.Message}", 1, e);
        }
    }
}
