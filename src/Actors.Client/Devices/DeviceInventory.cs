using Actors.Contracts.Nodes;

namespace Actors.Client.Devices;

/// <summary>The devices of one source over time. One that is missing from two polls in a row stays listed, as unhealthy.</summary>
internal sealed record DeviceInventory(IReadOnlyList<NodeDevice> Devices)
{
    public DeviceListing Latest { get; private init; } = new([]);

    /// <summary>Devices of the previous agent that no task holds. The first poll forgets those that it does not find.</summary>
    public IReadOnlySet<DeviceKey> Unconfirmed { get; init; } = new HashSet<DeviceKey>();

    public IEnumerable<DeviceKey> Keys => Flatten(Devices).Select(entry => entry.Key);

    private HashSet<DeviceKey> Missed { get; init; } = [];

    /// <summary>Whether a device is healthy, and was not missing from the latest poll.</summary>
    public bool Works(DeviceKey key) => !Missed.Contains(key) && Flatten(Devices).Any(entry => entry.Key == key && entry.Instance.Healthy);

    public DeviceInventory After(DeviceListing listing)
    {
        var found = Flatten(listing.Devices).DistinctBy(entry => entry.Key).ToList();
        var foundKeys = found.Select(entry => entry.Key).ToHashSet();
        var missing = Flatten(Devices).Where(entry => !foundKeys.Contains(entry.Key) && !Unconfirmed.Contains(entry.Key)).ToList();
        var all = found.Concat(missing.Select(entry => Missed.Contains(entry.Key) ? MarkFailed(entry) : entry));

        // What a model says of itself comes from a device that was found, if there is one.
        var models = all.GroupBy(entry => entry.Key with { Id = "" })
            .Select(model => model.First().Device with { Instances = [.. model.Select(entry => entry.Instance)] });
        return new DeviceInventory([.. models]) { Latest = listing, Missed = [.. missing.Select(entry => entry.Key)] };

        Entry MarkFailed(Entry entry) => entry with
        {
            Instance = entry.Instance with { Healthy = false, HealthDescription = listing.Problem ?? "The device has disappeared", Alias = null },
        };
    }

    private static IEnumerable<Entry> Flatten(IEnumerable<NodeDevice> devices) =>
        devices.SelectMany(device => device.Instances.Select(instance => new Entry(device, instance)));

    private sealed record Entry(NodeDevice Device, DeviceInstance Instance)
    {
        public DeviceKey Key => DeviceKey.Of(Device, Instance.Id);
    }
}
