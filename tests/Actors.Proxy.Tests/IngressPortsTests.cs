using Actors.Contracts;
using Actors.Contracts.Nodes;
using Actors.Contracts.Services;
using Actors.Ingress;
using Xunit;

namespace Actors.Proxy.Tests;

public sealed class IngressPortsTests
{
    [Theory]
    [InlineData("http://shop.test:8080/cart", "http://shop.test:8080/ of service")]
    [InlineData("http://shop.test/cart", "http://shop.test:8080/ of service")]
    [InlineData("http://other.test:8080/", "The nearest addresses are http://shop.test:8080/.")]
    public void An_explanation_has_the_port_that_nodes_use(string url, string expected)
    {
        var node = new Node
        {
            Id = new NodeId(Guid.NewGuid()),
            SecretId = "",
            Name = "node",
            Resources = new NodeResources { CpuMhz = 1, MemoryMb = 1, DiskMb = 1 },
            Status = NodeStatus.Ready,
            Attributes = IngressPorts.AttributesOf(new ProxySettings { HttpPort = 8080 }).ToDictionary(),
        };
        var service = new ServiceInstance("shop", "group-web", "http", "127.0.0.1", 20000) { Meta = Contracts.Collections.EquatableMap<string>.Empty.SetItem("ingress", "http://shop.test") };
        var table = IngressRules.Routes([new ServiceRegistration(new JobId("default", "shop"), new AllocationId(Guid.NewGuid()), node.Id, service)], false);

        var reasons = RouteFinder.Explain(table, new Uri(url), IngressPorts.Of([node], new Uri(url).Port)).Reasons;

        Assert.Contains(reasons, reason => reason.Contains(expected, StringComparison.Ordinal));
    }
}
