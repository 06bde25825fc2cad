using Actors.Agent;
using Actors.Agent.Logging;
using Actors.Commands.CommandLine;
using Actors.Proxy;

namespace Actors.Cli.Commands.Ingress;

/// <summary><c>pbm proxy</c>.</summary>
/// <remarks>It is not in the native program, where it needs 0.42 times the memory, but answers only 0.90 times as many requests.</remarks>
internal static class ProxyCommand
{
    public static Command Make() => new(
        "proxy",
        "",
        "Run the proxy that forwards requests to services. The agent of each node starts it automatically.\n\nA second proxy with the same directory takes over the ports without interrupting connections.",
        [Flag.Text("dir", "path", "Proxy directory: client/ingress in the agent's data directory.")],
        0,
        0,
        RunAsync,
        TalksToAgent: false);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        // Passing a request on takes less time than waking another thread for it.
        InlineSockets.Use();
        var directory = invocation.Flags.Text("dir") ?? throw new UsageException("-dir is required");
        using var logs = new LineLoggerProvider(invocation.Cli.Out, invocation.Cli.Time);
        try
        {
            await using var proxy = await ProxyHost.StartAsync(Path.GetFullPath(directory), AgentVersion.Build, logs, invocation.Cancellation).ConfigureAwait(false);
            await proxy.WaitAsync(invocation.Cancellation).ConfigureAwait(false);
            return 0;
        }
        catch (Exception e) when (e is IOException or System.Net.Sockets.SocketException or UnauthorizedAccessException)
        {
            throw new CommandFailedException($"The proxy cannot use {directory}: {e.Message}", 1, e);
        }
    }
}
