using Actors.Commands.CommandLine;
using Actors.Machine;

namespace Actors.Commands.Terminal;

/// <summary>Standard input in the place of a file, with the rules and limits of that file.</summary>
internal static class StandardInput
{
    /// <exception cref="CommandFailedException">It is too large.</exception>
    /// <exception cref="IOException">It has another encoding than a file may have.</exception>
    public static async Task<string> ReadTextAsync(Invocation invocation, long maxBytes, bool hasComments = false) =>
        TextFile.Decode(await ReadBytesAsync(invocation, maxBytes).ConfigureAwait(false), "standard input", hasComments);

    /// <exception cref="CommandFailedException">It is too large.</exception>
    public static async Task<byte[]> ReadBytesAsync(Invocation invocation, long maxBytes)
    {
        await using var input = invocation.Cli.OpenInput();
        using var all = new MemoryStream();
        return await TryCopyAsync(input, all, maxBytes, invocation.Cancellation)
            ? all.ToArray()
            : throw new CommandFailedException($"standard input is larger than {maxBytes} bytes, the limit for this command");
    }

    /// <summary>Copies standard input, or another stream that may have no end.</summary>
    /// <returns>False if it is larger than the limit.</returns>
    public static async Task<bool> TryCopyAsync(Stream input, Stream target, long maxBytes, CancellationToken cancellation)
    {
        var buffer = new byte[64 * 1024];
        var length = 0L;

        // The console's stream does not end a read that is cancelled.
        while (await input.ReadAsync(buffer, cancellation).AsTask().WaitAsync(cancellation) is > 0 and var read)
        {
            length += read;
            if (length > maxBytes) return false;
            target.Write(buffer, 0, read);
        }

        return true;
    }
}
