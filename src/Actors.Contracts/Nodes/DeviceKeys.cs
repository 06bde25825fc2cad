using Actors.Contracts.Collections;

namespace Actors.Contracts.Nodes;

/// <summary>The attributes through which a client reports what keeps its devices from working.</summary>
internal static class DeviceKeys
{
    /// <summary>For each source that should have devices and has none, the cause.</summary>
    public static TypedKey<IReadOnlyList<string>> Problems { get; } = TypedKey.List("unique.devices.problems", '\n');

    /// <summary>The node has NVIDIA GPUs, but not the programs with which Docker passes them to containers.</summary>
    public static TypedKey<bool> LacksNvidiaToolkit { get; } = TypedKey.Flag("devices.nvidia.toolkit_missing");
}
