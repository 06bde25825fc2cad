using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Operators;
using Actors.Contracts.Scheduling;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Previews;
using Actors.State.Volumes;

namespace Actors.Scheduling.Nodes;

public sealed partial class NodeTable
{
    private SchedulerConfiguration? _configured;
    private EquatableMap<Namespace>? _namespaces;
    private HashSet<string> _previewNamespaces = [];

    /// <summary>For trials that ask whether all jobs fit together.</summary>
    public bool SparesPreviews { get; set; }

    /// <summary>Builds the table for a state, as a new leader does.</summary>
    public static NodeTable Build(RegionState state)
    {
        var table = new NodeTable();
        foreach (var node in state.Nodes) table.Upsert(state.WithUsableVolumes(node));
        table._allocations.Reserve(state.Allocations.Count);
        foreach (var allocation in state.Allocations)
        {
            if (!allocation.ClientTerminal) table.Upsert(allocation, state);
        }

        table.Index = state.Index;
        table.Configure(state);
        return table;
    }

    /// <summary>Applies the changes of the state. Reservations end when the evaluation's plan is in the log, or when it ended without one.</summary>
    /// <param name="state">The state after the changes.</param>
    /// <exception cref="InvalidOperationException">Changes are missing between the table and these: build a new table.</exception>
    public void Apply(RegionState state, StateChanges changes)
    {
        if (changes.To <= Index) return;
        if (changes.From > Index) throw new InvalidOperationException($"the node table shows index {Index}, and can't follow changes from index {changes.From} on");

        foreach (var id in changes.Nodes)
        {
            if (state.FindNode(id) is { } node) Upsert(state.WithUsableVolumes(node));
            else Remove(id);
        }

        foreach (var id in changes.Jobs)
        {
            if (_jobNumbers.TryGetValue(id, out var number) && state.FindJob(id) is { } known) _jobs[number].Describe(known.Job);
        }

        foreach (var change in changes.Allocations)
        {
            // An allocation that ended may be deleted already, or may have been restarted.
            var now = change.Ended ? state.FindAllocation(change.Id) : change.Allocation;
            if (now is { ClientTerminal: false })
            {
                Upsert(now, state);
                continue;
            }

            Remove(change.Id);
            // Allocations that stop to make room for this one have no replacement any more.
            if (change.Allocation.PreviousAllocation is { } previous) Recount(previous, state);
            foreach (var preempted in change.Allocation.Preempted) Recount(preempted, state);
        }

        foreach (var entry in changes.Entries)
        {
            // The batch queue reserves room for an evaluation before it is woken.
            if (entry.Event is IEvaluationEvent ended and not EvaluationStatusChanged { Status: EvaluationStatus.Pending }) Settle(ended.EvaluationId);
        }

        Index = changes.To;
        Configure(state);
    }

    internal bool IsPreview(int job) => _previewNamespaces.Contains(JobAt(job).Id.Namespace);

    /// <summary>Previews make room for every other job, whatever the configuration says about preemption.</summary>
    internal bool MayPreemptPreviews(int job) => !SparesPreviews && _previewNamespaces.Count > 0 && !IsPreview(job);

    internal bool MayPreempt(Job job) => Configuration.Preempts(job.Type) || (_previewNamespaces.Count > 0 && !_previewNamespaces.Contains(job.Namespace));

    private void Configure(RegionState state)
    {
        if (!ReferenceEquals(_namespaces, state.Operator.Namespaces))
        {
            _namespaces = state.Operator.Namespaces;
            _previewNamespaces = [.. PreviewNamespaces.All(state).Select(found => found.Name)];
        }

        if (ReferenceEquals(_configured, state.SchedulerConfiguration)) return;
        Configuration = _configured = state.SchedulerConfiguration;
    }

    private void Upsert(Allocation allocation, RegionState state)
    {
        var entry = _jobs[NumberOf(allocation.JobId)];
        if (!entry.IsKnown)
        {
            if (state.FindJobVersion(allocation.JobId, allocation.JobVersion) is { } job) entry.Describe(job);
            if (state.FindJob(allocation.JobId) is { } current) entry.Describe(current.Job);
        }

        // Hardly any job has volumes that allow only one writer.
        var group = entry.HasSoleVolumes ? state.FindJobVersion(allocation.JobId, allocation.JobVersion)?.GroupNamed(allocation.TaskGroup) : null;
        Upsert(allocation, group, allocation.ServerTerminal ? Covered(allocation, state) : default);
    }

    private void Recount(AllocationId id, RegionState state)
    {
        if (state.FindAllocation(id) is { ServerTerminal: true, ClientTerminal: false } stopping) Upsert(stopping, state);
    }

    // A replacement on the same node starts when the allocation has ended, so that both need no more than the larger one.
    private Size Covered(Allocation stopping, RegionState state)
    {
        if ((stopping.PreemptedBy ?? stopping.NextAllocation) is not { } id) return default;
        if (state.FindAllocation(id) is not { ClientTerminal: false } successor || successor.NodeId != stopping.NodeId) return default;
        var covered = SizeOf(successor.Resources);
        // If several allocations make room for one, each of them covers what the previous ones leave.
        foreach (var other in successor.Preempted)
        {
            if (other == stopping.Id) break;
            if (state.FindAllocation(other) is { } before) covered = covered.Without(SizeOf(before.Resources));
        }

        return covered;
    }
}
