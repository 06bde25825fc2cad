using System.Runtime.InteropServices;
using Actors.Commands.CommandLine;

namespace Actors.Commands;

/// <summary><c>pbm version</c>.</summary>
internal static class VersionCommand
{
    public static Command Make() => new("version", "", "Show the version of pbm and its runtime.", [], 0, 0, Run, TalksToAgent: false);

    private static Task<int> Run(Invocation invocation)
    {
        var parts = ProgramVersion.Current.Split('+', 2);
        invocation.Cli.Out.WriteLine($"Actors v{parts[0]}");
        if (parts.Length > 1)
            invocation.Cli.Out.WriteLine($"Revision {parts[1]}");
        invocation.Cli.Out.WriteLine($"{RuntimeInformation.FrameworkDescription} on {RuntimeInformation.RuntimeIdentifier}");
        return Task.FromResult(0);
    }
}
