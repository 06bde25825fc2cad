using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Nodes;
using Actors.State.Volumes;

namespace Actors.Operations.Health;

/// <summary>Finds the volumes that keep a group from starting. More nodes would not help such a group.</summary>
public static class VolumeHealth
{
    public static IEnumerable<HealthCause> Obstacles(RegionState state, Job job, TaskGroup group, DateTimeOffset? now)
    {
        var ofDatabases = FindAbsentDatabases(state, job, group).ToList();
        if (group.Volumes.Count == 0 || ofDatabases.Count > 0) return ofDatabases;
        var needs = from index in Enumerable.Range(0, @group.Count ?? 1)
                    let user = new VolumeUser(job, @group, index)
                    let home = state.HomeOf(user)
                    from name in user.Sources
                    select (Name: name, Home: home?.ToString());

        // The volumes of one instance are moved and restored together, so one of them tells it all.
        return needs.Distinct().GroupBy(need => need.Home ?? need.Name)
            .SelectMany(together => together.Select(need => Obstacle(state, job.Namespace, need.Name, need.Home, now)).OfType<HealthCause>().Take(1));
    }

    private static IEnumerable<HealthCause> FindAbsentDatabases(RegionState state, Job job, TaskGroup group)
    {
        var homes = ContainerDatabases.FindHomes(state, job, group).Where(home => home.Key < (group.Count ?? 1)).Select(home => home.Value).Distinct();
        foreach (var node in homes.Select(state.FindNode).OfType<Node>().Where(node => !node.AcceptsAllocations))
        {
            var status = node.Status == NodeStatus.Ready ? "takes no work" : "is not ready";
            var text = $"Node {node.Name} {status}, and has the database that was in the container. "
                + "Bring the node back, or list the database as disposable to start without it";
            yield return new HealthCause(CauseKind.Node, text) { Origin = InstanceHealth.OriginOf(node) };
        }
    }

    // One usable volume of the name is enough.
    private static HealthCause? Obstacle(RegionState state, string ns, string name, string? home, DateTimeOffset? now)
    {
        var recorded = state.Operator.HostVolumes.Values
            .Where(volume => volume.Name == name && volume.Namespace == ns && (home ?? volume.NodeId) == volume.NodeId).ToList();
        var configured = state.Nodes.Where(node => InstanceHealth.HasVolume(state, node, ns, name)
            && (home is null || home == node.Id.ToString()) && !recorded.Exists(volume => volume.Id == node.HostVolumes[name].Id));
        List<string?> reasons =
        [
            .. recorded.Select(volume => VolumeTexts.WhyUnusable(state, volume, now)),
            .. configured.Select(node => WhyUnusable(node, name)),
        ];
        if (reasons.Count == 0 && home is not null) reasons.Add(WhyElsewhere(state, ns, name, NodeId.Parse(home), now));
        if (reasons is not [{ } first, ..] || reasons.Contains(null)) return null;
        var holder = recorded.Count > 0 ? state.NodeOf(recorded[0]) : configured.FirstOrDefault();
        var cause = new HealthCause(CauseKind.Node, first) { Origin = InstanceHealth.OriginOf(holder) };
        var isSwitchover = recorded.FirstOrDefault()?.Data?.Operation?.IsSwitchover() == true;
        return isSwitchover && cause.Origin is null ? ExplainSwitchover(state, recorded[0], cause) : cause;
    }

    private static HealthCause ExplainSwitchover(RegionState state, HostVolume volume, HealthCause cause)
    {
        var move = volume.Data!.Operation!;
        string?[] needed = move.Phase == VolumeOperationPhase.Promoting ? [move.NodeId] : [move.NodeId, volume.NodeId];
        var silent = SilentNodes.Of(state).FirstOrDefault(node => needed.Contains(node.Id.ToString()));
        if (silent is null) return cause with { IsSwitchover = true };
        var origin = new CauseOrigin(SilentNodes.Describe(silent), silent.Name) { IsSuspected = true };
        return cause with { Text = $"{origin.Summary}, and the move of volume {volume.Name} waits for it", Origin = origin };
    }

    // A restore of a dead node's volumes leaves behind those without a backup.
    private static string? WhyElsewhere(RegionState state, string ns, string name, NodeId home, DateTimeOffset? now)
    {
        var named = state.Operator.HostVolumes.Values.Where(volume => volume.Name == name && volume.Namespace == ns).ToList();
        if (named is not [var left] || state.FindNode(home) is not { } node) return null;
        return VolumeTexts.WhyUnusable(state, left, now)
            ?? $"Volume {name} is on node {state.NodeNameOf(left)}, but is used together with a volume on node {node.Name}. "
            + $"Move it there (pbm volume move -node {node.Name} {VolumeTexts.Argument(left)})";
    }

    private static string? WhyUnusable(Node node, string name)
    {
        if (node.Status != NodeStatus.Ready) return InstanceHealth.NodeIsAway(node, name).Text;
        if (node.AcceptsAllocations) return null;
        if (node.IsRefused()) return $"{NodeRefusal.Describe(node)}. It has volume {name}";
        if (node.CannotWrite()) return $"{FailedNodes.Summarize(node)}, and has volume {name}. {FailedNodes.Explain(node)}";
        var reopen = node.Drain is null ? "eligibility -enable" : "drain -disable";
        return $"Volume {name} is in the configuration of node {node.Name} and cannot move. Let the node take work (pbm node {reopen} {node.Id.Short})";
    }
}
