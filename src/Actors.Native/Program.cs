using Actors.Cli;
using Actors.Commands;
using Actors.Commands.Terminal;

namespace Actors.Native;

/// <summary>The entry point of the native <c>pbm</c>, which has the commands that talk to a region, and the proxy of small machines.</summary>
internal static class Program
{
    private const string Missing = """
        Error: This command needs the agent, which this download of pbm lacks.
        Install the Debian package (apt install ./actors_*.deb), or the .NET tool from the folder with the packages of a release:
          dotnet tool install --global Actors.Cli --source <folder>
        """;

    public static async Task<int> Main(string[] args)
    {
        var cli = CliContext.OfProcess(agentCode: null);

        // Only an agent passes -build. Without it, the command runs in the managed program.
        if (args is ["proxy", "-build", var build, "-dir", var directory])
            return await Pbm.RunUntilSignalAsync(stop => ProxyProcess.RunAsync(directory, build, cli, stop)).ConfigureAwait(false);
        if (!MachineAuthorities.MayBeNeeded(args))
            cli.OnOwnAuthority = MachineAuthorities.Skip;

        // These work here too, but export no trace, complete no flags of the agent, and ask for no bucket.
        var isCompletion = args is ["completion", ..];
        var asksForBucket = cli.IsInteractive && args is ["machine", "init", ..];
        if (cli.Telemetry.Count > 0 || isCompletion || asksForBucket)
            ManagedProgram.BecomeIfInstalled(args);
        try
        {
            return await Pbm.RunProcessAsync(args, cli).ConfigureAwait(false);
        }
        catch (AgentCodeMissingException)
        {
            var failure = ManagedProgram.BecomeIfInstalled(args);
            await cli.Error.WriteLineAsync(failure is null ? Missing : $"Error: {failure}").ConfigureAwait(false);
            return 1;
        }
    }
}
