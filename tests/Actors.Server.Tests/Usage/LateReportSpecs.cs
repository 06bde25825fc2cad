using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Server.Hosting;
using Actors.Server.Usage;
using Actors.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Actors.Server.Tests.Usage;

public sealed class LateReportSpecs
{
    [Fact]
    public void The_next_report_of_a_node_keeps_the_requests_and_restarts_of_a_late_one()
    {
        using var folder = new TemporaryFolder("usage-");
        using var usage = new RegionUsage(new ServerOptions { DataDir = folder.Path }, TimeProvider.System, NullLogger<RegionUsage>.Instance);
        var node = new NodeId(Guid.NewGuid());
        var visited = new ServiceReport { Requests = 6, Errors = 2, Open = 1, Latencies = { 6 } };

        usage.TakeFromClient(node, new UsageReport { CpuPercent = 90, Services = { visited }, Restarted = { "first" } });
        usage.TakeFromClient(node, new UsageReport { CpuPercent = 10, Restarted = { "second" } });

        var report = Assert.Single(usage.TakeUnforwarded()).Value;
        Assert.Equal(new ServiceReport { Requests = 3, Errors = 1, Latencies = { 3 } }, Assert.Single(report.Services));
        Assert.Equal(["first", "second"], report.Restarted.Order());
        Assert.Equal(10, report.CpuPercent);
    }
}
