using System.Diagnostics;
using Actors.Testing;

namespace Actors.Benchmarks.Daily;

/// <summary>Deploys <c>samples/notes</c> several times with one changed line, and lets the agent rest in between.</summary>
internal static class ChangedLine
{
    private const int Updates = 5;

    /// <summary>Long enough for the agent to tidy up.</summary>
    private const int RestSeconds = 16;

    public static async Task MeasureAsync(Report report, string pbm, AgentApi api, CancellationToken cancellationToken)
    {
        using var folder = new TemporaryFolder("bench-notes-");
        await DailyBenchmark.RunProgramAsync("cp", ["-rT", Path.Combine(Builds.FindCheckout(), "samples", "notes"), folder.Path]);
        await UpAsync(pbm, api, folder.Path, cancellationToken);
        await RestAsync(api, await CollectorCounts.ReadAsync(api), cancellationToken);

        var (seconds, longestPause) = (new Samples(), 0.0);
        for (var update = 0; update < Updates; update++)
        {
            var before = await CollectorCounts.ReadAsync(api);
            await File.AppendAllTextAsync(folder.At("Notes.Web", "Program.cs"), $"Console.WriteLine({update});\n", cancellationToken);
            seconds.Add(await UpAsync(pbm, api, folder.Path, cancellationToken));
            longestPause = Math.Max(longestPause, await RestAsync(api, before, cancellationToken));
        }

        report.AtMost($"a changed line, from the build's end (raw_exec), p50 of {Updates}", seconds.Median, "s", 2);
        report.AtMost("the agent's longest pause meanwhile", longestPause * 1000, "ms", 50);
    }

    /// <returns>The seconds from the end of the build to the end of the command.</returns>
    private static async Task<double> UpAsync(string pbm, AgentApi api, string source, CancellationToken cancellationToken)
    {
        string[] arguments = ["up", "-yes", "-driver=raw_exec", $"-address=http://{api.Address}", source];
        using var up = Process.Start(new ProcessStartInfo(pbm, arguments) { RedirectStandardOutput = true })!;
        var sinceBuild = new Stopwatch();
        while (await up.StandardOutput.ReadLineAsync(cancellationToken) is { } line)
        {
            if (line.StartsWith("Built", StringComparison.Ordinal)) sinceBuild.Restart();
        }

        await up.WaitForExitAsync(cancellationToken);
        return up.ExitCode == 0 && sinceBuild.IsRunning ? sinceBuild.Elapsed.TotalSeconds : throw new InvalidOperationException("pbm up failed");
    }

    /// <returns>The most seconds that collections took between two readings. No single pause was longer.</returns>
    private static async Task<double> RestAsync(AgentApi api, CollectorCounts last, CancellationToken cancellationToken)
    {
        var longest = 0.0;
        for (var second = 0; second < RestSeconds; second += 4)
        {
            await Task.Delay(TimeSpan.FromSeconds(4), cancellationToken);
            var now = await CollectorCounts.ReadAsync(api);
            (longest, last) = (Math.Max(longest, now.PausedSeconds - last.PausedSeconds), now);
        }

        return longest;
    }
}
