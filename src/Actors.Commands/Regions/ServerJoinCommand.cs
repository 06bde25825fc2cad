using Actors.Commands.CommandLine;
using Actors.Commands.Http;

namespace Actors.Commands.Regions;

/// <summary><c>pbm server join</c>.</summary>
internal static class ServerJoinCommand
{
    public static Command Make() => new(
        "server join",
        "<address>...",
        "Connect the agent's region with the region of another server, and with all regions that are connected to it. To add a server to the same region, start it with -join.\n\nThe address is the cluster address of the server: host or host:port. Default port: 4648.",
        [],
        1,
        int.MaxValue,
        async invocation =>
        {
            using var api = new ApiClient(invocation);
            var answer = await api.Agent.JoinAsync(invocation.Arguments, invocation.Cancellation).ConfigureAwait(false);
            await invocation.Cli.Out.WriteLineAsync($"Joined {answer.Joined} servers successfully").ConfigureAwait(false);
            return 0;
        });
}
