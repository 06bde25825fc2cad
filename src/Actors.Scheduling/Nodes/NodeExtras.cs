using System.Runtime.InteropServices;
using Actors.Contracts.Nodes;

namespace Actors.Scheduling.Nodes;

/// <summary>
/// The cores, devices and single-writer volumes in use on one node. Each has a count, because an allocation and its replacement may hold the
/// same one for a moment.
/// </summary>
internal sealed class NodeExtras
{
    private readonly Dictionary<int, int> _cores = [];
    private readonly Dictionary<DeviceKey, DeviceLoad> _devices = [];
    private readonly Dictionary<string, int> _soleVolumes = new(StringComparer.Ordinal);

    /// <summary>Adds the resources of an allocation, or removes them if <paramref name="sign"/> is −1.</summary>
    public void Use(SlotExtras extras, int sign)
    {
        foreach (var core in extras.Cores) CollectionsMarshal.GetValueRefOrAddDefault(_cores, core, out _) += sign;
        foreach (var (device, load) in extras.Devices) _devices[device] = LoadOf(device).Add(load, sign);
        foreach (var volume in extras.SoleVolumes) CollectionsMarshal.GetValueRefOrAddDefault(_soleVolumes, volume, out _) += sign;
    }

    public bool HasCore(int core) => _cores.GetValueOrDefault(core) > 0;

    public DeviceLoad LoadOf(DeviceKey device) => _devices.GetValueOrDefault(device);

    public bool HasVolume(string source) => _soleVolumes.GetValueOrDefault(source) > 0;
}
