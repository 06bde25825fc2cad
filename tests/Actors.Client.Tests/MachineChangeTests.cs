using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Services;
using Xunit;

namespace Actors.Client.Tests;

/// <summary>What a client does when its machine is not as it was.</summary>
public sealed class MachineChangeTests
{
    [Fact]
    public async Task A_node_names_the_addresses_of_its_allocations_that_the_machine_has_lost()
    {
        await using var client = await TestClient.StartAsync(options => options with { NetworkIp = "203.0.113.78", FingerprintInterval = TimeSpan.FromMilliseconds(200) });
        var job = Given.Job(Given.Shell("main", "sleep 1000"));
        var stranded = Given.Allocation(job, new AllocatedPort("http", 20001, 0, "203.0.113.77"), new AllocatedPort("admin", 20002, 0, "127.0.0.1"));

        client.Server.Want(stranded, job);
        await TestClient.Until(() => Lost() == "203.0.113.77", "the lost address");

        client.Server.Stop(stranded.Id);
        await TestClient.Until(() => Lost() is null, "no lost address");

        string? Lost() => client.Server.Registered.LastOrDefault()?.Attributes.GetValueOrDefault("unique.network.lost-addresses");
    }

    [Fact]
    public async Task A_client_that_is_rejected_as_a_copy_stops_its_tasks_and_keeps_their_files()
    {
        await using var client = await TestClient.StartAsync();
        var job = Given.Job(Given.Shell("main", "echo started; sleep 1000"));
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);
        await client.Until(allocation.Id, AllocationClientStatus.Running);
        var pid = client.PidOf(allocation.Id, "main");
        await TestClient.Until(() => client.LogOf(allocation.Id, "main").Length > 0, "the output");

        client.Server.Rejection = new Rejected { Reason = "a copy", Retry = true, IsCopy = true };
        client.Server.Drop();

        await TestClient.Until(() => !Directory.Exists($"/proc/{pid}"), "the end of the task");
        Assert.Equal("started\n", client.LogOf(allocation.Id, "main"));
        client.Server.Rejection = null;
    }

    [Fact]
    public async Task What_an_allocation_has_written_within_its_ephemeral_disk_is_not_taken_from_the_node_again()
    {
        const int Mib = 1024 * 1024;
        await using var client = await TestClient.StartAsync();
        await client.ReadyAsync();
        var job = Given.Job(Given.Shell("main", "fallocate -l 1100M local/cache; truncate -s 9G local/sparse; echo written; sleep 1000"));
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation with { Resources = allocation.Resources with { DiskMb = 5000 } }, job);
        await client.Until(allocation.Id, AllocationClientStatus.Running);
        await TestClient.Until(() => client.LogOf(allocation.Id, "main").Length > 0, "the files");

        await client.DropAsync();
        await client.StartAgainAsync();
        await client.ReadyAsync();

        // Both numbers are rounded down to whole GiB at most.
        await TestClient.Until(() => Counted() > 0, "the files to be counted");
        Assert.InRange(Counted(), 1024, 2048);

        long Counted() => client.Server.Registered.Last() is var node ? node.Resources.DiskMb - (long.Parse(node.Attributes["unique.storage.bytesfree"]) / Mib) : 0;
    }

    [Fact]
    public async Task The_first_rendering_of_a_template_has_the_service_of_its_own_group()
    {
        // A template waits only 5 s for services. Here, that time does not end before the test does.
        var overdue = new TaskCompletionSource();
        await using var client = await TestClient.StartAsync(time: new TestClock { LongTimersWaitFor = overdue.Task });
        await TestClient.Until(() => !client.Server.Follows.IsEmpty, "the client to ask for services");
        client.Server.TellServices(10, whole: true, []);
        var template = new Template { Destination = "local/peers", ChangeMode = "noop", Data = "peers: {{ range nomadService \"peers\" }}{{ .Port }}{{ end }}" };
        var job = Given.Job(Given.Shell("main", "cat local/peers; sleep 1000") with { Templates = [template] })
            .With(group => group with { Services = [new Service { Name = "peers", PortLabel = "4053" }] });
        var allocation = Given.Allocation(job);

        client.Server.Want(allocation, job);
        var own = await TestClient.Until(() => client.Server.Latest.GetValueOrDefault(allocation.Id)?.Services?.FirstOrDefault(), "the service");
        client.Server.TellServices(11, whole: true, [new ServiceRegistration(allocation.JobId, allocation.Id, allocation.NodeId, own)]);

        await client.Until(allocation.Id, AllocationClientStatus.Running);
        await TestClient.Until(() => client.LogOf(allocation.Id, "main").Length > 0, "the output");
        overdue.SetResult();
        Assert.Equal(("peers: 4053", false), (client.LogOf(allocation.Id, "main"), own.Ready));
    }
}
