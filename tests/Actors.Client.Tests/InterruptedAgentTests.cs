using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Xunit;

namespace Actors.Client.Tests;

/// <summary>An agent that ends in the middle of something, and the one that follows it.</summary>
public sealed class InterruptedAgentTests
{
    [Fact]
    public async Task An_allocation_that_joined_a_deployment_in_place_is_judged_for_it_by_the_next_agent()
    {
        await using var client = await TestClient.StartAsync();
        var job = HealthyAfter(TimeSpan.FromMilliseconds(100));
        var allocation = Given.Allocation(job) with { DeploymentId = DeploymentId.From(Guid.NewGuid()) };
        client.Server.Want(allocation, job);
        var first = await TestClient.Until(() => client.Server.Latest.GetValueOrDefault(allocation.Id)?.Health, "the first verdict");
        await Task.Delay(500);

        client.Server.Acknowledges = false;
        client.Server.Want(allocation with { DeploymentId = DeploymentId.From(Guid.NewGuid()) }, HealthyAfter(TimeSpan.FromSeconds(4)));
        await Task.Delay(1500);
        await client.DropAsync();
        var dropped = DateTimeOffset.UtcNow;
        client.Server.Acknowledges = true;
        await client.StartAgainAsync();

        var second = await TestClient.Until(() => client.Server.Latest.GetValueOrDefault(allocation.Id)?.Health is { } health && health.At > dropped ? health : null, "the second verdict");
        Assert.True(first.Healthy);
        Assert.True(second.Healthy);

        static Job HealthyAfter(TimeSpan time) =>
            Given.Job(Given.Shell("main", "sleep 1000")).With(g => g with { Update = new UpdateStrategy { MinHealthyTime = time, HealthyDeadline = TimeSpan.FromMinutes(2) } });
    }

    [Fact]
    public async Task A_task_that_ends_by_the_signal_of_the_agent_before_has_not_failed()
    {
        await using var client = await TestClient.StartAsync();
        var task = Given.Shell("main", "trap 'echo told; until [ -e $NOMAD_ALLOC_DIR/data/go ]; do sleep 0.05; done; exit 143' INT TERM; echo up; while :; do sleep 0.05; done");

        // With a shutdown delay, the next agent learns of the exit before it would send a signal of its own.
        var job = Given.Job(task with { KillTimeout = TimeSpan.FromSeconds(30) })
            .With(g => g with { RestartPolicy = g.RestartPolicy! with { Attempts = 0 }, ShutdownDelay = TimeSpan.FromSeconds(3) });
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);
        await TestClient.Until(() => client.LogOf(allocation.Id, "main").Contains("up", StringComparison.Ordinal), "the task's trap");
        var pid = client.PidOf(allocation.Id, "main");
        client.Server.Stop(allocation.Id);
        await TestClient.Until(() => client.LogOf(allocation.Id, "main").Contains("told", StringComparison.Ordinal), "the signal");

        await client.DropAsync();
        File.WriteAllText(Path.Combine(client.Data, "alloc", allocation.Id.ToString(), "alloc", "data", "go"), "");
        await TestClient.Until(() => !Directory.Exists($"/proc/{pid}"), "the end of the task");
        await client.StartAgainAsync();

        var report = await client.Until(allocation.Id, AllocationClientStatus.Complete);
        Assert.False(report.TaskStates["main"].Failed);
        Assert.DoesNotContain(report.TaskStates["main"].Events, e => e.Type == TaskEventTypes.NotRestarting);
    }
}
