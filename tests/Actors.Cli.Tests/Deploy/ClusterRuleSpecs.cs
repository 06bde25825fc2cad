using Actors.Contracts.Jobs;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Model;

namespace Actors.Cli.Tests.Deploy;

/// <summary>The jobs of Akka.NET clusters and Orleans silos.</summary>
public sealed class ClusterRuleSpecs : TestSource
{
    private const string Advertised = "Orleans__Endpoints__AdvertisedIPAddress";

    [Theory]
    [InlineData("docker")]
    [InlineData("exec")]
    public void Members_of_a_cluster_find_each_other_and_are_replaced_one_at_a_time(string driver)
    {
        var member = With("Actors.Akka", "Akka.Cluster");
        var job = Map(Target(driver: driver), Web(dotnet: member), Worker(dotnet: member));

        Assert.All(job.TaskGroups, group =>
        {
            Assert.Equal(["akka", "akka_ready"], LabelsOf(group).TakeLast(2));
            Assert.Equal((1, null), (group.Update!.MaxParallel, group.Update.Canary));
            Assert.Equal("akka", group.Services.Single(service => service.Name == "shop-akka").PortLabel);
            Assert.All(group.Services, service => Assert.Contains(service.Checks, check => check.PortLabel == "akka_ready"));
            Assert.Equal("shop-akka", group.Tasks[0].Env["ACTORS_CLUSTER_SERVICE"]);
            Assert.True(group.Tasks[0].Identity!.Env);
        });
        Assert.Empty(Report.Notes);
    }

    [Fact]
    public void A_container_without_a_network_of_its_group_publishes_the_ports()
    {
        var group = Map(Target() with { HasBridge = false }, Web(dotnet: With("Actors.Akka"))).TaskGroups[0];

        Assert.Equal(AppMapper.ListOf(["http", "akka", "akka_ready"]), group.Tasks[0].Config["ports"]);
    }

    [Fact]
    public void A_cluster_without_the_package_stays_as_it_is_and_the_user_is_told()
    {
        Assert.Equal(Map(Target(), Web()), Map(Target(), Web(dotnet: With("Akka.Cluster"))));
        Assert.Contains("Actors.Akka", Assert.Single(Report.Notes), StringComparison.Ordinal);
    }

    [Fact]
    public void A_silo_advertises_its_node_and_listens_on_its_own_port()
    {
        var group = Map(Target(), Worker(dotnet: With("Microsoft.Orleans.Runtime"))).TaskGroups[0];

        var env = group.Tasks[0].Env;
        Assert.Equal(["orleans_silo", "orleans_gateway"], LabelsOf(group));
        Assert.Equal("${NOMAD_IP_orleans_silo}", env[Advertised]);
        Assert.Equal("${NOMAD_HOST_PORT_orleans_silo}", env["Orleans__Endpoints__SiloPort"]);
        Assert.Equal("0.0.0.0:${NOMAD_PORT_orleans_gateway}", env["Orleans__Endpoints__GatewayListeningEndpoint"]);
    }

    [Fact]
    public void A_silo_with_an_address_of_its_own_keeps_it()
    {
        var target = Target($"service \"worker\" {{\n env = {{ {Advertised} = \"10.0.0.7\" }}\n}}");
        var group = Map(target, Worker(dotnet: With("Microsoft.Orleans.Runtime"))).TaskGroups[0];

        Assert.Equal("10.0.0.7", group.Tasks[0].Env[Advertised]);
        Assert.Empty(LabelsOf(group));
    }

    private static DotnetProgram With(params string[] packages) => new() { Packages = packages.ToHashSet() };

    private static IEnumerable<string> LabelsOf(TaskGroup group) => group.Networks.SelectMany(network => network.DynamicPorts).Select(port => port.Label);
}
