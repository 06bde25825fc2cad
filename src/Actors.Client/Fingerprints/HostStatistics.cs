using System.Buffers;
using System.Text.Json;
using Actors.Client.Devices;
using Actors.Machine;

namespace Actors.Client.Fingerprints;

/// <summary>What the machine uses, as Nomad's API shows it: shares of processor time since the measurement before.</summary>
/// <param name="dataDir">Where allocations lie.</param>
internal sealed class HostStatistics(string dataDir, NodeDevices devices)
{
    private readonly CoreStatistics _cores = new();
    private MountedFileSystem? _mounted;

    /// <summary>What one core is worth, in MHz; set when the machine is fingerprinted.</summary>
    public double MhzPerCore { get; set; } = 1000;

    /// <summary>Measures now, as JSON.</summary>
    public ReadOnlyMemory<byte> Measure(DateTimeOffset now)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            var busy = WriteCpu(json);
            json.WriteNumber("CPUTicksConsumed", busy / 100 * MhzPerCore);
            WriteMemory(json);
            WriteDisks(json);
            DeviceStatistics.Write(json, devices.Statistics);
            json.WriteNumber("Uptime", Environment.TickCount64 / 1000);
            json.WriteNumber("Timestamp", (now - DateTimeOffset.UnixEpoch).Ticks * 100);
            json.WriteEndObject();
        }

        return buffer.WrittenMemory;
    }

    /// <summary>Writes each core's shares; returns the sum of the busy shares, in percent of one core.</summary>
    private double WriteCpu(Utf8JsonWriter json)
    {
        var cores = _cores.Measure();
        json.WriteStartArray("CPU");
        foreach (var core in cores)
        {
            json.WriteStartObject();
            json.WriteString("CPU", core.Name);
            json.WriteNumber("User", core.User);
            json.WriteNumber("System", core.System);
            json.WriteNumber("Idle", core.Idle);
            json.WriteNumber("TotalPercent", core.Busy);
            json.WriteNumber("TotalTicks", core.Busy / 100 * MhzPerCore);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        return cores.Sum(core => core.Busy);
    }

    private static void WriteMemory(Utf8JsonWriter json)
    {
        var memory = ThisMachine.Facts.ReadMemory();
        json.WriteStartObject("Memory");
        json.WriteNumber("Total", memory.Total);
        json.WriteNumber("Available", memory.Available);
        json.WriteNumber("Free", memory.Free);
        json.WriteNumber("Used", memory.Total - memory.Available);
        json.WriteEndObject();
    }

    private void WriteDisks(Utf8JsonWriter json)
    {
        var drive = new DriveInfo(Path.GetFullPath(dataDir));
        _mounted ??= ThisMachine.Facts.FileSystemOf(drive.Name);
        json.WriteStartArray("DiskStats");
        WriteDisk(json, drive, _mounted);
        json.WriteEndArray();
        json.WritePropertyName("AllocDirStats");
        WriteDisk(json, drive, _mounted);
    }

    private static void WriteDisk(Utf8JsonWriter json, DriveInfo drive, MountedFileSystem mounted)
    {
        var use = ThisMachine.Facts.UseOf(drive.Name);
        json.WriteStartObject();
        json.WriteString("Device", mounted.Device);
        json.WriteString("Mountpoint", mounted.Point);
        json.WriteNumber("Size", drive.TotalSize);
        json.WriteNumber("Used", drive.TotalSize - drive.TotalFreeSpace);
        json.WriteNumber("Available", drive.AvailableFreeSpace);
        json.WriteNumber("UsedPercent", 100 * use.Space);
        json.WriteNumber("InodesUsedPercent", 100 * use.Inodes);
        json.WriteEndObject();
    }
}
