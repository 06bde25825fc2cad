using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Scheduling.Tests.Support;

namespace Actors.Scheduling.Tests.Deployments;

/// <summary>A new version gives the address of a group to a group with another name.</summary>
public class RenamedGroupSpecs
{
    private readonly Region _region = new();

    public RenamedGroupSpecs() => _region.Add(Any.Node(1), Any.Node(2));

    [Fact]
    public void The_old_group_serves_until_the_new_one_is_healthy()
    {
        var job = Rename(Web("shop"), Web("store"));
        Assert.Equal(["shop", "shop", "store", "store"], LiveGroups(job));

        _region.Report(AllocationClientStatus.Running, true, _region.Live(job).First(a => a.TaskGroup == "store"));
        _region.Evaluate(job);
        _region.ProcessAll();
        Assert.Equal(["shop", "shop", "store", "store"], LiveGroups(job));

        _region.Settle();
        Assert.Equal(["store", "store"], LiveGroups(job));
    }

    [Fact]
    public void The_old_group_stays_when_the_new_one_fails()
    {
        var job = Rename(Web("shop"), Web("store"));
        var old = _region.Live(job).Where(a => a.TaskGroup == "shop").Select(a => a.Id).ToList();

        _region.Report(AllocationClientStatus.Running, false, [.. _region.Live(job).Where(a => a.TaskGroup == "store")]);
        _region.Settle(clients: false);
        _region.Evaluate(job);
        _region.ProcessAll();

        Assert.Equal(DeploymentStatus.Failed, _region.DeploymentOf(job)!.Status);
        Assert.Equal(2, _region.Live(job).Count(a => old.Contains(a.Id)));
    }

    [Fact]
    public void A_group_whose_address_nobody_takes_stops_at_once() =>
        Assert.Equal(["store", "store"], LiveGroups(Rename(Web("shop"), Web("store", address: "store.test"))));

    [Fact]
    public void Without_canaries_the_old_group_makes_room_first() =>
        Assert.Equal(["store", "store"], LiveGroups(Rename(Web("shop"), Web("store", canary: 0))));

    [Fact]
    public void A_group_with_a_static_port_stops_at_once()
    {
        var old = Web("shop") with { Networks = [new NetworkResource { ReservedPorts = [new Port { Label = "http", Value = 8080 }] }] };

        Assert.Equal(["store", "store"], LiveGroups(Rename(old, Web("store"))));
    }

    private Job Rename(TaskGroup before, TaskGroup after)
    {
        var first = _region.Register(Any.Job() with { TaskGroups = [before] });
        _region.Settle();
        Assert.Equal(2, _region.Live(first).Count);
        var job = _region.Register(Any.Job() with { TaskGroups = [after] });
        _region.ProcessAll();
        return job;
    }

    private IEnumerable<string> LiveGroups(Job job) => _region.Live(job).Select(a => a.TaskGroup).Order(StringComparer.Ordinal);

    private static TaskGroup Web(string name, string address = "shop.test", int canary = 1) => Any.Group(name, count: 2) with
    {
        Update = new UpdateStrategy { MaxParallel = 1, Canary = canary, AutoPromote = canary > 0, ProgressDeadline = TimeSpan.FromMinutes(10) },
        Services = [new Service { Name = name, Provider = "nomad", Meta = EquatableMap.Of(("ingress", address)) }],
    };
}
