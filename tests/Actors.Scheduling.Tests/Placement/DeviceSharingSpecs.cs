using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Operators;
using Actors.Contracts.Scheduling;
using Actors.Operations.Health;
using Actors.Scheduling.Tests.Support;
using CsCheck;

namespace Actors.Scheduling.Tests.Placement;

public class DeviceSharingSpecs
{
    private const int CardMb = 8192;

    private readonly Region _region = new();

    [Fact]
    public void Reservations_fill_one_GPU_before_they_take_the_next()
    {
        _region.Add(NodeWith(1, Cards("l4", 2)));

        var ids = ((int[])[4096, 2048, 6144, 2048]).Select((memory, i) => IdsOf(Run(Asking($"job{i}", memory))));

        Assert.Equal(["l4-0", "l4-0", "l4-1", "l4-0"], ids.ToList());
    }

    [Fact]
    public void A_node_whose_GPU_is_partly_reserved_is_preferred()
    {
        _region.Table.Configuration = new SchedulerConfiguration { Algorithm = SchedulerAlgorithm.Spread };
        _region.Add(NodeWith(1, Cards("l4", 1)), NodeWith(2, Cards("l4", 1)));

        Assert.Equal(_region.Live(Run(Asking("first", 1024))).Single().NodeId, _region.Live(Run(Asking("second", 1024))).Single().NodeId);
    }

    [Theory]
    [InlineData(null, 0)]
    [InlineData(0, null)]
    [InlineData(6144, 4096)]
    public void A_job_waits_for_the_holder_and_names_it(int? held, int? wanted)
    {
        _region.Add(NodeWith(1, Cards("l4", 1)));
        var holder = Run(Asking("holder", held));
        var waiting = Run(Asking("waiting", wanted));

        var verdict = _region.Place(_region.Request(waiting, 1), waiting).Failed["app"].Verdicts.Single();
        Assert.Contains($"allocation {_region.Live(holder).Single().Id.Short} of job holder", verdict.Nearest.Single().Had, StringComparison.Ordinal);

        _region.Stop(holder);
        _region.Settle();
        Assert.Single(_region.Live(waiting));
    }

    [Fact]
    public void A_device_file_stays_held_when_its_declaration_is_renamed()
    {
        DeviceInstance[] files = [new("/dev/accel0")];
        _region.Add(NodeWith(1, Cards("before", 1) with { Instances = [.. files] }));
        Run(Asking("holder", null));
        _region.Add(NodeWith(1, Cards("after", 1) with { Instances = [.. files] }));

        Assert.Empty(_region.Live(Run(Asking("second", null))));
    }

    [Fact]
    public void Unknown_memory_is_not_promised()
    {
        _region.Add(NodeWith(1, Cards("igpu", 1) with { Attributes = EquatableMap<string>.Empty }));

        Assert.Empty(_region.Live(Run(Asking("reserving", 1024))));
        Assert.Single(_region.Live(Run(Asking("sharing", 0))));
    }

    [Fact]
    public void Shares_admit_that_many_ordinary_requests()
    {
        _region.Add(NodeWith(1, Cards("igpu", 1) with { Shares = 3 }));

        Assert.Equal(3, _region.Live(Run(Asking("many", null, instances: 5))).Count);
    }

    [Theory]
    [InlineData("nvidia", "l4-0,t4-0")]
    [InlineData("intel", "")]
    public void Models_are_mixed_but_vendors_are_not(string vendor, string expected)
    {
        _region.Add(NodeWith(1, Cards("l4", 1), Cards("t4", 1) with { Vendor = vendor }));

        Assert.Equal(expected, IdsOf(Run(Asking("pair", null, count: 2))));
    }

    [Fact]
    public void All_means_the_GPUs_that_have_room()
    {
        _region.Add(NodeWith(1, Cards("l4", 2), Cards("t4", 1)));
        Run(Asking("exclusive", null));

        Assert.Equal("l4-1,t4-0", IdsOf(Run(Asking("all", 0, takesAll: true))));
    }

    [Fact]
    public void An_update_takes_the_only_GPU_from_its_predecessor()
    {
        _region.Add(NodeWith(1, Cards("l4", 1)));
        Run(Asking("model", 6144));

        var updated = Run(Asking("model", 7168));

        Assert.Equal(7168, HeldBy(_region.Live(updated).Single()).Single().MemoryMb);
    }

    [Theory]
    [InlineData("other", 0)]
    [InlineData("staging", 1)]
    [InlineData("*", 1)]
    public void A_confined_namespace_gets_only_what_is_offered_to_it(string offeredTo, int placed)
    {
        _region.Add(NodeWith(1, Cards("l4", 1) with { Namespaces = [offeredTo] }));
        _region.Append("operator", new NamespaceApplied(new Namespace { Name = "staging", IsConfined = true }, "", _region.Now));

        Assert.Equal(placed, _region.Live(Run(Asking("job", null) with { Namespace = "staging" })).Count);
    }

    [Fact]
    public void The_holder_of_a_failed_device_stays_until_another_one_fits()
    {
        var cards = Cards("l4", 2);
        _region.Add(NodeWith(1, cards));
        var (first, second) = (Run(Asking("first", null)), Run(Asking("second", null)));
        var failed = NodeWith(1, cards with { Instances = [cards.Instances[0] with { Healthy = false }, cards.Instances[1]] });
        _region.Add(failed);
        _region.Settle();
        Assert.Equal("l4-0", IdsOf(first));
        Assert.Empty(FailedDevices.FindMovable(_region.State, failed, _region.Now));

        _region.Stop(second);
        _region.Settle();
        _region.Migrate([.. FailedDevices.FindMovable(_region.State, failed, _region.Now)]);
        _region.Settle();

        Assert.Equal("l4-1", IdsOf(first));
        Assert.Equal("its device nvidia/gpu/l4[l4-0] is unhealthy", _region.AllocationsOf(first).Single(old => old.Terminal).DesiredDescription);
    }

    [Fact]
    public void A_device_that_recovers_wakes_the_job_that_waits()
    {
        var cards = Cards("l4", 1);
        _region.Add(NodeWith(1, cards with { Instances = [cards.Instances[0] with { Healthy = false }] }));
        var job = Run(Asking("job", null));
        Assert.Empty(_region.Live(job));

        _region.Add(NodeWith(1, cards));
        _region.Settle();

        Assert.Single(_region.Live(job));
    }

    [Fact]
    public void Reservations_never_exceed_a_device_during_updates_and_preemption()
    {
        var nodes = Gen.Select(Gen.Int[1, 3], Gen.Int[0, 3]).Array[1, 3];
        var memory = Gen.Int[-2, 8].Select(gibibytes => gibibytes < 0 ? (int?)null : gibibytes * 1024);
        var steps = Gen.Select(Gen.Int[0, 4], memory, Gen.Int[1, 2], Gen.Int[0, 3], Gen.Int[0, 1], Gen.Bool).Array[1, 12];
        Gen.Select(nodes, steps).Sample(
            (machines, changes) =>
            {
                var region = new Region();
                region.Table.Configuration = new SchedulerConfiguration { PreemptForService = true };
                region.Add([.. machines.Select((machine, i) => NodeWith(i + 1, Cards("l4", machine.Item1) with { Shares = machine.Item2 }))]);
                foreach (var (which, megabytes, count, instances, canaries, clientsAnswer) in changes)
                {
                    var job = Asking($"job{which}", megabytes, count, instances) with { Priority = 10 + (which * 15) };
                    var update = new UpdateStrategy { MaxParallel = 1, Canary = canaries, AutoPromote = canaries > 0 };
                    region.Register(job with { TaskGroups = [job.TaskGroups[0] with { Update = update }] });
                    do
                    {
                        region.Settle(clients: false);
                        AssertNothingIsExceeded(region);
                    }
                    while (clientsAnswer && region.Converge());
                }
            },
            iter: 100);
    }

    // An allocation that was told to stop still counts, unless a successor waits for its end on the same node.
    private static void AssertNothingIsExceeded(Region region)
    {
        foreach (var node in region.State.Nodes)
        {
            var live = region.State.AllocationsOfNode(node.Id).Where(allocation => !allocation.ClientTerminal).ToList();
            var awaited = live.SelectMany(allocation => allocation.Preempted.Cast<Contracts.AllocationId?>().Append(allocation.PreviousAllocation)).ToHashSet();
            var counted = live.Where(allocation => !allocation.ServerTerminal || (!awaited.Contains(allocation.Id) && allocation.PreemptedBy is null));
            var shares = node.Resources.Devices![0].Shares;
            foreach (var holders in counted.SelectMany(HeldBy).SelectMany(held => held.Ids, (held, id) => (held, id)).GroupBy(use => use.id, use => use.held))
            {
                Assert.InRange(holders.Sum(held => held.MemoryMb), 0, CardMb);
                var most = holders.All(held => held.IsShared) ? shares : 1;
                if (most > 0) Assert.InRange(holders.Count(), 1, most);
            }
        }
    }

    private Job Run(Job job)
    {
        var registered = _region.Register(job);
        _region.Settle();
        return registered;
    }

    private string IdsOf(Job job) => string.Join(',', _region.Live(job).SelectMany(HeldBy).SelectMany(held => held.Ids));

    private static IEnumerable<AllocatedDevice> HeldBy(Allocation allocation) => allocation.Resources.Tasks["main"].Devices!;

    private static Node NodeWith(int number, params NodeDevice[] devices)
    {
        var node = Any.Node(number);
        return node with { Resources = node.Resources with { Devices = [.. devices] } };
    }

    private static NodeDevice Cards(string model, int count) =>
        new("nvidia", "gpu", model, [.. Enumerable.Range(0, count).Select(i => new DeviceInstance($"{model}-{i}"))], EquatableMap.Of(("memory", "8 GiB")));

    private static Job Asking(string id, int? memoryMb, int count = 1, int instances = 1, bool takesAll = false)
    {
        var job = Any.Job(id, cpu: 100, memory: 64);
        var task = job.TaskGroups[0].Tasks[0];
        task = task with
        {
            Meta = GpuMeta.TakesAll.With(GpuMeta.Memory.With(task.Meta, memoryMb), takesAll),
            Resources = task.Resources! with { Devices = [new RequestedDevice { Name = "gpu", Count = (ulong)count }] },
        };
        return job with { TaskGroups = [job.TaskGroups[0] with { Count = instances, Tasks = [task] }] };
    }
}
