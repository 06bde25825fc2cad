using System.Net.Sockets;
using Actors.Agent.Logging;
using Actors.Commands.Terminal;
using Actors.Proxy;

namespace Actors.Cli;

/// <summary>Runs a node's proxy in this process. The native <c>pbm</c> compiles this file too.</summary>
internal static class ProxyProcess
{
    /// <param name="build">The build of the agent. An agent replaces a proxy that reports another one.</param>
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(string directory, string build, CliContext cli, CancellationToken stop)
    {
        // Passing a request on takes less time than waking another thread for it.
        InlineSockets.Use();
        using var logs = new LineLoggerProvider(cli.Out, cli.Time);
        try
        {
            await using var proxy = await ProxyHost.StartAsync(Path.GetFullPath(directory), build, logs, stop).ConfigureAwait(false);
            await proxy.WaitAsync(stop).ConfigureAwait(false);
            return 0;
        }
        catch (Exception e) when (e is IOException or SocketException or UnauthorizedAccessException)
        {
            await cli.Error.WriteLineAsync($"Error: The proxy cannot use {directory}: {e.Message}").ConfigureAwait(false);
            return 1;
        }
    }
}
