using Actors.Commands.CommandLine;
using Actors.Machine;

namespace Actors.Commands.Terminal;

/// <summary>Writes an archive to what an argument names: a new file, a pipe, or standard output (<c>-</c>).</summary>
internal static class OutputFile
{
    /// <summary>A file appears only when it is complete.</summary>
    /// <returns>The full path of the new file, or null if the archive went elsewhere. Then nothing else may follow on standard output.</returns>
    /// <exception cref="CommandFailedException">The file exists, or cannot be written.</exception>
    public static async Task<string?> WriteAsync(CliContext cli, string argument, Func<Stream, Task> write)
    {
        var isStandard = argument is "-" or "/dev/stdout";
        if (isStandard && cli.IsTerminal) throw new UsageException("an archive cannot be shown on a terminal. Name a file, or redirect the output");
        var name = isStandard ? "standard output" : cli.FullPath(argument);
        try
        {
            if (isStandard || Path.Exists(name))
            {
                await using var pipe = isStandard ? cli.OpenOutput() : OpenPipe(name);
                await write(pipe);
                return null;
            }

            using var file = new AtomicFile(name, AtomicFileOptions.OwnerOnly);
            await write(file.Content);
            if (Path.Exists(name)) throw Exists(name);
            file.Commit();
            return name;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailedException($"Cannot write {name}: {e.GetBaseException().Message}", 1, e);
        }
    }

    private static FileStream OpenPipe(string path)
    {
        if (Directory.Exists(path) || PlainFiles.IsPlain(path)) throw Exists(path);
        var stream = new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        if (!stream.CanSeek) return stream;
        stream.Dispose();
        throw Exists(path);
    }

    private static CommandFailedException Exists(string path) => new($"{path} exists already. Choose another name.");
}
