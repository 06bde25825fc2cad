using Actors.Client.Allocations;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using CsCheck;
using Xunit;

namespace Actors.Client.Tests;

/// <summary>When an allocation may start beside those that are on their way out.</summary>
public sealed class WaitingTests
{
    private static readonly AllocatedPort Http = new("http", 20123, 0, "127.0.0.1");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_replacement_starts_when_its_predecessor_has_ended_and_says_what_it_waits_for(bool isCanary)
    {
        await using var client = await TestClient.StartAsync();
        var (old, release) = await StubbornAsync(client);
        var job = Given.Job(Given.Shell("main", "sleep 1000")) with { Version = 1 };
        var next = Given.Allocation(job, Http) with { PreviousAllocation = old.Id, Canary = isCanary };

        client.Server.Want(next, job);
        client.Server.Stop(old.Id);
        var waiting = await client.Until(next.Id, AllocationClientStatus.Pending);
        Assert.Equal(["Received", "Waiting"], waiting.TaskStates["main"].Events.Select(e => e.Type));
        Assert.Contains($"previous allocation {old.Id.Short} to end, which uses port 20123", waiting.TaskStates["main"].Events[1].DisplayMessage);

        File.WriteAllText(release, "");
        var running = await client.Until(next.Id, AllocationClientStatus.Running);
        var ended = await client.Until(old.Id, AllocationClientStatus.Complete);
        Assert.Equal(["Received", "Waiting", "Task Setup", "Started"], running.TaskStates["main"].Events.Select(e => e.Type));
        Assert.True(running.TaskStates["main"].StartedAt >= ended.TaskStates["main"].FinishedAt);
    }

    [Fact]
    public async Task Another_jobs_allocation_waits_for_a_port_that_is_still_used_and_for_nothing_else()
    {
        await using var client = await TestClient.StartAsync();
        var (old, release) = await StubbornAsync(client);
        client.Server.Stop(old.Id);
        var job = Given.Job(Given.Shell("main", "sleep 1000")) with { Id = "other" };
        var (same, free) = (Given.Allocation(job, Http), Given.Allocation(job, Http with { Value = 20124 }));

        client.Server.Want(same, job);
        client.Server.Want(free, job);
        await client.Until(free.Id, AllocationClientStatus.Running);
        var waiting = await client.Until(same.Id, AllocationClientStatus.Pending);
        Assert.Contains("of job job to end, which uses port 20123", waiting.TaskStates["main"].Events[^1].DisplayMessage);

        File.WriteAllText(release, "");
        await client.Until(same.Id, AllocationClientStatus.Running);
    }

    [Fact]
    public async Task An_allocation_that_is_stopped_while_it_waits_ends_at_once()
    {
        await using var client = await TestClient.StartAsync();
        var (old, release) = await StubbornAsync(client);
        var job = Given.Job(Given.Shell("main", "sleep 1000")) with { Version = 1 };
        var next = Given.Allocation(job, Http) with { PreviousAllocation = old.Id };
        client.Server.Want(next, job);
        await client.Until(next.Id, AllocationClientStatus.Pending);

        client.Server.Stop(next.Id);

        var stopped = await client.Until(next.Id, AllocationClientStatus.Complete);
        Assert.Equal("Killed", stopped.TaskStates["main"].Events[^1].Type);
        Assert.Null(stopped.TaskStates["main"].StartedAt);
        File.WriteAllText(release, "");
    }

    [Fact]
    public async Task An_agent_that_starts_again_lets_what_waited_wait_on()
    {
        await using var client = await TestClient.StartAsync();
        var (old, release) = await StubbornAsync(client);
        var job = Given.Job(Given.Shell("main", "sleep 1000")) with { Version = 1 };
        var next = Given.Allocation(job, Http) with { PreviousAllocation = old.Id };
        client.Server.Want(next, job);
        client.Server.Stop(old.Id);
        await client.Until(next.Id, AllocationClientStatus.Pending);

        await client.DropAsync();
        client.Server.Latest.Clear();
        await client.StartAgainAsync();
        await client.ReadyAsync();
        // The predecessor is found again, and told to stop a second time.
        await client.AttachedAsync(old.Id, "main");
        Assert.False(Directory.Exists(Path.Combine(client.Data, "alloc", next.Id.ToString(), ".control", "main")));

        File.WriteAllText(release, "");
        var running = await client.Until(next.Id, AllocationClientStatus.Running);
        var ended = await client.Until(old.Id, AllocationClientStatus.Complete);
        Assert.True(running.TaskStates["main"].StartedAt >= ended.TaskStates["main"].FinishedAt);
    }

    [Fact]
    public async Task A_predecessor_that_nobody_knows_any_more_holds_nothing_up()
    {
        await using var client = await TestClient.StartAsync();
        var job = Given.Job(Given.Shell("main", "sleep 1000"));
        var allocation = Given.Allocation(job, Http) with { PreviousAllocation = AllocationId.From(Guid.NewGuid()) };

        client.Server.Want(allocation, job);

        await client.Until(allocation.Id, AllocationClientStatus.Running);
    }

    [Theory]
    [InlineData("job", "group", 0, true, true)]
    [InlineData("job", "group", 0, false, false)]
    [InlineData("job", "group", 1, true, false)]
    [InlineData("job", "other", 0, true, false)]
    [InlineData("other", "group", 0, true, false)]
    public void An_allocation_waits_for_a_stopping_one_with_its_name(string jobId, string group, int index, bool isLeaving, bool waits)
    {
        var job = Given.Job(Given.Shell("main", ""));
        var old = Given.Allocation(job) with { JobId = new JobId("default", jobId), TaskGroup = group, NameIndex = index };
        var next = ResourceClaim.Of(Given.Allocation(job), job, started: false);

        var reason = next.WaitsFor(ResourceClaim.Of(old, job, started: true) with { Leaving = isLeaving });

        Assert.Equal(waits ? $"Waiting for the previous allocation {old.Id.Short} to end" : null, reason);
    }

    [Theory]
    [InlineData("default", "of job job to end")]
    [InlineData("other", "of another namespace to end")]
    public void Who_waits_for_a_job_of_another_namespace_does_not_learn_its_name(string home, string expected)
    {
        var job = Given.Job(Given.Shell("main", ""));
        var preempted = Given.Allocation(job) with { Id = AllocationId.From(Guid.NewGuid()), JobId = new JobId(home, "job") };
        var waiting = Given.Allocation(job) with { Id = AllocationId.From(Guid.NewGuid()), Preempted = [preempted.Id] };

        Assert.Contains(expected, ResourceClaim.Of(waiting, job, started: false).WaitsFor(ResourceClaim.Of(preempted, job, started: true)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("default", "test", false, true)]
    [InlineData("other", "job", false, true)]
    [InlineData("default", "test", true, false)]
    public void Nothing_starts_on_the_files_of_another_jobs_database(string home, string id, bool isReadOnly, bool waits)
    {
        var (running, next) = (Database(readOnly: false), Database(isReadOnly));
        var second = Given.Allocation(next) with { JobId = new JobId(home, id) };

        var reason = ResourceClaim.Of(second, next, started: false).WaitsFor(ResourceClaim.Of(Given.Allocation(running), running, started: true));

        Assert.Equal(waits, reason?.EndsWith("it is the single writer of volume data", StringComparison.Ordinal) == true);

        static Job Database(bool readOnly)
        {
            var job = Given.Job(Given.Shell("main", "") with { VolumeMounts = [new VolumeMount { Volume = "v", Destination = "/var/lib/postgresql/data" }] });
            var request = new VolumeRequest { Name = "v", Type = "host", Source = "data", ReadOnly = readOnly };
            return job with { TaskGroups = [job.TaskGroups[0] with { Volumes = EquatableMap.Of(("v", request)) }] };
        }
    }

    [Fact]
    public void Whatever_replaces_or_preempts_what_every_allocation_starts_in_the_end_and_none_beside_what_holds_its_port()
    {
        var ids = Enumerable.Range(0, 8).Select(_ => AllocationId.From(Guid.NewGuid())).ToList();
        var job = Given.Job(Given.Shell("main", ""));
        var allocations = Gen.Select(Gen.Int[-1, 7], Gen.Int[-1, 7], Gen.Int[0, 3], Gen.Bool, (previous, preempted, port, canary) => (previous, preempted, port, canary)).Array[8];
        allocations.Sample(cases =>
        {
            var waiting = cases.Select((c, i) => ResourceClaim.Of(
                Given.Allocation(job, Http with { Value = 20000 + c.port }) with
                {
                    Id = ids[i],
                    Canary = c.canary,
                    PreviousAllocation = c.previous < 0 ? null : ids[c.previous],
                    Preempted = c.preempted < 0 ? [] : [ids[c.preempted]],
                },
                job,
                started: false)).ToList();
            var running = new List<ResourceClaim>();
            while (waiting.Count > 0)
            {
                // All that run are stopped, and end one after the other.
                running = [.. running.Select(c => c with { Leaving = true })];
                var next = waiting.FirstOrDefault(c => running.All(r => c.WaitsFor(r) is null));
                if (next is null)
                {
                    Assert.NotEmpty(running);
                    running.RemoveAt(0);
                    continue;
                }

                Assert.DoesNotContain(running, r => r.Exclusive.Overlaps(next.Exclusive));
                waiting.Remove(next);
                running.Add(next with { Started = true });
            }
        });
    }

    /// <summary>Runs an allocation that ends, once stopped, when a file is there.</summary>
    private static async Task<(Allocation Allocation, string Release)> StubbornAsync(TestClient client)
    {
        var release = Path.Combine(client.Data, "release");
        var job = Given.Job(Given.Shell("main", $"trap 'while [ ! -e {release} ]; do sleep 0.02; done; exit 0' TERM; echo ready; while :; do sleep 0.02; done") with { KillTimeout = TimeSpan.FromMinutes(5) });
        var allocation = Given.Allocation(job, Http);
        client.Server.Want(allocation, job);
        await TestClient.Until(() => client.LogOf(allocation.Id, "main") == "ready\n", "the old allocation to run");
        return (allocation, release);
    }
}
