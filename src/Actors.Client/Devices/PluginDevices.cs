using System.Globalization;
using Actors.Contracts.Collections;
using Actors.Contracts.Nodes;
using Actors.Drivers;
using Actors.Drivers.Plugins;
using Actors.Drivers.Plugins.Protocol;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;

namespace Actors.Client.Devices;

/// <summary>The devices of one of Nomad's device plugins. It sends a fingerprint only when something changes, so its streams stay open.</summary>
internal sealed class PluginDevices(string name, PluginHost host, TimeSpan statisticsInterval) : IDeviceSource
{
    private static readonly TimeSpan ReserveTimeout = TimeSpan.FromSeconds(30);

    private Task _following = Task.CompletedTask;
    private TaskCompletionSource _answered = new();
    private volatile DeviceListing _latest = new([]);
    private volatile IReadOnlyDictionary<string, DeviceStats> _statistics = new Dictionary<string, DeviceStats>();

    public string Name => $"plugin {name}";

    public async Task<DeviceListing> ListAsync(CancellationToken cancellationToken)
    {
        if (_following.IsCompleted)
        {
            _answered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _following = FollowAsync(_answered);
        }

        await _answered.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        return _latest with { Statistics = _statistics };
    }

    public async Task<DeviceGrant?> ReserveAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken)
    {
        // A plugin knows its devices only after its first fingerprint.
        if (ids.Except(_latest.Devices.SelectMany(device => device.Instances).Select(instance => instance.Id)).Any()) return null;
        var plugin = await host.GetAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var call = new CallOptions(deadline: DateTime.UtcNow + ReserveTimeout, cancellationToken: cancellationToken);
            var answer = await plugin.Devices.ReserveAsync(new ReserveRequest { DeviceIds = { ids } }, call).ConfigureAwait(false);
            return ToGrant(answer.ContainerRes ?? new ContainerReservation());
        }
        catch (Exception e) when (e is RpcException or ObjectDisposedException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new DriverException(Describe(e), recoverable: true, e);
        }
    }

    private async Task FollowAsync(TaskCompletionSource answered)
    {
        PluginConnection? plugin = null;
        try
        {
            plugin = await host.GetAsync(host.Stopped).ConfigureAwait(false);
            using var fingerprints = plugin.Devices.Fingerprint(new DeviceFingerprintRequest(), cancellationToken: host.Stopped);
            await foreach (var fingerprint in fingerprints.ResponseStream.ReadAllAsync(host.Stopped).ConfigureAwait(false))
            {
                _latest = new DeviceListing([.. fingerprint.DeviceGroup.Select(ToDevice)]);
                if (answered.TrySetResult()) _ = FollowStatisticsAsync(plugin);
            }
        }
        catch (Exception e) when (e is RpcException or DriverException or OperationCanceledException or ObjectDisposedException)
        {
            _latest = new DeviceListing([], Describe(e));
        }

        // It would not repeat its fingerprint on a new stream. The next poll starts it again.
        if (plugin is { HasEnded: false } && !host.Stopped.IsCancellationRequested) await plugin.AskToEndAsync().ConfigureAwait(false);
        answered.TrySetResult();
    }

    private async Task FollowStatisticsAsync(PluginConnection plugin)
    {
        try
        {
            var request = new DeviceStatsRequest { CollectionInterval = Duration.FromTimeSpan(statisticsInterval) };
            using var stream = plugin.Devices.Stats(request, cancellationToken: host.Stopped);
            await foreach (var answer in stream.ResponseStream.ReadAllAsync(host.Stopped).ConfigureAwait(false))
                _statistics = answer.Groups.SelectMany(group => group.InstanceStats).DistinctBy(instance => instance.Key).ToDictionary();
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException or ObjectDisposedException)
        {
            // Devices work without statistics.
            _statistics = new Dictionary<string, DeviceStats>();
        }
    }

    private string Describe(Exception e) =>
        PluginHost.IsGone(e) ? $"Plugin {name} has ended" : $"Plugin {name} failed: {(e as RpcException)?.Status.Detail ?? e.Message}";

    private static NodeDevice ToDevice(DeviceGroup group) => new(
        group.Vendor,
        group.DeviceType,
        group.DeviceName,
        [.. group.Devices.Select(device => new DeviceInstance(device.Id, device.Healthy, device.HealthDescription is "" ? null : device.HealthDescription))],
        group.Attributes.Select(attribute => KeyValuePair.Create(attribute.Key, TextOf(attribute.Value))).ToEquatableMap());

    private static string TextOf(Drivers.Plugins.Protocol.Attribute attribute)
    {
        if (attribute.HasStringVal) return attribute.StringVal;
        if (attribute.HasBoolVal) return attribute.BoolVal ? "true" : "false";
        var number = attribute.HasIntVal ? attribute.IntVal.ToString(CultureInfo.InvariantCulture) : attribute.FloatVal.ToString(CultureInfo.InvariantCulture);
        return $"{number} {attribute.Unit}".TrimEnd();
    }

    private static DeviceGrant ToGrant(ContainerReservation reservation) => new()
    {
        Environment = reservation.Envs.ToDictionary(),
        Mounts = [.. reservation.Mounts.Select(mount => new TaskMount(mount.HostPath, mount.TaskPath, mount.ReadOnly))],
        Files = [.. reservation.Devices.Select(file => new TaskDevice(file.HostPath, file.TaskPath, file.Permissions is "" ? "rwm" : file.Permissions))],
    };
}
