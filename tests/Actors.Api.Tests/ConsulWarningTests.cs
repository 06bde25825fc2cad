using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Server.Admission;
using Actors.Templates;

namespace Actors.Api.Tests;

public sealed class ConsulWarningTests
{
    [Theory]
    [InlineData(0, "consul", false)]
    [InlineData(1, "consul", true)]
    [InlineData(1, "nomad", false)]
    [InlineData(2, "consul", false)]
    public void A_Consul_service_gets_a_warning_when_only_some_nodes_use_Consul(int nodesWithConsul, string provider, bool isWarned)
    {
        var region = new InMemoryRegion(new JobAdmission("global"), new FixedTime());
        foreach (var number in Enumerable.Range(1, 2))
        {
            var node = Samples.Node(number);
            if (number <= nodesWithConsul) node = node with { Attributes = new Dictionary<string, string> { [ConsulAttributes.Enabled] = "true" } };
            region.Append(new NodeRegistered(node, [], FixedTime.Now));
        }

        var job = Samples.Job();
        var group = job.TaskGroups[0] with { Services = [new Service { Name = "web", Provider = provider }] };

        var warnings = ConsulRules.Check(region.State, job with { TaskGroups = [group] });

        Assert.Equal(isWarned, warnings.Any(warning => warning.Message.Contains("node node-2 does not use Consul")));
    }
}
