using Actors.Commands.CommandLine;
using Actors.Commands.Terminal;
using Actors.Machine;

namespace Actors.Commands.Access;

/// <summary>Reads the files that commands about access take.</summary>
internal static class AclFiles
{
    private const long MaxBytes = 1024 * 1024;

    /// <summary>A file's text; of <c>-</c>, standard input.</summary>
    /// <param name="hasComments">It is HCL, not a value.</param>
    /// <exception cref="CommandFailedException">The file cannot be read.</exception>
    public static async Task<string> ReadAsync(Invocation invocation, string path, bool hasComments = false)
    {
        if (path == "-") return await StandardInput.ReadTextAsync(invocation, MaxBytes, hasComments).ConfigureAwait(false);
        var file = Path.GetFullPath(path, invocation.Cli.WorkingDirectory);
        try
        {
            return new FileInfo(file).Length > MaxBytes
                ? throw new CommandFailedException($"{path} is larger than {MaxBytes} bytes")
                : TextFile.Read(file, path, hasComments);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailedException($"cannot read {path}: {e.Message}", 1, e);
        }
    }
}
