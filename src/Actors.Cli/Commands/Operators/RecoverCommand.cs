using Actors.Agent;
using Actors.Agent.Configuration;
using Actors.Agent.Hocon;
using Actors.Cli.CommandLine;

namespace Actors.Cli.Commands.Operators;

/// <summary><c>pbm operator recover</c>.</summary>
internal static class RecoverCommand
{
    public static Command Make() => new(
        "operator recover",
        "<key-file>",
        "Bring back a region whose machines are all gone: its jobs, variables, tokens, images, volumes and CA. The file is a copy of its master key.\n\n"
        + "Run this on a new server before its agent starts. Its configuration must name the region and the server.backups.target of before.",
        [Flag.List("config", "path", "Configuration file or directory of the agent. Default: /etc/actors.")],
        1,
        1,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        var cli = invocation.Cli;
        try
        {
            var paths = invocation.Flags.List("config").DefaultIfEmpty("/etc/actors");
            var settings = SettingsReader.Read(new AgentSettings(), paths, cli.FullPath, cli.Variable, cli.Error.WriteLine);
            var restored = await ServerRecovery.RunAsync(settings, cli.FullPath(invocation.Arguments[0]), cli.Time, invocation.Cancellation)
                .ConfigureAwait(false);
            cli.Out.WriteLine($"Recovered region {settings.Region} to {settings.DataDir}. Jobs: {restored.Jobs}.");
            cli.Out.WriteLine("Start this agent, and let the other machines join with tokens. Each volume is restored as soon as a node can run its groups.");
            return 0;
        }
        catch (Exception e) when (e is AgentException or ConfigException or HoconException)
        {
            throw new CommandFailedException(e.Message, 1, e);
        }
    }
}
