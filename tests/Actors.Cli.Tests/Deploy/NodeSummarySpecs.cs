using Actors.Deploy;

namespace Actors.Cli.Tests.Deploy;

public sealed class NodeSummarySpecs
{
    private static readonly NodeSummary Nodes = new([new ReadyNode("a", "amd64", new HashSet<string> { "podman", "exec" })]);

    [Fact]
    public void Only_a_container_driver_is_kept()
    {
        Assert.Equal("podman", Nodes.KeptDriver(["podman"]));
        Assert.Null(Nodes.KeptDriver(["exec"]));
        Assert.Null(Nodes.KeptDriver([]));
    }

    [Fact]
    public void Docker_Desktop_runs_no_image_of_the_region_and_says_what_works()
    {
        var laptop = new NodeSummary([new ReadyNode("mac", "arm64", new HashSet<string> { "docker", "raw_exec" }) { HasDockerDesktop = true }]);

        Assert.Equal((null, "raw_exec"), (laptop.ContainerDriver, laptop.ProcessDriver));
        Assert.Contains("pbm up runs .NET projects as programs", laptop.DescribeMissingEngine("A compose file"), StringComparison.Ordinal);
    }

    [Fact]
    public void An_engine_that_does_not_answer_does_not_turn_containers_into_processes() =>
        Assert.Contains("driver docker, which is not healthy", Assert.Throws<DeployException>(() => Nodes.KeptDriver(["docker"])).Message, StringComparison.Ordinal);
}
