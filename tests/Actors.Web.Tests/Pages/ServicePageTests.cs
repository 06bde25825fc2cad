using Actors.Contracts.Collections;
using Actors.Contracts.Services;
using Actors.Web.Tests.Hosting;

namespace Actors.Web.Tests.Pages;

public sealed class ServicePageTests
{
    [Fact]
    public async Task Services_are_listed_with_their_job_and_their_ready_instances()
    {
        await using var host = await WebHost.StartAsync();
        var allocations = Regions.AddRunning(host.Region, "shop", 2);
        Report(allocations[0], isReady: true);
        Report(allocations[1], isReady: false);

        var row = (await host.GetAsync("services")).QuerySelector("#service-shop-web")!;
        Assert.Equal("jobs/shop", row.QuerySelector("a")!.GetAttribute("href"));
        Assert.Contains("10.0.0.1:20000", row.TextContent, StringComparison.Ordinal);
        Assert.EndsWith("1 of 2", row.TextContent.Trim(), StringComparison.Ordinal);
        Assert.Null((await host.GetAsync("services?q=other")).QuerySelector("#service-shop-web"));

        void Report(Contracts.AllocationId allocation, bool isReady)
        {
            var service = new ServiceInstance("shop-web", "group-app", "http", "10.0.0.1", 20000) { Ready = isReady };
            var running = Samples.Running(Samples.NodeId(1), allocation);
            host.Region.Append(running with { Reports = [running.Reports[0] with { Services = new[] { service }.ToEquatableList() }] });
        }
    }
}
