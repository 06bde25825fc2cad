using Actors.Commands.CommandLine;
using Actors.Commands.Http;

namespace Actors.Commands.Nodes;

internal static class NodePoolNodesCommand
{
    public static Command Make() => new(
        "node pool nodes",
        "<pool>",
        "List the nodes of a node pool.",
        [Output.Verbose, Output.Json, Output.Template],
        1,
        1,
        async invocation =>
        {
            using var api = new ApiClient(invocation);
            var nodes = await api.Nodes.ListInPoolAsync(invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
            if (!Output.TryRaw(invocation, nodes))
                await invocation.Cli.Out.WriteLineAsync(nodes.Count == 0
                    ? "No nodes"
                    : NodeStatusCommand.List(nodes, invocation.Flags.IsOn("verbose"), null)).ConfigureAwait(false);
            return 0;
        });
}
