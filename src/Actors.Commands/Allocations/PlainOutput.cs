using Actors.Commands.Terminal;

namespace Actors.Commands.Allocations;

/// <summary>Writes an agent's answer to standard output byte for byte: it may be an archive, or text in another encoding than UTF-8.</summary>
internal static class PlainOutput
{
    /// <summary>Copies until the stream ends. What has arrived is shown at once.</summary>
    public static async Task CopyAsync(Stream stream, CliContext cli, CancellationToken cancellation)
    {
        await cli.Out.FlushAsync(cancellation).ConfigureAwait(false);
        await using var output = cli.OpenOutput();
        var bytes = new byte[32 * 1024];
        while (await stream.ReadAsync(bytes, cancellation).ConfigureAwait(false) is var read and > 0)
        {
            await output.WriteAsync(bytes.AsMemory(0, read), cancellation).ConfigureAwait(false);
            await output.FlushAsync(cancellation).ConfigureAwait(false);
        }
    }
}
