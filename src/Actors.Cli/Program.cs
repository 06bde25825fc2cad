using Actors.Cli.Commands.Agents;
using Actors.Commands;
using Actors.Commands.Terminal;
using Actors.Machine.Portable;

namespace Actors.Cli;

/// <summary>The entry point of the managed <c>pbm</c>, which has all commands.</summary>
internal static class Program
{
    public static async Task<int> Main(string[] args)
    {
        if (args is [SupervisorProgram.Argument, var control])
            return await SupervisorProgram.RunAsync(control).ConfigureAwait(false);
        if (OperatingSystem.IsWindows() && args is ["agent", ..] && WindowsService.TryRun(args))
            return 0;
        return await Pbm.RunProcessAsync(args, CliContext.OfProcess(new AgentCode())).ConfigureAwait(false);
    }
}
