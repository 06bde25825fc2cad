using Actors.Contracts.Allocations;

namespace Actors.Contracts.Nodes;

/// <summary>Identifies one device of a node. A path is enough for that, so a device stays held when its declaration is renamed.</summary>
internal readonly record struct DeviceKey(string Vendor, string Type, string Name, string Id)
{
    private (string, string, string, string) Identity => Id is ['/', ..] ? ("", "", "", Id) : (Vendor, Type, Name, Id);

    public static DeviceKey Of(NodeDevice device, string id) => new(device.Vendor, device.Type, device.Name, id);

    public bool Equals(DeviceKey other) => Identity == other.Identity;

    public override int GetHashCode() => Identity.GetHashCode();

    public override string ToString() => $"{Vendor}/{Type}/{Name}[{Id}]";
}

/// <summary>What one task holds of one device.</summary>
internal readonly record struct DeviceHold(DeviceKey Key, DeviceLoad Load)
{
    public static IEnumerable<DeviceHold> Of(Allocation allocation) => allocation.Resources.Tasks.Values.SelectMany(Of);

    public static IEnumerable<DeviceHold> Of(AllocatedTaskResources task) =>
        from device in task.Devices ?? []
        from id in device.Ids
        select new DeviceHold(new DeviceKey(device.Vendor, device.Type, device.Name, id), DeviceLoad.Of(device.IsShared, device.MemoryMb));
}

/// <summary>The sum of what tasks hold of one device.</summary>
/// <param name="Exclusive">The number of tasks that have it for themselves. A task and its replacement both count for a moment.</param>
/// <param name="Shared">The number of tasks that share it.</param>
/// <param name="MemoryMb">The memory that the sharing tasks have reserved, in MiB.</param>
internal readonly record struct DeviceLoad(int Exclusive, int Shared, long MemoryMb)
{
    public int Holders => Exclusive + Shared;

    public static DeviceLoad Of(bool isShared, int memoryMb) => isShared ? new(0, 1, memoryMb) : new(1, 0, 0);

    public static DeviceLoad Sum(IEnumerable<DeviceHold> holds, DeviceKey key) =>
        holds.Where(hold => hold.Key == key).Aggregate(default(DeviceLoad), (sum, hold) => sum.Add(hold.Load));

    /// <summary>Adds a load, or removes it if <paramref name="sign"/> is −1.</summary>
    public DeviceLoad Add(DeviceLoad other, int sign = 1) =>
        new(Exclusive + (sign * other.Exclusive), Shared + (sign * other.Shared), MemoryMb + (sign * other.MemoryMb));

    /// <summary>Such as "free" or "shared by 2 tasks, 6144 of 8192 MiB reserved".</summary>
    /// <param name="shares">See <see cref="NodeDevice.Shares"/>.</param>
    /// <param name="totalMb">The device's memory, or null if it is unknown.</param>
    public string Describe(int shares, long? totalMb)
    {
        if (Exclusive > 0) return "in use";
        if (Shared == 0) return "free";
        var tasks = shares > 0 ? $"{Shared} of {shares} shares in use" : $"shared by {Shared} {(Shared == 1 ? "task" : "tasks")}";
        return MemoryMb > 0 ? $"{tasks}, {MemoryMb} of {totalMb} MiB reserved" : tasks;
    }
}
