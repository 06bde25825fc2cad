using System.Globalization;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;

namespace Actors.Client.Allocations;

/// <summary>What an allocation on this node shares with none that is ending.</summary>
/// <param name="Exclusive">Host ports, reserved cores, device instances and the volumes that it writes, in words for people.</param>
/// <param name="Started">Its tasks may run: it holds what it needs until it has ended completely.</param>
/// <param name="Leaving">It is being stopped, or its tasks have ended.</param>
internal sealed record ResourceClaim(Allocation Allocation, IReadOnlySet<string> Exclusive, bool Started, bool Leaving)
{
    /// <summary>It has a volume that may get the files of any instance of its group that leaves.</summary>
    public bool MayTakeFiles { get; init; }

    /// <summary>It may start while the allocation that it replaces still serves.</summary>
    public bool MayOverlap { get; init; }

    /// <summary>The plan that preempted it may have given its share of a device to several allocations.</summary>
    public bool IsPreempted { get; init; }

    /// <summary>The host volumes to which it writes.</summary>
    public IReadOnlyList<string> WrittenVolumes { get; init; } = [];

    /// <summary>Those of them to which no other job may write meanwhile.</summary>
    public IReadOnlyList<string> ExclusiveVolumes { get; init; } = [];

    /// <summary>The claim of an allocation as its plan placed it.</summary>
    public static ResourceClaim Of(Allocation allocation, Job job, bool started)
    {
        var group = job.TaskGroups.FirstOrDefault(g => g.Name == allocation.TaskGroup);
        return new(allocation, ExclusiveOf(allocation, group), started, allocation.ServerTerminal)
        {
            IsPreempted = allocation.PreemptedBy is not null,
            MayOverlap = group is not null && Overlap.IsAllowed(job, group),
            WrittenVolumes = [.. group?.VolumesWrittenBy(allocation.NameIndex) ?? []],
            ExclusiveVolumes = group is null ? [] : [.. VolumeWriters.ExclusiveVolumesOf(group)],
            MayTakeFiles = group is { Volumes.Count: > 0 } && group.Tasks.Any(task => AppFolders.IsWatched(job, group, task)),
        };
    }

    /// <summary>
    /// Why this allocation must not start before another one has ended; null: it may. Only allocations that have started can
    /// hold another one up, so two of them never wait for each other.
    /// </summary>
    public string? WaitsFor(ResourceClaim other)
    {
        if (!other.Started || other.Allocation.Id == Allocation.Id) return null;
        var shared = Exclusive.Where(other.Exclusive.Contains).Order(StringComparer.Ordinal).FirstOrDefault();
        var uses = shared is null ? "" : $", which uses {shared}";
        var isHandover = MayOverlap && !other.Leaving && shared is null;
        var replacesOther = Allocation.PreviousAllocation == other.Allocation.Id && !isHandover;
        if (replacesOther || (other.Leaving && Follows(other.Allocation)))
            return $"Waiting for the previous allocation {other.Allocation.Id.Short} to end{uses}";
        var mayHaveItsShare = other.IsPreempted && shared is null && SharesDeviceWith(other.Allocation);
        if (mayHaveItsShare || Allocation.Preempted.Contains(other.Allocation.Id))
            return $"Waiting for the preempted allocation {other.Allocation.Id.Short} of {JobOf(other)} to end{uses}";
        var waiting = $"Waiting for allocation {other.Allocation.Id.Short} of {JobOf(other)} to end";
        if (other.Leaving && shared is not null) return waiting + uses;
        var taken = other.Allocation.JobId == Allocation.JobId ? null : other.ExclusiveVolumes.FirstOrDefault(WrittenVolumes.Contains);
        return taken is null ? null : $"{waiting}, because it is the single writer of volume {taken}";
    }

    private bool SharesDeviceWith(Allocation other) =>
        DeviceHold.Of(Allocation).IntersectBy(DeviceHold.Of(other).Select(hold => hold.Key), hold => hold.Key).Any();

    private bool Follows(Allocation other) =>
        other.JobId == Allocation.JobId && other.TaskGroup == Allocation.TaskGroup && (other.NameIndex == Allocation.NameIndex || MayTakeFiles);

    // Whoever reads this allocation's events may not know the jobs of other namespaces.
    private string JobOf(ResourceClaim other) => other.Allocation.JobId.Namespace == Allocation.JobId.Namespace ? $"job {other.Allocation.JobId.Id}" : "another namespace";

    private static HashSet<string> ExclusiveOf(Allocation allocation, TaskGroup? group)
    {
        var shareable = group?.Networks.SelectMany(n => n.ReservedPorts).Where(p => p.IgnoreCollision).Select(p => p.Label).ToHashSet() ?? [];
        var ports = allocation.Resources.Ports.Where(p => p.Task is not null || !shareable.Contains(p.Label)).Select(p => $"port {Text(p.Value)} of {p.HostIp}");
        var cores = allocation.Resources.Tasks.Values.SelectMany(t => t.Cores ?? []).Select(core => $"core {Text(core)}");
        var devices = allocation.Resources.Tasks.Values.SelectMany(t => t.Devices ?? []).Where(d => !d.IsShared)
            .SelectMany(d => d.Ids.Select(id => $"device {d.Vendor}/{d.Type}/{d.Name} {id}"));
        var volumes = group?.VolumesWrittenBy(allocation.NameIndex).Select(name => $"volume {name}") ?? [];
        return [.. ports, .. cores, .. devices, .. volumes];
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
