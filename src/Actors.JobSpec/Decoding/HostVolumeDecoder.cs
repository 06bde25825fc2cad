using Actors.Contracts.Volumes;
using Actors.JobSpec.Canonical;
using Actors.JobSpec.Values;

namespace Actors.JobSpec.Decoding;

/// <summary>A volume file to the volume's record.</summary>
internal static class HostVolumeDecoder
{
    public static HostVolume Volume(BlockReader b)
    {
        var type = b.Text("type");
        var expected = type == CsiVolumeDecoder.Type ? "a host volume" : "\"host\" or \"csi\"";
        if (type is not ("" or "host"))
            b.Context.Diagnostics.Error(DiagnosticCodes.NotSupported, b.RangeOf("type"), $"type: expected {expected}, found \"{type}\"");
        return new HostVolume
        {
            Id = b.Text("id"),
            Namespace = b.Text("namespace"),
            Name = b.RequiredText("name"),
            PluginId = b.Text("plugin_id", "PluginID"),
            NodePool = b.Text("node_pool"),
            NodeId = b.Text("node_id", "NodeID"),
            Constraints = b.Many("constraint", "Constraints", c => Defaults.Of(JobDecoder.Constraint(c))),
            CapacityBytes = Size(b, "capacity", "CapacityBytes"),
            RequestedCapacityMinBytes = Size(b, "capacity_min", "RequestedCapacityMinBytes"),
            RequestedCapacityMaxBytes = Size(b, "capacity_max", "RequestedCapacityMaxBytes"),
            RequestedCapabilities = b.Many("capability", "RequestedCapabilities", c => new HostVolumeCapability(c.Text("attachment_mode"), c.Text("access_mode"))),
            Parameters = b.TextMap("parameters"),
            HostPath = b.Text("host_path"),
            Backup = b.One("backup", "Backup", Backup),
        };
    }

    public static BackupSettings Backup(BlockReader b) => new()
    {
        Disabled = b.Flag("enabled") == false,
        Interval = b.Duration("interval"),
        KeepDaily = b.Integer("keep_daily"),
        KeepWeekly = b.Integer("keep_weekly"),
        MaxPause = b.Duration("max_pause"),
        Continuous = b.Flag("continuous"),
        Task = b.Text("task") is { Length: > 0 } task ? task : null,
        Before = b.Texts("before"),
        After = b.Texts("after"),
        Dump = b.Texts("dump"),
    };

    private static long Size(BlockReader b, string name, string json)
    {
        if (b.Value(name, HclType.Any, json) is not { IsPresent: true } value) return 0;
        if (Conversion.Convert(value, HclType.String, out _) is { IsPresent: true } text && ByteSizes.TryParse(text.Text, out var bytes)) return bytes;
        b.Context.Diagnostics.Error(DiagnosticCodes.OutOfRange, b.RangeOf(name), $"{name}: expected {ByteSizes.Expected}");
        return 0;
    }
}
