using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Scheduling;
using Actors.Contracts.Volumes;
using Actors.State;
using Actors.State.Volumes;

namespace Actors.Operations.Volumes;

/// <summary>Chooses the node that carries out an operation. Data goes only where the services that use it can follow.</summary>
public static class VolumeDestination
{
    private const int ShownReasons = 3;
    private const string Architecture = "cpu.arch";

    /// <returns>The node; or null and why none will do.</returns>
    public static (Node? Node, string Why) Choose(RegionState region, IReadOnlyList<HostVolume> volumes, VolumeOperation operation, DateTimeOffset now) =>
        Choose(region, volumes, operation, now, refuse: null);

    /// <summary>Chooses as for a move, which a standby is.</summary>
    /// <returns>The place; or null and why no node will do.</returns>
    public static (StandbyPlace? Place, string Why) ChooseForStandby(RegionState region, HostVolume volume, DateTimeOffset now)
    {
        var volumes = region.SharingStandby(volume);
        var move = VolumeOperations.New(Guid.Empty, VolumeOperationKind.Move, volumes, now);
        var (node, why) = Choose(region, volumes, move, now, candidate => WhyNoStandby(region, volume, candidate));
        return node is null ? (null, why) : (WithRoom(region, volume, new StandbyPlace(node.Id.ToString(), move.Generation, 0, 0)), "");
    }

    /// <summary>A standby's place with what the users of its volume ask for now.</summary>
    public static StandbyPlace WithRoom(RegionState region, HostVolume volume, StandbyPlace place)
    {
        var wanted = region.SharingStandby(volume).SelectMany(region.UsersOf).DistinctBy(user => user.Name).Where(user => user.Job.Type == JobTypes.Service)
            .SelectMany(user => user.Group.Tasks).Select(task => task.Resources).ToList();
        return place with { CpuMhz = wanted.Sum(resources => resources?.CpuMhz ?? 0), MemoryMb = wanted.Sum(resources => resources?.MemoryMb ?? 0) };
    }

    private static string? WhyNoStandby(RegionState region, HostVolume volume, Node node)
    {
        var isAlike = node.Attributes.GetValueOrDefault(Architecture) == region.NodeOf(volume)?.Attributes.GetValueOrDefault(Architecture);
        return isAlike ? null : $"Node {node.Name} has a different CPU architecture";
    }

    /// <param name="refuse">A further reason against a node, or null.</param>
    private static (Node? Node, string Why) Choose(
        RegionState region, IReadOnlyList<HostVolume> volumes, VolumeOperation operation, DateTimeOffset now, Func<Node, string?>? refuse)
    {
        var (first, kind) = (volumes[0], operation.Kind);
        var home = region.NodeOf(first) is { Status: NodeStatus.Ready } ready ? ready : null;
        var staysHome = kind is not (VolumeOperationKind.Move or VolumeOperationKind.Verify) && (operation.NodeId ?? first.NodeId) == first.NodeId;
        if (staysHome && home is not null) return (home, "");

        var prepared = kind == VolumeOperationKind.Move ? first.SyncedStandby()?.NodeId : null;
        var candidates = region.Nodes
            .Where(node => operation.NodeId is { } named ? node.Id.ToString() == named : node.Id.ToString() != first.NodeId && node.NodePool == first.NodePool)
            .OrderBy(node => !node.AcceptsAllocations).ThenBy(node => node.Id.ToString() != prepared)
            .ThenBy(node => node.HostVolumes.Count).ThenBy(node => node.Id);
        var users = volumes.SelectMany(region.UsersOf).DistinctBy(user => user.Name)
            .Where(user => kind != VolumeOperationKind.Verify && user.Job is { Type: JobTypes.Service, Stop: not true }).ToList();
        var trial = new Lazy<TrialPlacement>(() => new TrialPlacement(region, now));
        var reasons = new List<string>();
        foreach (var node in candidates)
        {
            var reason = Unsuitable(region, node, volumes, kind) ?? refuse?.Invoke(node) ?? Misfit(trial, region, node, volumes, users);
            if (reason is null) return (node, "");
            reasons.Add(reason);
        }

        if (kind == VolumeOperationKind.Verify && home is not null) return (home, "");
        var why = reasons.Count == 0 ? $"Add a node to pool {first.NodePool}" : string.Join(". ", reasons.Take(ShownReasons));
        return (null, $"No node can take volume {first.Name}. {why}");
    }

    // The constraints of a volume chose its first node. Those of its jobs may have changed since, so they decide where it has users.
    private static string? Unsuitable(RegionState region, Node node, IReadOnlyList<HostVolume> volumes, VolumeOperationKind kind)
    {
        foreach (var volume in volumes)
        {
            var followsJobs = kind != VolumeOperationKind.Verify && region.UsersOf(volume).Any(user => user.Job is { Type: JobTypes.Service, Stop: not true });
            var wanted = volume with { NodeId = node.Id.ToString(), NodePool = "", Constraints = followsJobs ? [] : volume.Constraints };
            if (HostVolumePlacement.Choose(region, wanted) is (null, var why)) return $"Excluded: {why}";
        }

        return VolumeOperations.WhyUnsupported(node);
    }

    private static string? Misfit(Lazy<TrialPlacement> trial, RegionState region, Node node, IReadOnlyList<HostVolume> volumes, List<VolumeUser> users)
    {
        if (users.Count == 0) return null;

        // Companions without a backup are created again after a restore, and must not prevent it.
        var offered = node.HostVolumes.ToDictionary();
        foreach (var volume in region.WithCompanions(volumes[0])) offered[volume.Name] = new HostVolumeInfo("", ReadOnly: false);
        trial.Value.Table.Upsert(region.WithoutStandbyRoom(node, except: volumes[0].Id) with { HostVolumes = offered });
        foreach (var user in users)
        {
            if (trial.Value.Place(user.Job, user.Group.Name, new PlacementSlot(user.NameIndex, RequiredNode: node.Id)) is { } why)
                return $"Node {node.Name} cannot run {user.Name} ({why})";
        }

        return null;
    }
}
