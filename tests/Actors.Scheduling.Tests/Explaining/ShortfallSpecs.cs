using Actors.Contracts;
using Actors.Contracts.Evaluations;
using Actors.Scheduling.Explaining;

namespace Actors.Scheduling.Tests.Explaining;

public class ShortfallSpecs
{
    private static readonly NodeId Node = new(Guid.Parse("17000000-0000-4000-8000-000000000001"));

    [Theory]
    [InlineData("memory", "memory 300 MiB", 12, "212 MiB free", "Not enough memory on 12 nodes: 300 MiB needed, n17 has 212 MiB free")]
    [InlineData("cpu", "cpu 500 MHz", 1, "0 MHz free", "Not enough cpu on 1 node: 500 MHz needed, n17 has 0 MHz free")]
    [InlineData("constraint", "${attr.kernel.name} = windows", 2, "linux", "Excluded by constraint on 2 nodes: ${attr.kernel.name} = windows needed, n17 has linux")]
    [InlineData("driver", "driver docker", 1, "", "Driver docker is not available on 1 node")]
    [InlineData("driver", "driver docker", 3, "not detected", "Driver docker is not available on 3 nodes (n17: not detected)")]
    public void What_nodes_lack_is_said_with_the_nearest(string check, string needed, int count, string had, string text) =>
        Assert.Equal(text, Shortfalls.Describe(new NodeVerdict(check, needed, count, [new NodeShortfall(Node, "n17", had)])));

    [Theory]
    [InlineData("memory", "memory 300 MiB", "212 MiB free", "request 212 MiB of memory or less, free 88 MiB on n17, or add a node")]
    [InlineData("disk", "disk 300 MiB", "0 MiB free", "free 300 MiB on n17, or add a node")]
    [InlineData("cores", "cores 5", "3 cores free", "request 3 cores or less, free 2 cores on n17, or add a node")]
    [InlineData("device", "device amd/gpu", "2 nvidia/gpu/1080ti", "request devices that a node has, or add a node that has device amd/gpu")]
    [InlineData("devices", "2 nvidia/gpu", "1 free", "stop a job that holds the device, request less, or add a node that has one")]
    [InlineData("constraint", "${attr.cpu.arch} = arm64", "amd64", "change the constraint ${attr.cpu.arch} = arm64, or add a node that fulfils it")]
    [InlineData("constraint", "${attr.kernel.name} = windows", "linux", "add a Windows node: a task has a command for Windows, or this constraint")]
    [InlineData("drain", "not draining", "draining", "add a node, or end the drain: pbm node drain -disable 17000000")]
    [InlineData("eligibility", "eligible", "ineligible", "make it eligible: pbm node eligibility -enable 17000000")]
    [InlineData("datacenter", "datacenter dc1", "dc2", "set the job's datacenters to that of these nodes (dc2), or add nodes to its datacenter")]
    [InlineData("port", "port 80 (http)", "80 held by 1b4e28ba", "use a dynamic port, lower the count, add a node, or stop what uses the port")]
    [InlineData("something new", "x", "y", null)]
    public void What_would_make_it_fit_is_said_where_it_is_known(string check, string needed, string had, string? remedy) =>
        Assert.Equal(remedy, Shortfalls.Remedy(new NodeVerdict(check, needed, 3, [new NodeShortfall(Node, "n17", had)])));

    [Fact]
    public void A_verdict_without_nodes_is_said_too()
    {
        var verdict = new NodeVerdict("memory", "memory 300 MiB", 2, []);

        Assert.Equal("Not enough memory on 2 nodes: 300 MiB needed", Shortfalls.Describe(verdict));
        Assert.Null(Shortfalls.Remedy(verdict));
    }
}
