using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Scheduling.Feasibility;

namespace Actors.Scheduling.Nodes;

/// <summary>The resources that only few allocations hold: whole cores, devices, and host volumes that allow only one writer.</summary>
internal sealed record SlotExtras(int[] Cores, DeviceHold[] Devices, string[] SoleVolumes)
{
    /// <summary>Returns those of an allocation, or null if it has none.</summary>
    public static SlotExtras? Of(IReadOnlyDictionary<string, AllocatedTaskResources>? resources, string[] soleVolumes)
    {
        List<int>? cores = null;
        List<DeviceHold>? devices = null;
        foreach (var (_, task) in resources ?? Nothing)
        {
            if (task.Cores is { Count: > 0 } own) (cores ??= []).AddRange(own);
            if (task.Devices is { Count: > 0 }) (devices ??= []).AddRange(DeviceHold.Of(task));
        }

        return cores is null && devices is null && soleVolumes.Length == 0 ? null : new SlotExtras([.. cores ?? []], [.. devices ?? []], soleVolumes);
    }

    /// <summary>Returns the names of the single-writer volumes of a group's allocation.</summary>
    public static string[] SoleVolumesOf(TaskGroup group, int nameIndex)
    {
        if (group.Volumes.Count == 0) return [];
        return [.. group.Volumes.Values.Where(VolumeAsk.IsSole).Select(v => v.SourceFor(nameIndex)).Order(StringComparer.Ordinal)];
    }

    private static readonly IReadOnlyDictionary<string, AllocatedTaskResources> Nothing = new Dictionary<string, AllocatedTaskResources>();
}
