using Actors.Contracts;
using Actors.Contracts.Csi;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Nodes;
using Actors.Contracts.Operators;
using Actors.Contracts.Scheduling;
using Actors.Contracts.Volumes;
using Actors.State;
using Actors.State.Csi;

namespace Actors.Scheduling.Queues;

/// <summary>An evaluation to be woken, and why.</summary>
/// <param name="Reason">What appeared, for people.</param>
public sealed record Awakening(Evaluation Evaluation, string Reason);

public sealed partial class BlockedEvaluations
{
    private SchedulerConfiguration? _configuration;

    /// <summary>
    /// Follows the state: takes in what became blocked, forgets what no longer is, and finds what the changes may help. Room appears when a
    /// node that accepts allocations came or changed, and when an allocation on such a node ended.
    /// </summary>
    /// <param name="state">The state after the changes.</param>
    /// <param name="changes">The changes.</param>
    /// <returns>Those to be woken; they are no longer blocked here.</returns>
    public IReadOnlyList<Awakening> Apply(RegionState state, StateChanges changes)
    {
        var woken = new List<Awakening>();
        foreach (var id in changes.Evaluations)
        {
            if (state.FindEvaluation(id) is not { Status: EvaluationStatus.Blocked } evaluation) Remove(id);
            else if (!Contains(id) && Block(state, evaluation)) woken.Add(new Awakening(evaluation, "resources became available in the meantime"));
        }

        woken.AddRange(Reconfigure(state.SchedulerConfiguration, changes.To));
        if (changes.Entries.Any(entry => entry.Event is QuotaApplied or QuotaDeleted or NamespaceApplied)) woken.AddRange(WakeAll("a quota or namespace changed", changes.To));

        if (changes.Entries.Any(entry => entry.Event is NodeEvaluated { Staying: not null })) woken.AddRange(WakeAll("a migration was cancelled", changes.To));

        // Its owners may now start on another volume of that name.
        if (changes.Entries.Any(entry => entry.Event is HostVolumeDeleted)) woken.AddRange(WakeAll("a volume was deleted", changes.To));
        if (MayFreeCsiVolume(state, changes)) woken.AddRange(WakeAll("a CSI volume or its plugin changed", changes.To));
        foreach (var id in changes.Nodes)
        {
            if (state.FindNode(id) is { AcceptsAllocations: true } node) Wake(node, changes.To, $"node {node.Name} came or changed", woken);
        }

        var freed = new HashSet<NodeId>();
        foreach (var change in changes.Allocations)
        {
            if (!change.Ended || !freed.Add(change.NodeId)) continue;
            if (state.FindNode(change.NodeId) is { AcceptsAllocations: true } node) Wake(node, changes.To, $"an allocation ended on node {node.Name}", woken);
        }

        return woken;
    }

    /// <summary>Like <see cref="Block(Evaluation)"/>, but an evaluation whose job was stopped or changed while it was processed is superseded: the change has an evaluation of its own.</summary>
    public bool Block(RegionState state, Evaluation evaluation)
    {
        if (state.FindJob(evaluation.JobId) is { Job: { Stop: not true } job } && job.JobModifyIndex <= evaluation.JobModifyIndex) return Block(evaluation);
        _superseded.Add(evaluation.Id);
        return false;
    }

    /// <summary>The operator's choices, as they are now: another algorithm, or leave to preempt, may help any of those that wait.</summary>
    /// <param name="configuration">The choices. The first ones that are told wake nobody.</param>
    /// <param name="index">The index of the change.</param>
    /// <returns>Those to be woken; they are no longer blocked here.</returns>
    public IReadOnlyList<Awakening> Reconfigure(SchedulerConfiguration configuration, ulong index)
    {
        var before = _configuration;
        _configuration = configuration;
        if (before is null || before == configuration) return [];
        return WakeAll("the scheduler's configuration changed", index);
    }

    // A controller, or the last user of a volume, can be on a node that accepts no allocations.
    private static bool MayFreeCsiVolume(RegionState state, StateChanges changes)
    {
        if (state.Operator.CsiVolumes.IsEmpty) return false;
        return changes.Entries.Any(entry => entry.Event is CsiVolumeApplied)
            || changes.Nodes.Any(id => state.FindNode(id) is { AcceptsAllocations: false, CsiPlugins: not null })
            || changes.Allocations.Any(change => change.Allocation.Terminal && state.CsiVolumesOf(change.Allocation).Any());
    }

    private Awakening[] WakeAll(string reason, ulong index)
    {
        _since = index;
        var all = ByPriority(_wakeable.Values);
        foreach (var evaluation in all) Remove(evaluation.Id);
        return [.. all.Select(e => new Awakening(e, reason))];
    }

    private void Wake(Node node, ulong index, string reason, List<Awakening> woken)
    {
        foreach (var evaluation in Wake(node.ComputedClass, index)) woken.Add(new Awakening(evaluation, reason));
    }
}
