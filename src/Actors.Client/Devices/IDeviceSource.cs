using Actors.Contracts.Nodes;
using Actors.Drivers;
using Actors.Drivers.Plugins.Protocol;

namespace Actors.Client.Devices;

/// <summary>Lists devices, and says what a task needs in order to use them.</summary>
internal interface IDeviceSource
{
    /// <summary>Unique on the node, and the same after a restart.</summary>
    string Name { get; }

    /// <exception cref="IOException">The devices cannot be listed.</exception>
    Task<DeviceListing> ListAsync(CancellationToken cancellationToken);

    /// <summary>Called before each start of a task, because the files of a device change when it is plugged in again.</summary>
    /// <returns>Null if one of the devices is absent.</returns>
    /// <exception cref="DriverException">A plugin refuses, or does not answer.</exception>
    Task<DeviceGrant?> ReserveAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken);
}

/// <summary>The result of one poll of a source.</summary>
/// <param name="Problem">Why devices may be missing from it, or null.</param>
internal sealed record DeviceListing(IReadOnlyList<NodeDevice> Devices, string? Problem = null)
{
    /// <summary>Keyed by device ID. A device without statistics has no entry.</summary>
    public IReadOnlyDictionary<string, DeviceStats> Statistics { get; init; } = new Dictionary<string, DeviceStats>();
}

/// <summary>What a task needs in order to use some devices.</summary>
internal sealed record DeviceGrant
{
    /// <summary>Their host paths may be links.</summary>
    public IReadOnlyList<TaskDevice> Files { get; init; } = [];

    public IReadOnlyList<TaskMount> Mounts { get; init; } = [];

    public IReadOnlyDictionary<string, string> Environment { get; init; } = new Dictionary<string, string>();
}
