using Actors.Commands.CommandLine;
using Actors.Commands.Http;

namespace Actors.Commands.Operators;

internal static class AgentInfoCommand
{
    public static Command Make() => new(
        "agent-info",
        "",
        "Show agent status: role, leader, log index and runtime.",
        [Output.Json, Output.Template],
        0,
        0,
        async invocation =>
        {
            using var api = new ApiClient(invocation);
            var self = await api.Agent.GetSelfAsync(invocation.Cancellation).ConfigureAwait(false);
            if (Output.TryRaw(invocation, self))
                return 0;
            foreach (var part in self.Stats)
            {
                await invocation.Cli.Out.WriteLineAsync(part.Name).ConfigureAwait(false);
                foreach (var (name, value) in part.Value)
                    await invocation.Cli.Out.WriteLineAsync($"  {name} = {value}").ConfigureAwait(false);
            }

            return 0;
        });
}
