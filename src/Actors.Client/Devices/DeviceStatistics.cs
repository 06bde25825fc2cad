using System.Text.Json;
using Actors.Contracts.Nodes;
using Actors.Drivers.Plugins.Protocol;
using Google.Protobuf.WellKnownTypes;

namespace Actors.Client.Devices;

/// <param name="Value">Null if the device does not report it.</param>
/// <param name="Total">The limit of the value, or null.</param>
internal readonly record struct DeviceReading(string Name, long? Value, string Unit, long? Total = null);

/// <summary>Creates the statistics of devices, and writes them as Nomad's API shows them.</summary>
internal static class DeviceStatistics
{
    public const string Memory = "Memory state";
    public const string Utilization = "GPU utilization";

    /// <summary>The first reading with a value is the summary.</summary>
    public static DeviceStats Create(DateTimeOffset now, params IEnumerable<DeviceReading> readings)
    {
        var statistics = new DeviceStats { Stats = new StatObject(), Timestamp = Timestamp.FromDateTimeOffset(now) };
        foreach (var reading in readings.Where(reading => reading.Value is not null))
        {
            var value = new StatValue { IntNumeratorVal = reading.Value, IntDenominatorVal = reading.Total, Unit = reading.Unit, Desc = reading.Name };
            statistics.Stats.Attributes[reading.Name] = value;
            statistics.Summary ??= value;
        }

        return statistics;
    }

    public static void Write(Utf8JsonWriter json, IEnumerable<(DeviceKey Key, DeviceStats Statistics)> devices)
    {
        json.WriteStartArray("DeviceStats");
        foreach (var model in devices.GroupBy(device => device.Key with { Id = "" }))
        {
            json.WriteStartObject();
            json.WriteString("Vendor", model.Key.Vendor);
            json.WriteString("Type", model.Key.Type);
            json.WriteString("Name", model.Key.Name);
            json.WriteStartObject("InstanceStats");
            foreach (var (key, statistics) in model)
            {
                json.WriteStartObject(key.Id);
                Write(json, "Summary", statistics.Summary ?? new StatValue());
                Write(json, "Stats", statistics.Stats ?? new StatObject());
                json.WriteString("Timestamp", (statistics.Timestamp ?? new Timestamp()).ToDateTimeOffset());
                json.WriteEndObject();
            }

            json.WriteEndObject();
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void Write(Utf8JsonWriter json, string name, StatObject values)
    {
        json.WriteStartObject(name);
        json.WriteStartObject("Attributes");
        foreach (var (key, value) in values.Attributes) Write(json, key, value);
        json.WriteEndObject();
        json.WriteStartObject("Nested");
        foreach (var (key, nested) in values.Nested) Write(json, key, nested);
        json.WriteEndObject();
        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, string name, StatValue value)
    {
        json.WriteStartObject(name);
        if (value.IntNumeratorVal is { } whole) json.WriteNumber("IntNumeratorVal", whole);
        if (value.IntDenominatorVal is { } wholeTotal) json.WriteNumber("IntDenominatorVal", wholeTotal);
        if (value.FloatNumeratorVal is { } real && double.IsFinite(real)) json.WriteNumber("FloatNumeratorVal", real);
        if (value.FloatDenominatorVal is { } realTotal && double.IsFinite(realTotal)) json.WriteNumber("FloatDenominatorVal", realTotal);
        if (value.StringVal is { } text) json.WriteString("StringVal", text);
        if (value.BoolVal is { } flag) json.WriteBoolean("BoolVal", flag);
        json.WriteString("Unit", value.Unit);
        json.WriteString("Desc", value.Desc);
        json.WriteEndObject();
    }
}
