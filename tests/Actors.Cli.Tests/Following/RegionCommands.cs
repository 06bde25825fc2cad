using System.Text.Json.Nodes;
using Actors.Testing;

namespace Actors.Cli.Tests.Following;

internal static class RegionCommands
{
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(4);

    /// <summary>Runs a command line whose words contain no spaces, and checks its exit code.</summary>
    /// <returns>All that it wrote.</returns>
    public static async Task<string> PbmAsync(this AgentApi api, string line, int exitCode = 0, string input = "")
    {
        using var patience = new CancellationTokenSource(Patience);
        var run = await PbmRun.InProcessAsync(line.Split(' '), input, new Dictionary<string, string> { ["NOMAD_ADDR"] = $"http://{api.Address}" }, cancellation: patience.Token);
        Assert.True(run.ExitCode == exitCode, $"pbm {line} ended with {run.ExitCode}:\n{run.Output}{run.Error}");
        return run.Output + run.Error;
    }

    /// <summary>Waits until the folder "prod" has a state at a commit.</summary>
    public static Task<JsonNode> FollowsAsync(this AgentApi api, string state, string commit) => Eventually.DespiteHttpErrors.BecomesAsync(
        () => api.GetAsync("/v1/follow/prod"), status => (string?)status["State"] == state && ((string)status["Commit"]!).StartsWith(commit, StringComparison.Ordinal), $"{commit} is {state}", Patience);

    public static Task AlertsAsync(this AgentApi api, int waiting, string problem) => Eventually.DespiteHttpErrors.BecomesAsync(
        () => api.GetAsync("/v1/alerts"), alerts => (int)alerts["Waiting"]! == waiting && ((string)alerts["Problem"]!).StartsWith(problem, StringComparison.Ordinal), $"{waiting} alerts wait", Patience);
}
