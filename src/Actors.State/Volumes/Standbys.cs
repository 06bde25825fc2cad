using System.Globalization;
using Actors.Contracts.Allocations;
using Actors.Contracts.Databases;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.State.Jobs;
using Actors.State.Nodes;

namespace Actors.State.Volumes;

/// <summary>The files of a standby that a node has, and that no record names.</summary>
/// <param name="Volume">With the generation of those files.</param>
/// <param name="MayMatter">The volume is unknown or unavailable, so they may be the last of its data.</param>
public sealed record StrayStandby(Node Node, HostVolume Volume, bool MayMatter);

/// <summary>What follows from the region's state for the standbys of databases and files.</summary>
public static class Standbys
{
    /// <summary>With fewer, one failure could block both the commits and the takeover.</summary>
    public const int FewestServers = 3;

    public static string TooFewServers { get; } = $"A standby needs a region with {FewestServers} servers";

    public static bool IsAskedFor(JobTask task) => TaskMeta.Standby.Read(task.Meta) || TaskMeta.VolumeStandby.Read(task.Meta) is not null;

    public static bool IsAskedFor(Job job) => job.TaskGroups.Any(group => group.Tasks.Any(IsAskedFor));

    public static bool WantsStandby(this RegionState region, HostVolume volume) => region.WantsCommits(volume) || region.LossesOf(volume).Any();

    /// <summary>Whether the volume's node still binds its writers to a lease. Restored state may not know the standby that granted it.</summary>
    public static bool IsLeased(this RegionState region, HostVolume volume)
    {
        if (region.NodeOf(volume) is not { Status: NodeStatus.Ready } node || region.StatusOf(volume) != HostVolumes.Ready) return false;
        return NodeKeys.LeasedVolumes.Read(node.Attributes).Contains(volume.Id);
    }

    /// <summary>The files that the standby of a volume should copy, or null if it has none or follows a PostgreSQL.</summary>
    public static MirroredFiles? WantedFiles(this RegionState region, HostVolume volume)
    {
        var volumes = region.WithCompanions(volume);
        var losses = volumes.SelectMany(region.LossesOf).ToList();
        if (losses.Count == 0 || volumes.Any(region.WantsCommits)) return null;
        return new MirroredFiles(losses.Min(), [.. volumes.Select(member => member.Id).Order(StringComparer.Ordinal)]);
    }

    /// <summary>The volumes that share the record of a standby, in order.</summary>
    public static IReadOnlyList<HostVolume> SharingStandby(this RegionState region, HostVolume volume) => volume.Data?.Standby is { Files: { } files } standby
        ? [.. files.VolumeIds.Select(region.Operator.HostVolumes.GetValueOrDefault).OfType<HostVolume>().Where(other => other.Data?.Standby == standby)]
        : [volume];

    /// <summary>Whether the jobs ask for the standby that a volume has. One of another kind, or for other volumes, must end first.</summary>
    public static bool FitsJobs(this RegionState region, HostVolume volume) => volume.Data!.Standby!.Files is { } files
        ? files.VolumeIds == region.WantedFiles(volume)?.VolumeIds && region.SharingStandby(volume).Count == files.VolumeIds.Count
        : region.WantsStandby(volume) && region.WantedFiles(volume) is null;

    /// <summary>Whether nothing that has a standby, or could have one, is meant to run on a volume now.</summary>
    public static bool IsIdle(this RegionState region, HostVolume volume)
    {
        // A service that has scaled to zero needs its files at the next request.
        if (volume.Data?.Standby?.Files is not null) return region.UsersOf(volume).All(user => user.Job.Stop == true);
        return region.ServerOf(volume) is not { Job.Stop: not true } server || server.Job.TaskGroups.First(group => group.Name == server.Group).Count == 0;
    }

    /// <summary>Whether a node reports that it cannot run a volume's writers: it cannot write, or one of their drivers has failed.</summary>
    public static bool HasFailedFor(this RegionState region, Node? node, HostVolume volume) =>
        node is not null && region.UsersOf(volume).Any(user => user.Job.Stop != true && HasFailedFor(node, user.Group));

    /// <summary>Whether the volume moves to its standby when its node takes no more work.</summary>
    public static bool CanSwitch(this RegionState region, HostVolume volume, DateTimeOffset now) =>
        volume.SyncedStandby() is not null && region.StandbyNodeOf(volume) is { AcceptsAllocations: true } && !region.IsIdle(volume)
        && !region.HasFailedFor(region.NodeOf(volume), volume)
        && (volume.Last(VolumeOperationKind.Move) is not { Problem: not null } failed || BackupRules.RetryAt(failed) <= now);

    /// <summary>
    /// The instances without data that the jobs of a standby lack, because their engine is gone or a new leader has not heard from their node. The region
    /// would otherwise wait minutes for the node, and for ever for the engine.
    /// </summary>
    public static IEnumerable<Allocation> FindStranded(RegionState region, HostVolume volume, DateTimeOffset now) =>
        from job in region.UsersOf(volume).Select(user => user.Job).DistinctBy(job => job.Id)
        where job.Type == JobTypes.Service
        from allocation in region.AllocationsOfJob(new JobId(job.Namespace, job.Id))
        where allocation is { Terminal: false, StopRequested: false }
        let taskGroup = job.GroupNamed(allocation.TaskGroup)
        where taskGroup is { Volumes.Count: 0, Disconnect: null, MaxClientDisconnect: null, EphemeralDisk: null or { Sticky: not true, Migrate: not true } }
        let node = region.FindNode(allocation.NodeId)
        where node is not null
        let lacksEngine = now - FindFailedDriver(node, taskGroup)?.UpdateTime >= StandbyRules.NodeFailedAfter
        where node.Status == NodeStatus.Initializing || (lacksEngine && !PassesChecks(allocation, taskGroup))
        select allocation;

    /// <summary>Whether a job with a standby goes on without waiting for an allocation, because its node cannot end it.</summary>
    internal static bool IsGivenUp(RegionState region, Node node, Allocation allocation) =>
        region.FindJob(allocation.JobId)?.Job is { } job && IsAskedFor(job) && job.GroupNamed(allocation.TaskGroup) is { } group
        && (node.Status == NodeStatus.Initializing || HasFailedFor(node, group));

    /// <summary>Whether an allocation has only volumes that have since failed over to another node. It was fenced for that, whatever its node reports.</summary>
    internal static bool HasLostVolumes(RegionState region, Node node, Allocation allocation)
    {
        var names = region.FindJobVersion(allocation.JobId, allocation.JobVersion)?.GroupNamed(allocation.TaskGroup)?.VolumesWrittenBy(allocation.NameIndex);
        return names?.Any() == true && names.All(name => region.Operator.HostVolumes.Values.Any(volume => HasFailedOver(volume, name)));

        // The old node shows its copy until it has retired it.
        bool HasFailedOver(HostVolume volume, string name)
        {
            if (volume.Name != name || volume.Namespace != allocation.JobId.Namespace || volume.NodeId == node.Id.ToString()) return false;
            var isSameData = !node.HostVolumes.TryGetValue(name, out var old) || (old.Id == volume.Id && old.Generation < volume.Generation);
            return isSameData && volume.LastFailover() is not null;
        }
    }

    /// <summary>The instances that have failed on the node which a volume has left. Their delay before the next attempt would prolong the outage.</summary>
    public static IEnumerable<Allocation> FindFailedBeforeFailover(RegionState region, HostVolume volume) =>
        from user in volume.LastFailover() is null ? [] : region.UsersOf(volume)
        where user.Job is { Type: JobTypes.Service, Stop: not true }
        from allocation in region.AllocationsOfJob(new JobId(user.Job.Namespace, user.Job.Id))
        where allocation is { ClientStatus: AllocationClientStatus.Failed, ServerTerminal: false, NextAllocation: null, ForceReschedule: false }
        where allocation.Name == user.Name && allocation.NodeId.ToString() != volume.NodeId
        select allocation;

    /// <summary>The last move of a volume if that was a failover, or null. A planned switchover first stops the writers.</summary>
    public static VolumeOperation? LastFailover(this HostVolume volume) =>
        volume.Last(VolumeOperationKind.Move) is { Problem: null } move && move.IsSwitchover() && !move.HasStoppedWriters() ? move : null;

    public static Node? StandbyNodeOf(this RegionState region, HostVolume volume) =>
        NodeId.TryParse(volume.Data?.Standby?.Place?.NodeId, out var id) ? region.FindNode(id) : null;

    /// <summary>The place of a standby that has all commits, or null.</summary>
    public static StandbyPlace? SyncedStandby(this HostVolume volume) => volume.Data?.Standby is { Phase: StandbyPhase.InSync } standby ? standby.Place : null;

    public static HostVolume WithStandby(this HostVolume volume, Standby? standby) =>
        volume with { Data = (volume.Data ?? new VolumeData()) with { Standby = standby } };

    /// <summary>Why the database of a group cannot have a standby; null: it can.</summary>
    /// <param name="setup">Null if the database has not answered yet. Then any port may be its own.</param>
    public static string? Obstacle(TaskGroup group, JobTask task, DatabaseSetup? setup = null)
    {
        if (PostgresTasks.WritesOf(group).All(write => write.Task.Name != task.Name))
            return "Only a PostgreSQL with a volume can have a standby that loses nothing. For other data, write the allowed loss instead, such as \"1m\"";
        if (group.Volumes.Values.DistinctBy(request => request.Source).Count() > 1) return "A standby follows only one volume, and this database has more";
        var ports = group.Networks.SelectMany(network => network.DynamicPorts.Concat(network.ReservedPorts));
        if (!ports.Any(port => setup is null || PostgresTasks.ListensOn(task, setup.Port, port.Value, port.To)))
            return "A standby needs the port of the database. Declare it";
        var version = DatabaseVersion.OfTag(task.Config.GetValueOrDefault("image")?.AsString() ?? "");
        return version?.Major < 13 ? "A standby needs PostgreSQL 13 or later" : null;
    }

    /// <summary>Why files cannot have a standby that loses no more than a time; null: they can.</summary>
    public static string? Obstacle(TimeSpan maxLoss) =>
        maxLoss < MirroredFiles.LeastLoss ? $"The allowed loss must be at least {GoDuration.Format(MirroredFiles.LeastLoss)}" : null;

    /// <summary>Why a volume cannot have its standby; null: it can.</summary>
    public static string? Obstacle(RegionState region, HostVolume volume)
    {
        if (volume.Data?.Standby?.Files is { } files)
        {
            var registered = region.SharingStandby(volume).FirstOrDefault(member => member.HostPath.Length > 0);
            if (registered is not null) return $"A registered directory such as {registered.HostPath} cannot have a standby";
            return Obstacle(files.MaxLoss) ?? (region.NodeOf(volume) is { } home ? VolumeOperations.WhyUnsupported(home) : null);
        }

        if (region.ServerOf(volume) is not { } server) return "It is used together with a PostgreSQL whose standby follows only one volume";
        if (volume.HostPath.Length > 0) return $"A registered directory such as {volume.HostPath} cannot have a standby";
        if (region.NodeOf(volume) is { } node && VolumeOperations.WhyUnsupported(node) is { } unsupported) return unsupported;
        if (region.WithCompanions(volume) is [_, var other, ..]) return $"A standby follows only one volume, and {other.Name} is used together with it";
        return Obstacle(server.Job.TaskGroups.First(group => group.Name == server.Group), server.Task, volume.Data?.Setup);
    }

    /// <summary>The volume on its standby's node, whose files are now a copy there. That displaces any other operation.</summary>
    public static HostVolume TakeOver(HostVolume volume, Node node, Guid id, DateTimeOffset now)
    {
        var place = volume.Data!.Standby!.Place!;
        var isForced = volume.Data.Standby.IsForced(now);
        var move = new VolumeOperation(id.ToString("D"), VolumeOperationKind.Move, now) { NodeId = place.NodeId, IsAutomatic = !isForced };
        var isAwaited = volume.Data.Operation is { } running && !running.IsScheduled();
        var free = isAwaited ? volume.EndAs(VolumeOperationPhase.Displaced, "The standby took over", now) : volume;
        return free.With(move.From(place)).Complete(node, now);
    }

    /// <summary>A move that takes the files of a standby.</summary>
    public static VolumeOperation From(this VolumeOperation move, StandbyPlace place) =>
        move with { Generation = place.Generation, CopyGeneration = place.Generation };

    /// <summary>A node without the room that its standbys need.</summary>
    /// <param name="except">The ID of a volume whose database is about to use its room, or null.</param>
    public static Node WithoutStandbyRoom(this RegionState region, Node node, string? except = null)
    {
        if (!node.Attributes.ContainsKey(NodeKeys.Standbys.Name)) return node;
        var id = node.Id.ToString();
        var used = region.Operator.HostVolumes.GetValueOrDefault(except ?? "")?.Data?.Standby;
        var places = region.Operator.HostVolumes.Values.Where(volume => volume.Data?.Standby?.Place?.NodeId == id && volume.Data.Standby != used)
            .DistinctBy(volume => volume.Data!.Standby!.Files?.VolumeIds[0] ?? volume.Id).Select(volume => volume.Data!.Standby!.Place!).ToList();
        var cpu = node.Reserved.CpuMhz + places.Sum(place => place.CpuMhz);
        var memory = node.Reserved.MemoryMb + places.Sum(place => place.MemoryMb);
        return node with { Reserved = node.Reserved with { CpuMhz = cpu, MemoryMb = memory } };
    }

    public static IEnumerable<StrayStandby> StraysOn(RegionState region, NodeId nodeId)
    {
        if (region.FindNode(nodeId) is not { Status: NodeStatus.Ready } node) yield break;
        foreach (var name in NodeKeys.Standbys.Read(node.Attributes))
        {
            if (name.Split('.') is not [var id, var number] || !long.TryParse(number, CultureInfo.InvariantCulture, out var generation)) continue;
            var volume = region.Operator.HostVolumes.GetValueOrDefault(id);
            if (volume?.Data?.Standby?.Place?.Generation == generation || volume?.Generation == generation) continue;
            var mayMatter = volume is null ? !region.Operator.LeftVolumes.Contains(id) : !IsServed(region, volume);
            yield return new StrayStandby(node, new HostVolume { Id = id, Name = volume?.Name ?? id, Generation = generation }, mayMatter);
        }
    }

    // A new leader calls a volume ready for minutes although it has not heard from the node.
    private static bool IsServed(RegionState region, HostVolume volume) =>
        region.NodeOf(volume) is { Status: NodeStatus.Ready } && region.StatusOf(volume) == HostVolumes.Ready;

    private static bool WantsCommits(this RegionState region, HostVolume volume) =>
        region.ServerOf(volume) is { } server && TaskMeta.Standby.Read(server.Task.Meta);

    private static IEnumerable<TimeSpan> LossesOf(this RegionState region, HostVolume volume) =>
        region.UsersOf(volume).SelectMany(user => user.Group.Tasks).Select(task => TaskMeta.VolumeStandby.Read(task.Meta)).OfType<TimeSpan>();

    // Containers can outlive their engine.
    private static bool PassesChecks(Allocation allocation, TaskGroup group) => group.Services.Any(service => service.Checks.Count > 0)
        && allocation.Services is { Count: > 0 } services && services.All(service => service.Ready);

    private static bool HasFailedFor(Node node, TaskGroup group) => node.CannotWrite() || FindFailedDriver(node, group) is not null;

    private static DriverInfo? FindFailedDriver(Node node, TaskGroup group) =>
        group.Tasks.Select(task => node.Drivers.GetValueOrDefault(task.Driver)).FirstOrDefault(driver => driver is { Healthy: false });
}
