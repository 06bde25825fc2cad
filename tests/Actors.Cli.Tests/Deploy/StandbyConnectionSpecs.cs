using System.Text.Json;
using Actors.Connection.Answers;
using Actors.Contracts.Jobs;
using Actors.Deploy.Databases;

namespace Actors.Cli.Tests.Deploy;

public sealed class StandbyConnectionSpecs
{
    private const string Failover = ";Cancellation Timeout=-1;Keepalive=2";

    [Theory]
    [InlineData(0, "", ";Maximum Pool Size=45")]
    [InlineData(2, "", ";Maximum Pool Size=22")]
    [InlineData(50, "", ";Maximum Pool Size=5")]
    [InlineData(2, Failover, ";Maximum Pool Size=22")]
    [InlineData(1, Failover + ";Maximum Pool Size=22", ";Maximum Pool Size=22")]
    [InlineData(3, Failover + ";Maximum Pool Size=22", ";Maximum Pool Size=15")]
    public void Pools_leave_room_for_successors_and_change_only_for_more_instances(int instances, string deployed, string expected)
    {
        var running = JobWith(deployed).TaskGroups[0];

        Assert.Equal(Failover + expected, StandbyConnections.OptionsFor(instances, running));
    }

    [Theory]
    [InlineData("Ignore", 2, false)]
    [InlineData("InPlaceUpdate", 2, false)]
    [InlineData("Place", 1, false)]
    [InlineData("Place", 2, true)]
    [InlineData("Canary", 1, true)]
    [InlineData("DestructiveUpdate", 1, true)]
    public async Task A_service_without_a_pool_size_gets_one_when_it_is_replaced_anyway(string update, int instances, bool getsSize)
    {
        var running = JobWith(Failover);
        var limited = JobWith(StandbyConnections.OptionsFor(2, running.TaskGroups[0]));
        var notes = new List<string>();

        var job = await StandbyConnections.DeferPoolSizesAsync(limited, running, PlanAsync, notes.Add);

        Assert.Equal(getsSize ? limited : running, job);
        Assert.StartsWith(getsSize ? "web gets Maximum Pool Size=22" : "web may run out", Assert.Single(notes), StringComparison.Ordinal);

        Task<ApiPlan> PlanAsync(Job planned)
        {
            Assert.Equal(running, planned);
            var json = $$"""{"Annotations": {"DesiredTGUpdates": {"web": {"{{update}}": {{instances}} } } } }""";
            return Task.FromResult(new ApiPlan { Json = JsonElement.Parse(json) });
        }
    }

    [Theory]
    [InlineData("forces create/destroy update", true)]
    [InlineData("forces in-place update", false)]
    public async Task The_diff_decides_for_a_service_that_waits_for_its_migrations(string annotation, bool getsSize)
    {
        var running = JobWith(Failover);
        var limited = JobWith(StandbyConnections.OptionsFor(2, running.TaskGroups[0]));
        var json = $$"""{"Diff": {"TaskGroups": [{"Name": "web", "Tasks": [{"Annotations": ["{{annotation}}"]}]}]} }""";
        var plan = Task.FromResult(new ApiPlan { Json = JsonElement.Parse(json) });

        var job = await StandbyConnections.DeferPoolSizesAsync(limited, running, _ => plan, _ => { });

        Assert.Equal(getsSize ? limited : running, job);
        Assert.Equal(getsSize, VersionCheck.Starts(await plan, running.TaskGroups[0]));
    }

    private static Job JobWith(string options)
    {
        var task = new JobTask { Templates = [new Template { Data = $"Host=db{options}" }] };
        return new Job { Id = "shop", TaskGroups = [new TaskGroup { Name = "web", Count = 2, Tasks = [task] }] };
    }
}
