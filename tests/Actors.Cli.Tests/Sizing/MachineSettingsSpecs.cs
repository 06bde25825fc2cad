using Actors.Agent.Configuration;
using Actors.Hocon;

namespace Actors.Cli.Tests.Sizing;

public sealed class MachineSettingsSpecs
{
    [Theory]
    [InlineData("gpu.aws-group = a", "gpu has no max")]
    [InlineData("gpu { min = 3, max = 2 }", "gpu has min = 3 and max = 2")]
    [InlineData("gpu { max = 2, aws-group = a, command = [/a] }", "more than one of command, url and aws-group")]
    [InlineData("gpu { max = 2, command = [hook] }", "Use an absolute path")]
    [InlineData("all.max = 2", "all is no pool of nodes")]
    public void A_server_does_not_start_with_a_pool_that_cannot_work(string pool, string problem)
    {
        var settings = SettingsReader.Apply(new AgentSettings(), HoconReader.ReadText($"actors.server.machines.pools.{pool}", "test.hocon", _ => null));

        Assert.Contains(problem, Record.Exception(() => MachineKeys.Complete(settings))?.Message);
    }

    [Fact]
    public void A_cluster_policy_is_refused_with_what_to_set_instead()
    {
        var policy = HclSettings.ReadText("scaling \"workers\" {\n  max = 2\n}", "policy.hcl");

        Assert.Contains("actors.server.machines.pools", Assert.Throws<ConfigException>(() => NomadConfig.Convert(policy, _ => { })).Message);
    }
}
