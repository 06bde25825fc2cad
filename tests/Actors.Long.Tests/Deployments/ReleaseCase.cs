using Actors.Journey.Fixtures;
using Actors.Testing;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Deployments;

/// <summary>Deploys <see cref="DeskApp"/> on three machines.</summary>
public abstract class ReleaseCase(BaseImage dotnet, ReleaseRegion region, ITestOutputHelper log) : IClassFixture<BaseImage>, IClassFixture<ReleaseRegion>
{
    protected static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    protected BaseImage Dotnet => dotnet;

    protected ReleaseRegion Region => region;

    protected ITestOutputHelper Log => log;

    private protected async Task<DeskApp> DeployAsync(string name, int port, bool usesSqlite = false)
    {
        var app = new DeskApp(region, dotnet, log, name, port) { UsesSqlite = usesSqlite };
        await app.CreateAsync();
        app.WriteSettings();
        await app.PbmAsync("up -yes");
        return app;
    }

    /// <summary>Logs the failed requests and lost rows since the last call.</summary>
    private protected async Task<(List<string> Failures, List<long> Lost)> MeasureAsync(string step, DeskApp app, DeskVisitors visitors)
    {
        var (sent, failures) = await visitors.CountAsync();
        var lost = visitors.Written.Except(await app.ListAsync("/tickets")).ToList();
        var kinds = string.Join(", ", failures.CountBy(failure => failure).Select(kind => $"{kind.Value} × {kind.Key}"));
        log.WriteLine($"=== {step}: {failures.Count} of {sent} requests failed ({kinds}), and {lost.Count} rows are lost so far");
        return (failures, lost);
    }

    /// <summary>The instance of <c>web</c> that runs has found its image on its node.</summary>
    protected async Task AssertPulledAheadAsync(string job)
    {
        var running = (await region.GetAsync($"/v1/job/{job}/allocations")).AsArray()
            .Single(allocation => (string?)allocation!["TaskGroup"] == "web" && (string?)allocation["ClientStatus"] == "running");
        var events = running!["TaskStates"]!["web"]!["Events"]!.ToJsonString();
        Assert.Contains("Started", events, StringComparison.Ordinal);
        Assert.DoesNotContain("Downloading image", events, StringComparison.Ordinal);
    }

    protected async Task<string> ReadReleaseAsync(string job, string member) => (string)(await region.GetAsync($"/v1/job/{job}/release"))[member]!;

    protected Task<string> WaitForReleaseAsync(string job, string member, Func<string, bool> isRight) =>
        Eventually.BecomesAsync(() => ReadReleaseAsync(job, member), isRight, $"the {member} of the release is right", Patience);
}
