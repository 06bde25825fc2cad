using System.Globalization;
using Actors.Contracts.Databases;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;

namespace Actors.State.Volumes;

/// <summary>The files of a standby that a node has, and that no record names.</summary>
/// <param name="Volume">With the generation of those files.</param>
/// <param name="MayMatter">The volume is unknown or unavailable, so they may be the last of its data.</param>
public sealed record StrayStandby(Node Node, HostVolume Volume, bool MayMatter);

/// <summary>What follows from the region's state for the standbys of databases.</summary>
public static class Standbys
{
    /// <summary>With fewer, one failure could block both the commits and the takeover.</summary>
    public const int FewestServers = 3;

    public static bool WantsStandby(this RegionState region, HostVolume volume) =>
        region.ServerOf(volume) is { } server && TaskMeta.Standby.Read(server.Task.Meta);

    /// <summary>Whether no database is meant to run on a volume now.</summary>
    public static bool IsIdle(this RegionState region, HostVolume volume) =>
        region.ServerOf(volume) is not { Job.Stop: not true } server || server.Job.TaskGroups.First(group => group.Name == server.Group).Count == 0;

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
        if (PostgresTasks.WritesOf(group).All(write => write.Task.Name != task.Name)) return "Only a PostgreSQL with a volume can have a standby";
        if (group.Volumes.Values.DistinctBy(request => request.Source).Count() > 1) return "A standby follows only one volume, and this database has more";
        var ports = group.Networks.SelectMany(network => network.DynamicPorts.Concat(network.ReservedPorts));
        if (!ports.Any(port => setup is null || PostgresTasks.ListensOn(task, setup.Port, port.Value, port.To)))
            return "A standby needs the port of the database. Declare it";
        var version = DatabaseVersion.OfTag(task.Config.GetValueOrDefault("image")?.AsString() ?? "");
        return version?.Major < 13 ? "A standby needs PostgreSQL 13 or later" : null;
    }

    /// <summary>Why the database in a volume cannot have a standby; null: it can.</summary>
    public static string? Obstacle(RegionState region, HostVolume volume)
    {
        if (region.ServerOf(volume) is not { } server) return null;
        if (volume.HostPath.Length > 0) return $"A registered directory such as {volume.HostPath} cannot have a standby";
        if (region.NodeOf(volume) is { } node && VolumeOperations.WhyKeepsNoDatabases(node) is { } tooOld) return tooOld;
        if (region.WithCompanions(volume) is [_, var other, ..]) return $"A standby follows only one volume, and {other.Name} is used together with it";
        return Obstacle(server.Job.TaskGroups.First(group => group.Name == server.Group), server.Task, volume.Data?.Setup);
    }

    /// <summary>The volume on its standby's node, whose files are now a copy there. Whatever else was being done with it has failed.</summary>
    public static HostVolume TakeOver(HostVolume volume, Node node, Guid id, DateTimeOffset now)
    {
        var place = volume.Data!.Standby!.Place!;
        var move = new VolumeOperation(id.ToString("D"), VolumeOperationKind.Move, now) { NodeId = place.NodeId, IsAutomatic = true };
        var free = volume.Data.Operation is null ? volume : volume.End("The standby took over", now);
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
        var places = region.Operator.HostVolumes.Values.Where(volume => volume.Id != except)
            .Select(volume => volume.Data?.Standby?.Place).OfType<StandbyPlace>().Where(place => place.NodeId == id).ToList();
        var cpu = node.Reserved.CpuMhz + places.Sum(place => place.CpuMhz);
        var memory = node.Reserved.MemoryMb + places.Sum(place => place.MemoryMb);
        return node with { Reserved = node.Reserved with { CpuMhz = cpu, MemoryMb = memory } };
    }

    public static IEnumerable<StrayStandby> Strays(RegionState region)
    {
        foreach (var node in region.Nodes.Where(node => node.Status == NodeStatus.Ready && node.Attributes.ContainsKey(NodeKeys.Standbys.Name)))
        {
            foreach (var name in NodeKeys.Standbys.Read(node.Attributes))
            {
                if (name.Split('.') is not [var id, var number] || !long.TryParse(number, CultureInfo.InvariantCulture, out var generation)) continue;
                var volume = region.Operator.HostVolumes.GetValueOrDefault(id);
                if (volume?.Data?.Standby?.Place?.Generation == generation || volume?.Generation == generation) continue;
                var mayMatter = volume is null ? !region.Operator.LeftVolumes.Contains(id) : region.StatusOf(volume) != HostVolumes.Ready;
                yield return new StrayStandby(node, new HostVolume { Id = id, Name = volume?.Name ?? id, Generation = generation }, mayMatter);
            }
        }
    }
}
