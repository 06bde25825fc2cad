using System.Diagnostics;
using Actors.Commands.Terminal;

namespace Actors.Commands.Deploy;

/// <summary>The log of a build is shown only if it fails, and a first build can take minutes.</summary>
internal static class BuildProgress
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    public static async Task<T> FollowAsync<T>(CliContext cli, Task<T> build)
    {
        var begun = Stopwatch.GetTimestamp();
        while (await Task.WhenAny(build, Task.Delay(Interval)) != build)
        {
            cli.Out.WriteLine($"         still building after {Stopwatch.GetElapsedTime(begun).TotalSeconds:0} s");
            cli.Out.Flush();
        }

        return await build;
    }
}
