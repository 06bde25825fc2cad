using Actors.Commands.CommandLine;
using Actors.Commands.Jobs;
using Actors.Commands.Terminal;
using Actors.JobSpec;
using Actors.Machine;

namespace Actors.Commands;

/// <summary><c>pbm fmt</c>.</summary>
internal static class FormatCommand
{
    private const long MaxBytes = 16 * 1024 * 1024;
    private static readonly string[] Extensions = [".hcl", ".nomad"];

    public static Command Make() => new(
        "fmt",
        "[path …]",
        "Format job files in place.\n\nThe path is a file, or a directory with *.hcl and *.nomad files. Default: the current directory. \"-\" reads standard input and writes standard output.",
        [
            Flag.Switch("check", "Change nothing. The exit code is 1 if a file is not formatted."),
            Flag.Switch("list", "List the changed files. Default: true."),
            Flag.Switch("write", "Write the changed files. Default: true."),
            Flag.Switch("recursive", "Include subdirectories."),
            Flag.Switch("json", "Print errors as JSON to standard error."),
        ],
        0,
        int.MaxValue,
        RunAsync,
        TalksToAgent: false);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        if (invocation.Arguments is ["-"])
        {
            var text = await StandardInput.ReadTextAsync(invocation, MaxBytes).ConfigureAwait(false);
            await invocation.Cli.Out.WriteAsync(await FormattedAsync(invocation, "stdin", text).ConfigureAwait(false)).ConfigureAwait(false);
            return 0;
        }

        var check = invocation.Flags.IsOn("check");
        var changed = 0;
        foreach (var path in invocation.Arguments.Count == 0 ? ["."] : invocation.Arguments)
        {
            foreach (var file in Files(invocation, path))
            {
                var full = invocation.Cli.FullPath(file);
                if (new FileInfo(full).Length > MaxBytes)
                    throw new CommandFailedException($"{file} is larger than {MaxBytes} bytes");
                var text = TextFile.Read(full, file, hasComments: true);
                var formatted = await FormattedAsync(invocation, file, text).ConfigureAwait(false);
                if (formatted == text)
                    continue;
                changed++;

                // Writing would destroy the letters of a comment in another encoding.
                var writes = !check && (invocation.Flags.Choice("write") ?? true);
                if (writes)
                    _ = TextFile.Read(full, file);
                if (invocation.Flags.Choice("list") ?? true)
                    await invocation.Cli.Out.WriteLineAsync(file).ConfigureAwait(false);
                if (writes)
                    await File.WriteAllTextAsync(full, formatted, invocation.Cancellation).ConfigureAwait(false);
            }
        }

        return check && changed > 0 ? 1 : 0;
    }

    private static async Task<string> FormattedAsync(Invocation invocation, string name, string text)
    {
        var formatted = JobFormatter.Format(text, name, out var diagnostics);
        await JobSource.ReportAsync(invocation, text, diagnostics).ConfigureAwait(false);
        return diagnostics.Any(diagnostic => diagnostic.Severity == DiagnosticSeverity.Error) ? throw new CommandFailedException($"{name} cannot be read and was not changed") : formatted;
    }

    private static IEnumerable<string> Files(Invocation invocation, string path)
    {
        var full = invocation.Cli.FullPath(path);
        if (File.Exists(full))
            return [path];
        if (!Directory.Exists(full))
            throw new CommandFailedException($"there is no file or directory {path}");
        var option = invocation.Flags.IsOn("recursive") ? SearchOption.AllDirectories : SearchOption.TopDirectoryOnly;
        return Directory.EnumerateFiles(full, "*", option)
            .Where(file => Extensions.Contains(Path.GetExtension(file)))
            .Select(file => Path.GetRelativePath(invocation.Cli.WorkingDirectory, file))
            .Order(StringComparer.Ordinal);
    }
}
