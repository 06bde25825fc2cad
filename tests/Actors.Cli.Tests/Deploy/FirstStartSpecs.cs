using System.Text.Json;
using Actors.Connection.Answers;
using Actors.Deploy.Verifying;

namespace Actors.Cli.Tests.Deploy;

/// <summary>When <c>pbm up</c> stops waiting for an application that has never been healthy.</summary>
public sealed class FirstStartSpecs
{
    private static readonly ApiAllocation Database = Instance("db", "running", isHealthy: true);

    private readonly FirstStart _start = new();

    [Theory]
    [InlineData("failed", 2, true)]
    [InlineData("pending", 3, true)]
    [InlineData("pending", 1, false)]
    [InlineData("running", 0, false)]
    public void A_failed_instance_ends_the_wait(string status, int restarts, bool isHopeless) =>
        Assert.Equal(isHopeless, _start.IsHopeless([Database, Instance("web", status, restarts)]));

    [Fact]
    public void Crashes_count_only_after_the_others_have_started()
    {
        var failed = Instance("web", "failed", restarts: 2);

        Assert.False(_start.IsHopeless([Instance("db", "pending"), failed]));
        Assert.False(_start.IsHopeless([Database, failed, Instance("web", "running")]));
        Assert.True(_start.IsHopeless([Database, failed, Instance("web", "pending", restarts: 1)]));
    }

    [Fact]
    public void A_healthy_replacement_ends_the_failure() =>
        Assert.False(_start.IsHopeless([Instance("web", "failed"), Instance("web", "running", isHealthy: true)]));

    private static ApiAllocation Instance(string name, string status, int restarts = 0, bool isHealthy = false) => new()
    {
        Json = JsonElement.Parse($$"""
            {
              "Name": "{{name}}", "ClientStatus": "{{status}}", "TaskStates": { "main": { "Restarts": {{restarts}} } },
              "DeploymentStatus": {{(isHealthy ? "{ \"Healthy\": true }" : "null")}}
            }
            """),
    };
}
