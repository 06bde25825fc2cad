using System.Globalization;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands.Allocations;

/// <summary><c>pbm alloc fs</c>.</summary>
internal static class AllocFsCommand
{
    public static Command Make() => new(
        "alloc fs",
        "<allocation> [path]",
        "List a directory of an allocation, or print a file. The path is relative to the allocation directory.",
        [
            Flag.Switch("stat", "Show the size and modification time instead of the content."),
            Flag.Switch("H", "Show sizes in KiB, MiB and so on."),
            .. TextStream.Flags,
            AllocationArgument.ByJob,
            Output.Verbose,
        ],
        1,
        2,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        TextStream.Check(invocation.Flags);
        using var api = new ApiClient(invocation);
        var id = await AllocationArgument.ResolveAsync(invocation, api).ConfigureAwait(false);
        var path = invocation.Arguments.Count == 2 ? invocation.Arguments[1] : "/";
        var stat = await api.Allocations.GetFileAsync(id, path, invocation.Cancellation).ConfigureAwait(false);
        if (invocation.Flags.IsOn("stat"))
        {
            await invocation.Cli.Out.WriteLineAsync(Table(invocation, [stat])).ConfigureAwait(false);
            return 0;
        }

        if (stat.IsDir)
        {
            var entries = await api.Allocations.ListFilesAsync(id, path, invocation.Cancellation).ConfigureAwait(false);
            await invocation.Cli.Out.WriteLineAsync(Table(invocation, entries)).ConfigureAwait(false);
            return 0;
        }

        await TextStream.ShowAsync(invocation, range => api.Allocations.OpenFileAsync(id, path, range, invocation.Cancellation)).ConfigureAwait(false);
        return 0;
    }

    private static string Table(Invocation invocation, IEnumerable<ApiFile> files) => Columns.Table([
        ["Mode", "Size", "Modified Time", "Name"],
        .. files.OrderBy(file => file.Name, StringComparer.Ordinal).Select(file => Output.Row(
            file.FileMode,
            Size(file.Size, invocation.Flags.IsOn("H")),
            Times.Show(file.ModTime, invocation.Cli.Time),
            file.Name + (file.IsDir ? "/" : "")))]);

    private static string Size(long bytes, bool human)
    {
        if (!human || bytes < 1024)
            return string.Create(CultureInfo.InvariantCulture, $"{bytes} B");
        string[] units = ["KiB", "MiB", "GiB", "TiB"];
        var size = bytes / 1024.0;
        var unit = 0;
        for (; size >= 1024 && unit < units.Length - 1; unit++)
            size /= 1024;
        return string.Create(CultureInfo.InvariantCulture, $"{size:0.#} {units[unit]}");
    }
}
