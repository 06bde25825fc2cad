using System.Diagnostics.Metrics;
using Actors.Contracts.Nodes;

namespace Actors.Client.Devices;

/// <summary>Gauges for each device of the node.</summary>
internal sealed class DeviceMetrics(ClientContext context, Func<KeyValuePair<string, object?>[]> nodeLabels)
{
    private const double Mebibyte = 1024 * 1024;

    public void AddTo(Meter meter)
    {
        Add("healthy", device => device.Instance.Healthy ? 1 : 0);
        Add("tasks", device => LoadOf(device.Key).Holders);
        Add("memory.total", device => device.Model.MemoryMb * Mebibyte);
        Add("memory.reserved", device => ReservedMb(device) * Mebibyte);
        Add("memory.used", device => Read(device.Key, DeviceStatistics.Memory) * Mebibyte);
        Add("utilization", device => Read(device.Key, DeviceStatistics.Utilization));

        void Add(string name, Func<Offer, double?> read) => meter.CreateObservableGauge($"actors.client.device.{name}", () => Measure(read));
    }

    private IEnumerable<Measurement<double>> Measure(Func<Offer, double?> read) =>
        from model in context.Devices.Offered
        from instance in model.Instances
        let value = read(new Offer(model, instance))
        where value is not null
        select new Measurement<double>(
            value.Value, [.. nodeLabels(), new("vendor", model.Vendor), new("type", model.Type), new("model", model.Name), new("device", instance.Id)]);

    private long? ReservedMb(Offer device)
    {
        var load = LoadOf(device.Key);
        return load.Exclusive > 0 || device.Model.MemoryMb is null ? device.Model.MemoryMb : load.MemoryMb;
    }

    private DeviceLoad LoadOf(DeviceKey key) =>
        DeviceLoad.Sum(context.Registry.All.Where(entry => !entry.Value.Ended).SelectMany(entry => DeviceHold.Of(entry.Value.Allocation)), key);

    private long? Read(DeviceKey key, string name) =>
        context.Devices.Statistics.FirstOrDefault(device => device.Key == key).Statistics?.Stats?.Attributes.GetValueOrDefault(name)?.IntNumeratorVal;

    private sealed record Offer(NodeDevice Model, DeviceInstance Instance)
    {
        public DeviceKey Key => DeviceKey.Of(Model, Instance.Id);
    }
}
