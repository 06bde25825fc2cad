namespace Actors.Windows.Tests;

[Collection(nameof(Wine))]
public sealed class QuickstartJourney(Wine wine)
{
    [Fact]
    public async Task A_development_agent_runs_the_sample_job_and_ends_cleanly() =>
        Assert.Contains("\" is healthy", await wine.RunAsync(Wine.Pbm, "quickstart", "-exit", "-driver", "raw_exec"));
}
