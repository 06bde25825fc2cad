using Actors.Contracts;
using Actors.Contracts.Csi;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.State;
using Actors.State.Csi;

namespace Actors.Scheduling.Feasibility;

/// <summary>A CSI volume that a placement will use. Its allocation is not in the state yet.</summary>
internal sealed record PlannedCsiUse(NodeId Node, CsiVolume Volume, CsiAccess Access);

/// <summary>Why a node cannot have a CSI volume. The reasons are those of Nomad.</summary>
internal sealed record CsiObstacle(string VolumeId, string Reason);

/// <summary>
/// Checks the CSI volumes of a group. An allocation that is stopping is no obstacle: its successor is placed, and waits for the volume on its node.
/// </summary>
/// <param name="leaving">The allocations that the plan stops.</param>
/// <param name="planned">The uses of this plan and of those that are not in the log yet.</param>
internal sealed class CsiAsk(RegionState state, Job job, TaskGroup group, IReadOnlySet<AllocationId> leaving, List<PlannedCsiUse> planned)
{
    public const string Kind = "csi_volume";

    private readonly List<VolumeRequest> _requests = [.. group.Volumes.Values.Where(request => request.IsCsi())];
    private readonly Dictionary<string, CsiPlugin> _plugins = [];
    private readonly Dictionary<string, List<CsiClaim>> _claims = [];

    // All nodes are checked for one allocation before the next one.
    private (int NameIndex, int Planned, CsiObstacle? Obstacle)? _checked;

    /// <summary>Whether each allocation has volumes of its own.</summary>
    public bool IsPerAllocation => _requests.Exists(request => request.PerAlloc);

    /// <summary>The checks of a group without a plan, or null if it has no CSI volume.</summary>
    public static CsiAsk? Of(RegionState state, Job job, TaskGroup group) =>
        group.HasCsiVolumes() ? new CsiAsk(state, job, group, new HashSet<AllocationId>(), []) : null;

    public CsiObstacle? FindObstacle(Node node, int nameIndex)
    {
        if (_checked?.NameIndex != nameIndex || _checked?.Planned != planned.Count)
        {
            var ofVolumes = _requests.Select(request => CheckVolume(request, nameIndex)).FirstOrDefault(found => found is not null);
            _checked = (nameIndex, planned.Count, ofVolumes);
        }

        if (_checked.Value.Obstacle is { } obstacle) return obstacle;
        var volumes = _requests.ConvertAll(request => VolumeOf(request, nameIndex)!);
        return volumes.Select(volume => CheckNode(node, volume, volumes)).FirstOrDefault(found => found is not null);
    }

    /// <summary>Counts the volumes of a placement.</summary>
    public void Take(NodeId node, int nameIndex) =>
        planned.AddRange(_requests.Select(request => new PlannedCsiUse(node, VolumeOf(request, nameIndex)!, CsiAccess.Of(request))));

    private CsiObstacle? CheckVolume(VolumeRequest request, int nameIndex)
    {
        var id = request.SourceFor(nameIndex);
        if (VolumeOf(request, nameIndex) is not { } volume) return new CsiObstacle(id, $"missing CSI volume {id}");
        var access = CsiAccess.Of(request);
        if (!volume.Capabilities.Contains(access.Capability)) return new CsiObstacle(id, CsiTexts.LacksCapability(volume, access));
        if (volume.IsDeleting) return new CsiObstacle(id, $"CSI volume {id} is being deleted");

        // Without a healthy node service, each node has its own reason.
        var plugin = PluginOf(volume);
        if (plugin.HealthyNodes > 0 && !volume.IsSchedulable(plugin))
            return new CsiObstacle(id, $"CSI volume {id} is unschedulable: plugin {plugin.Id} has no healthy controller");

        var exhausted = $"CSI volume {id} has exhausted its available {(access.IsReadOnly ? "reader" : "writer")} claims";
        if (ClaimsOf(volume).Find(claim => claim.Access.ConflictsWith(access)) is { Allocation: var user })
        {
            // Whoever reads this may not know the jobs of other namespaces.
            var owner = user.JobId.Namespace == job.Namespace ? $"job {user.JobId.Id}" : "another namespace";
            return new CsiObstacle(id, $"{exhausted}: allocation {user.Id.Short} of {owner} uses it");
        }

        var isPlanned = planned.Exists(use => use.Access.ConflictsWith(access) && use.Volume.IsAliasOf(volume));
        return isPlanned ? new CsiObstacle(id, $"{exhausted}: another new allocation gets it") : null;
    }

    private CsiObstacle? CheckNode(Node node, CsiVolume volume, List<CsiVolume> all)
    {
        var plugin = $"CSI plugin {volume.PluginId}";
        if (node.NodeServiceOf(volume.PluginId) is not { Node: { } service } info) return new CsiObstacle(volume.Id, $"{plugin} is missing from client {node.Name}");
        if (!info.IsHealthy) return new CsiObstacle(volume.Id, $"{plugin} is unhealthy on client {node.Name}");
        if (!volume.IsReachableFrom(service)) return new CsiObstacle(volume.Id, "did not meet topology requirement");
        if (service.MaxVolumes <= 0) return null;

        var present = KeysOf(VolumesOn(node.Id), volume.PluginId).ToHashSet();
        var added = KeysOf(all, volume.PluginId).Except(present).Count();
        var fits = added == 0 || present.Count + added <= service.MaxVolumes;
        return fits ? null : new CsiObstacle(volume.Id, $"{plugin} has the maximum number of volumes on client {node.Name}");
    }

    private IEnumerable<CsiVolume> VolumesOn(NodeId node) => state.AllocationsOfNode(node)
        .Where(allocation => !allocation.Terminal && !leaving.Contains(allocation.Id))
        .SelectMany(state.CsiVolumesOf)
        .Concat(planned.Where(use => use.Node == node).Select(use => use.Volume));

    private static IEnumerable<string> KeysOf(IEnumerable<CsiVolume> volumes, string pluginId) =>
        volumes.Where(volume => volume.PluginId == pluginId).Select(volume => volume.Key);

    private CsiVolume? VolumeOf(VolumeRequest request, int nameIndex) => state.FindCsiVolume(job.Namespace, request.SourceFor(nameIndex));

    private CsiPlugin PluginOf(CsiVolume volume) =>
        _plugins.TryGetValue(volume.PluginId, out var known) ? known : _plugins[volume.PluginId] = state.CsiPluginOf(volume.PluginId);

    private List<CsiClaim> ClaimsOf(CsiVolume volume)
    {
        if (_claims.TryGetValue(volume.Key, out var known)) return known;
        var claims = state.WithAliases(volume).SelectMany(state.ClaimsOf);
        return _claims[volume.Key] = [.. claims.Where(claim => !claim.Allocation.Terminal && !leaving.Contains(claim.Allocation.Id))];
    }
}
