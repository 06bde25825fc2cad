using Actors.Client.Agent;
using Actors.Contracts.Collections;
using Actors.Contracts.Nodes;
using Akka.Actor;
using Akka.Event;

namespace Actors.Client.Devices;

/// <param name="Attributes">Those of <see cref="DeviceKeys"/>.</param>
internal sealed record DevicesFound(EquatableList<NodeDevice> Devices, EquatableMap<string> Attributes) : IAgentEvent;

/// <summary>Polls each source of devices on its own, and tells its parent when the node's devices have changed.</summary>
internal sealed class DeviceWatchActor : ReceiveActor, IWithTimers
{
    public static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(28);

    private readonly NodeDevices _devices;
    private readonly TimeSpan _interval;
    private readonly TimeProvider _time;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly CancellationTokenSource _life = new();
    private readonly Dictionary<IDeviceSource, Task<DeviceListing>> _polls = [];
    private DevicesFound _reported;

    public DeviceWatchActor(NodeDevices devices, TimeSpan interval, TimeProvider time)
    {
        (_devices, _interval, _time) = (devices, interval, time);
        _reported = devices.Describe();
        Receive<PollDue>(due => Poll(due.Source));
        Receive<PollEnded>(OnPollEnded);
        Receive<Status.Failure>(failure => _log.Warning("Cannot store the list of devices: {Problem}", failure.Cause.Message));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        foreach (var source in _devices.Sources) Poll(source);
    }

    protected override void PostStop() => _life.Cancel();

    private void Poll(IDeviceSource source)
    {
        // A poll that hangs in the kernel is waited for again, so that threads do not pile up.
        var life = _life.Token;
        if (!_polls.TryGetValue(source, out var poll) || poll.IsCompleted) _polls[source] = poll = Task.Run(() => source.ListAsync(life), life);
        poll.WaitAsync(PollTimeout, _time, life).PipeTo(Self, success: listing => new PollEnded(source, listing), failure: e => new PollEnded(source, Failed(e)));

        DeviceListing Failed(Exception e) => new([], e is TimeoutException
            ? $"No answer from {source.Name} within {PollTimeout.TotalSeconds} s"
            : $"Cannot list the devices of {source.Name}: {e.Message}");
    }

    private void OnPollEnded(PollEnded ended)
    {
        Timers.StartSingleTimer(ended.Source, new PollDue(ended.Source), _interval);
        _devices.TakeAsync(ended.Source, ended.Listing).PipeTo(Self);
        var found = _devices.Describe();
        if (found == _reported) return;

        foreach (var (key, problem) in HealthOf(found).Except(HealthOf(_reported)))
        {
            if (problem is null) _log.Info("Device {Device} is available", key);
            else _log.Warning("Device {Device} is unhealthy: {Problem}", key, problem);
        }

        _reported = found;
        Context.Parent.Tell(found);
    }

    private static IEnumerable<(DeviceKey Key, string? Problem)> HealthOf(DevicesFound found) =>
        from device in found.Devices
        from instance in device.Instances
        select (DeviceKey.Of(device, instance.Id), instance.Healthy ? null : instance.HealthDescription ?? "");

    private sealed record PollDue(IDeviceSource Source) : IAgentEvent;

    private sealed record PollEnded(IDeviceSource Source, DeviceListing Listing) : IAgentEvent;
}
