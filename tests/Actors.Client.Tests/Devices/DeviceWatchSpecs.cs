using System.Threading.Channels;
using Actors.Client.Devices;
using Actors.Client.Tests.Runners;
using Actors.Contracts.Collections;
using Actors.Contracts.Nodes;
using Akka.Actor;
using Xunit;

namespace Actors.Client.Tests.Devices;

/// <summary>The watch reports a device at once, and its loss after two polls.</summary>
public sealed class DeviceWatchSpecs : RunnerKit
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);
    private static readonly DeviceListing Present = new([new NodeDevice("acme", "fpga", "f1", [new DeviceInstance("a")], EquatableMap<string>.Empty)]);

    [Fact]
    public async Task One_failed_poll_changes_nothing_and_the_second_names_the_cause()
    {
        var source = new ProbeSource("probe");
        var watch = await StartAsync(source);
        await source.AnswerAsync(Present);
        Assert.True((await ExpectDeviceAsync()).Healthy);

        await PollAsync(watch, source, new DeviceListing([], "It fell off the bus"));
        await Parent.ExpectNoMsgAsync(Moment);
        await PollAsync(watch, source, new DeviceListing([], "It fell off the bus"));
        Assert.Equal(new DeviceInstance("a", Healthy: false, "It fell off the bus"), await ExpectDeviceAsync());

        await PollAsync(watch, source, Present);
        Assert.True((await ExpectDeviceAsync()).Healthy);
    }

    [Fact]
    public async Task A_source_that_hangs_delays_no_other_and_is_reported()
    {
        var (hanging, working) = (new ProbeSource("hanging"), new ProbeSource("working"));
        var watch = await StartAsync(hanging, working);

        await working.AnswerAsync(Present);
        await ExpectDeviceAsync();
        await SettleAsync(watch);
        Advance(DeviceWatchActor.PollTimeout);

        var found = await Parent.ExpectMsgAsync<DevicesFound>();
        Assert.Contains("hanging", DeviceKeys.Problems.Read(found.Attributes).Single(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restarted_agent_offers_the_same_devices_until_its_first_poll_forgets_the_unused_ones()
    {
        var source = new ProbeSource("probe");
        await new NodeDevices(new DeviceOptions(), [source], Client.Store, []).TakeAsync(source, Present);

        var restarted = new NodeDevices(new DeviceOptions(), [source], Client.Store, []);
        Assert.Equal(Present.Devices, restarted.Offered);

        await restarted.TakeAsync(source, new DeviceListing([]));
        Assert.Empty(restarted.Offered);
    }

    [Fact]
    public void No_task_starts_on_a_device_that_the_latest_poll_missed()
    {
        var key = DeviceKey.Of(Present.Devices[0], "a");
        var found = new DeviceInventory([]).After(Present);

        Assert.Equal((true, false), (found.Works(key), found.After(new DeviceListing([])).Works(key)));
    }

    [Theory]
    [InlineData("24564 MiB", "20 GiB")]
    [InlineData("15360 MiB", "15360 MiB")]
    [InlineData(null, "20 GiB")]
    public async Task The_configured_memory_never_raises_what_a_GPU_reports(string? reported, string offered)
    {
        var source = new ProbeSource("probe");
        var devices = new NodeDevices(new DeviceOptions { Gpus = new GpuOptions { Memory = "20 GiB" } }, [source], Client.Store, []);
        var attributes = reported is null ? EquatableMap<string>.Empty : EquatableMap.Of(("memory", reported));

        await devices.TakeAsync(source, new DeviceListing([new NodeDevice("nvidia", "gpu", "t4", [new DeviceInstance("a")], attributes)]));

        Assert.Equal(offered, devices.Offered.Single().Attributes["memory"]);
    }

    [Theory]
    [InlineData("GPU-a", 0)]
    [InlineData("0", 1)]
    public async Task An_ignored_GPU_that_does_not_exist_is_a_problem(string ignored, int problems)
    {
        var source = new ProbeSource("probe");
        var devices = new NodeDevices(new DeviceOptions { Gpus = new GpuOptions { Ignored = [ignored] } }, [source], Client.Store, []);

        await devices.TakeAsync(source, new DeviceListing([new NodeDevice("nvidia", "gpu", "t4", [new DeviceInstance("GPU-a")], EquatableMap<string>.Empty)]));

        Assert.Equal(problems, DeviceKeys.Problems.Read(devices.Describe().Attributes).Count);
    }

    private Task<IActorRef> StartAsync(params IDeviceSource[] sources)
    {
        var devices = new NodeDevices(new DeviceOptions(), sources, Client.Store, []);
        return Parent.ChildActorOfAsync(Props.Create(() => new DeviceWatchActor(devices, Interval, Time)));
    }

    private async Task PollAsync(IActorRef watch, ProbeSource source, DeviceListing listing)
    {
        // The result of the previous poll reaches the actor from another thread, so its timer may be set at any moment.
        while (!source.IsAsked)
        {
            await SettleAsync(watch);
            Advance(TimeSpan.FromSeconds(1));
            await Task.Delay(1);
        }

        await source.AnswerAsync(listing);
    }

    private async Task<DeviceInstance> ExpectDeviceAsync() => (await Parent.ExpectMsgAsync<DevicesFound>()).Devices.Single().Instances.Single();

    private sealed class ProbeSource(string name) : IDeviceSource
    {
        private readonly Channel<TaskCompletionSource<DeviceListing>> _polls = Channel.CreateUnbounded<TaskCompletionSource<DeviceListing>>();

        public string Name => name;

        public bool IsAsked => _polls.Reader.Count > 0;

        public async Task AnswerAsync(DeviceListing listing) => (await _polls.Reader.ReadAsync()).SetResult(listing);

        public Task<DeviceListing> ListAsync(CancellationToken cancellationToken)
        {
            var poll = new TaskCompletionSource<DeviceListing>();
            _polls.Writer.TryWrite(poll);
            return poll.Task;
        }

        public Task<DeviceGrant?> ReserveAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken) => throw new NotSupportedException();
    }
}
