using Actors.Cli.CommandLine;
using Actors.Cli.Http;

namespace Actors.Cli.Commands.Operators;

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
            var self = (await api.GetAsync("/v1/agent/self", invocation.Cancellation).ConfigureAwait(false)).Body;
            if (Output.TryRaw(invocation, self))
                return 0;
            foreach (var part in self.Members("stats").OrderBy(part => part.Name, StringComparer.Ordinal))
            {
                await invocation.Cli.Out.WriteLineAsync(part.Name).ConfigureAwait(false);
                foreach (var value in part.Value.EnumerateObject().OrderBy(value => value.Name, StringComparer.Ordinal))
                    await invocation.Cli.Out.WriteLineAsync($"  {value.Name} = {value.Value.Show()}").ConfigureAwait(false);
            }

            return 0;
        });
}
