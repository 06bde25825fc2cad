using Actors.JobSpec;
using Actors.Operations.Scaling;

namespace Actors.Cli.Tests.Deploy;

public sealed class ScaleSettingSpecs : TestCompose
{
    [Fact]
    public void One_line_becomes_a_policy_that_starts_with_an_instance()
    {
        var settings = Parse("address = \"shop.test\"\nscale = { min = 0, max = 8, requests = 50, cooldown = \"1m\" }").Settings!;

        var job = Valid("services:\n  web:\n    image: nginx\n    ports: ['8080:80']\n", Target with { Settings = settings }).Job!;

        var policy = PolicyReader.Read(job, job.TaskGroups[0], out _)!;
        Assert.Equal((1, 8, true, TimeSpan.FromMinutes(1)), (job.TaskGroups[0].Count, policy.Max, policy.IsOnDemand, policy.Cooldown));
        Assert.Equal([new ScalingCheck("requests", CheckSource.Ingress, "requests", new TargetValue(50))], policy.Checks);
    }

    [Fact]
    public void The_count_of_an_environment_replaces_the_scale()
    {
        var service = Parse("scale = { max = 8 }").Settings!.In(Parse("count = 2").Settings!).Services["web"];
        Assert.Equal((2, null), (service.Count, service.Scale));
    }

    [Theory]
    [InlineData("scale = { min = 2 }", "expected a maximum")]
    [InlineData("scale = { min = 3, max = 2 }", "at least 3 as max, found 2")]
    [InlineData("scale = { max = 2, memory = 5 }", "found \"memory\"")]
    [InlineData("scale = { max = 2, cooldown = \"soon\" }", "expected a cooldown")]
    [InlineData("count = 1\nscale = { max = 2 }", "either a count or a scale")]
    public void Mistakes_are_named(string lines, string message) => Assert.Contains(message, Assert.Single(Parse(lines).Diagnostics).Message);

    private static DeployFileResult Parse(string lines) => DeployFile.Parse($"service \"web\" {{\n{lines}\n}}", DeployFile.Name);
}
