using Actors.Commands.Allocations;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;

namespace Actors.Commands.Operators;

/// <summary><c>pbm monitor</c>.</summary>
internal static class MonitorCommand
{
    public static Command Make() => new(
        "monitor",
        "",
        "Stream the logs of an agent. Default: the agent at -address.\n\nThe log level can be lower than that of the agent itself.",
        [
            Flag.Text("log-level", "level", "Minimum log level: trace, debug, info, warn or error. Default: info."),
            Flag.Text("node-id", "node", "Node whose agent is monitored: name or ID."),
            Flag.Text("server-id", "server", "Server that is monitored: name or \"leader\"."),
            Flag.Switch("json", "Print each line as a JSON object."),
        ],
        0,
        0,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var node = invocation.Flags.Text("node-id") is { } named ? await Lookup.IdAsync(api, ThingKind.Node, named, invocation.Cancellation).ConfigureAwait(false) : null;
        try
        {
            var request = new MonitorRequest(invocation.Flags.Text("log-level"), invocation.Flags.Text("server-id"), node, invocation.Flags.IsOn("json"));
            await using var lines = await api.Agent.OpenLogAsync(request, invocation.Cancellation).ConfigureAwait(false);
            await PlainOutput.CopyAsync(lines, invocation.Cli, invocation.Cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (invocation.Cancellation.IsCancellationRequested)
        {
            // Ctrl-C is how following ends.
        }

        return 0;
    }
}
