using System.Runtime.InteropServices;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Scheduling;
using Actors.Scheduling.Feasibility;
using Actors.Scheduling.Nodes;
using Actors.Scheduling.Quotas;
using Actors.State;
using Actors.State.Csi;
using Actors.State.Jobs;
using Actors.State.Operators;

namespace Actors.Scheduling.Placement;

/// <summary>Places all groups of one request, and reserves what it chose in the node table.</summary>
internal sealed class RequestPlacer
{
    // Each of the first allocations of a group has its own metric, then every power of two: the scores change little from one to the next.
    private const int MetricsOneByOne = 8;

    private readonly NodeTable _table;
    private readonly PlacementScratch _scratch;
    private readonly PlaceRequest _request;
    private readonly Job _job;
    private readonly RegionState _state;
    private readonly AllocationIds _ids;
    private readonly JobSlots _slots;
    private readonly HashSet<AllocationId> _replaced;
    private readonly QuotaRoom? _quota;

    // The allocations that the plan stops, with their sizes. They count as stopping only until the request is placed.
    private readonly List<(int Slot, Size Size)> _stopping = [];
    private readonly List<AllocationPlacement> _placed = [];
    private readonly List<AllocationMetric> _metrics = [];
    private readonly Dictionary<string, AllocationMetric> _failed = [];
    private readonly Dictionary<string, bool> _classes = [];
    private readonly List<AllocationId> _reserved = [];
    private readonly List<PreemptedAllocation> _preempted = [];
    private bool _escapesClass;

    // The uses of CSI volumes: first those of other plans, then those of this one. Null until a group has such a volume.
    private List<PlannedCsiUse>? _csiUses;
    private int _foreignCsiUses;

    public RequestPlacer(NodeTable table, PlacementScratch scratch, PlaceRequest request, Job job, RegionState state, Func<Guid> newId)
    {
        (_table, _scratch, _request, _job, _state) = (table, scratch, request, job, state);
        _ids = new AllocationIds(request.Groups.Sum(group => group.Slots.Count), newId);
        _slots = new JobSlots(table, table.NumberOf(request.JobId, job));
        _replaced = FindReplaced();
        _quota = QuotaRoom.Of(state, table, request, _replaced);
    }

    public PlaceResult Place()
    {
        var groups = LargestFirst();
        foreach (var id in _request.Stopping)
        {
            // The room of these is free only when their clients report that they have ended.
            if (!_replaced.Contains(id) && _table.FindAllocation(id) is >= 0 and var slot && !_table.AllocationAt(slot).Stopping) MarkStopping(slot, default);
        }

        foreach (var (group, wanted) in groups) PlaceGroup(group, wanted);

        // They hold their room for all other requests until the plan is in the log.
        foreach (var (slot, size) in _stopping)
        {
            _table.SetStopping(slot, false, size);
            _table.Suspend(slot, false);
        }

        if (_request.AllAtOnce && _failed.Count > 0)
        {
            ExplainGang();
            RemoveReserved();
            _placed.Clear();
            _metrics.Clear();
            _preempted.Clear();
        }

        if (_request.DryRun) RemoveReserved();
        else if (_reserved.Count > 0) _table.KeepUntil(_request.Deadline, _request.EvaluationId, _reserved, _csiUses?[_foreignCsiUses..]);
        return new PlaceResult(_request.EvaluationId, _state.Term, _table.Index, _placed, _metrics, _failed, _classes, _escapesClass) { Preempted = _preempted };
    }

    // The allocations that are stopped only if their replacement finds a node.
    private HashSet<AllocationId> FindReplaced()
    {
        if (_request.Stopping.Count == 0) return [];
        var stopping = _request.Stopping.ToHashSet();
        return [.. _request.Groups.SelectMany(g => g.Slots).Where(s => s.Previous is { } previous && stopping.Contains(previous)).Select(s => s.Previous!.Value)];
    }

    private Allocation? FindReplacedBy(PlacementSlot slot)
    {
        if (slot.Previous is not { } previous) return null;
        return _replaced.Contains(previous) ? _state.FindAllocation(previous) : null;
    }

    // Small allocations fit beside large ones, but not the other way round: fewer nodes are used.
    private IEnumerable<(GroupPlacement Group, GroupRequirements Wanted)> LargestFirst()
    {
        var groups = new List<(GroupPlacement Group, GroupRequirements Wanted)>(_request.Groups.Count);
        foreach (var group in _request.Groups)
        {
            var version = group.JobVersion is { } earlier ? _state.FindJobVersion(_request.JobId, earlier) : _job;
            var definition = version?.GroupNamed(group.TaskGroup)
                ?? throw new ArgumentException($"job {_request.JobId} version {group.JobVersion ?? _request.JobVersion} has no group \"{group.TaskGroup}\"");
            var isConfined = _state.IsConfined(_request.JobId.Namespace);
            groups.Add((group, new GroupRequirements(version!, definition, isConfined) { Csi = AskForCsiVolumes(version!, definition) }));
        }

        if (groups.Count == 1) return groups;
        var (cpu, memory) = _table.Columns.FindLargest();
        return groups.OrderByDescending(g => g.Wanted.Cores).ThenByDescending(g => Math.Max(g.Wanted.CpuMhz / cpu, g.Wanted.MemoryMb / memory));
    }

    private CsiAsk? AskForCsiVolumes(Job job, TaskGroup group)
    {
        if (!group.HasCsiVolumes()) return null;
        _csiUses ??= [.. _table.ReservedCsiUses];
        _foreignCsiUses = _csiUses.Count;
        return new CsiAsk(_state, job, group, _request.Stopping.ToHashSet(), _csiUses);
    }

    // Canaries that avoid the old instances can end up together on the one other node. Job files keep Nomad's scores.
    private bool ReplacesAll(GroupPlacement group, GroupRequirements wanted)
    {
        if (_job.Application is null || wanted.Count < 2) return false;
        return group.Slots.Count == wanted.Count && group.Slots.All(slot => slot.Canary && slot.Previous is null);
    }

    private void PlaceGroup(GroupPlacement group, GroupRequirements wanted)
    {
        _table.EnsureCapacity(group.Slots.Count);
        _placed.EnsureCapacity(_placed.Count + group.Slots.Count);
        _reserved.EnsureCapacity(_reserved.Count + group.Slots.Count);
        var groupNumber = _table.NumberOfGroup(group.TaskGroup);
        var isNamed = group.Slots.All(slot => slot.RequiredNode is not null);
        var canPreempt = _table.Configuration.Preempts(_job.Type);
        var placer = new GroupPlacer(_table, _scratch, wanted, _request.EvaluationId, _slots, groupNumber, isNamed, canPreempt, ReplacesAll(group, wanted));
        var placedBefore = _placed.Count;
        var failures = 0;
        var unplaced = new List<PlacementSlot>();
        foreach (var slot in group.Slots)
        {
            var replaced = slot.Previous is { } previous && _replaced.Contains(previous) ? _table.FindAllocation(previous) : -1;
            // After one failure all others would fail too, unless they name a node, replace an allocation or have volumes of their own.
            var isLikeOthers = replaced < 0 && slot.RequiredNode is null && wanted.Csi?.IsPerAllocation != true;
            if (failures > 0 && isLikeOthers)
            {
                failures++;
                continue;
            }

            var freed = _quota is null ? null : FindReplacedBy(slot);
            if (_quota?.FindMissing(wanted, freed) is { Count: > 0 } missing)
            {
                // Any allocation that ends may make room, on whichever node.
                if (failures == 0) (_failed[group.TaskGroup], _escapesClass) = (new AllocationMetric { QuotaExhausted = missing }, true);
                failures++;
                continue;
            }

            if (replaced >= 0) Suspend(placer, replaced, groupNumber, true);
            if (placer.Choose(slot) is not { } choice)
            {
                if (replaced >= 0) Suspend(placer, replaced, groupNumber, false);
                if (slot.RequiredNode is not null) unplaced.Add(slot);
                if (failures == 0) _failed[group.TaskGroup] = ExplainFailure(placer, [slot]);
                failures++;
                continue;
            }

            var placed = _placed.Count - placedBefore;
            if (placed < MetricsOneByOne || int.IsPow2(placed))
            {
                _metrics.Add(_request.EveryNode ? placer.Explanation.ExplainAllNodes(slot) : placer.Explanation.ExplainChoice(choice.Row, slot));
            }

            Reserve(group, groupNumber, slot, choice);
            if (replaced >= 0) Replace(placer, replaced, groupNumber, choice);
            placer.CountChange(choice.Row, true, 1);
            _quota?.Take(wanted, freed);
            wanted.Csi?.Take(_placed[^1].NodeId, slot.NameIndex);
        }

        if (failures == 0) return;
        if (unplaced.Count > 1) _failed[group.TaskGroup] = ExplainFailure(placer, CollectionsMarshal.AsSpan(unplaced));
        _failed[group.TaskGroup] = _failed[group.TaskGroup] with { CoalescedFailures = failures - 1 };
        _escapesClass |= wanted.EscapesClass;
        foreach (var (name, isFeasible) in placer.Classes()) _classes[name] = isFeasible || _classes.GetValueOrDefault(name);
    }

    private void ExplainGang()
    {
        foreach (var (name, metric) in _failed.ToList())
        {
            var wanted = _request.Groups.Where(group => group.TaskGroup == name).Sum(group => group.Slots.Count);
            var gang = new Gang { HeldBack = _placed.Count, Wanted = wanted, WithoutRoom = metric.CoalescedFailures + 1 };
            _failed[name] = metric with { Verdicts = [.. metric.Verdicts.Select(verdict => WithGang(verdict, gang))] };
        }

        // The nodes outside the job's scope have no part in it.
        static NodeVerdict WithGang(NodeVerdict verdict, Gang gang) => verdict.Check is "datacenter" or "node_pool" ? verdict : verdict with { Gang = gang };
    }

    private AllocationMetric ExplainFailure(GroupPlacer placer, ReadOnlySpan<PlacementSlot> slots) =>
        _request.EveryNode ? placer.Explanation.ExplainAllNodes(slots) : placer.Explanation.ExplainFailure(slots);

    private void Reserve(GroupPlacement group, int groupNumber, PlacementSlot slot, in Choice choice)
    {
        var node = _table.Columns.Node[choice.Row]!;
        var id = _ids.Next();
        var assigned = choice.Assigned;
        _table.Reserve(id, choice.Row, _slots.Job, groupNumber, assigned.Size, assigned.Ports, assigned.Extras);
        _reserved.Add(id);
        foreach (var victim in choice.Preempted)
        {
            ref readonly var allocation = ref _table.AllocationAt(victim);
            var job = _table.JobAt(allocation.Job);
            _stopping.Add((victim, allocation.Size));
            _preempted.Add(new PreemptedAllocation(allocation.Id, job.Id, job.Type, job.Priority, id));
        }

        _placed.Add(new AllocationPlacement(id, node.Id, node.Name, group.TaskGroup, slot.NameIndex, assigned.Ports, _metrics.Count - 1, slot.Previous, slot.Canary, slot.InDeployment, slot.Reschedule, assigned.Tasks, group.JobVersion));
    }

    // While its replacement is being placed, the room of an allocation is free.
    private void Suspend(GroupPlacer placer, int slot, int group, bool isSuspended)
    {
        _table.Suspend(slot, isSuspended);
        CountChange(placer, slot, group, isSuspended ? -1 : 1);
    }

    // Only the replacement may use the room of an allocation that has not ended yet.
    private void Replace(GroupPlacer placer, int slot, int group, in Choice replacement)
    {
        MarkStopping(slot, _table.AllocationAt(slot).Row == replacement.Row ? replacement.Assigned.Size : default);
        _table.Suspend(slot, false);
        CountChange(placer, slot, group, 0);
    }

    private void CountChange(GroupPlacer placer, int slot, int group, int change)
    {
        ref readonly var allocation = ref _table.AllocationAt(slot);
        if (allocation.Row >= 0) placer.CountChange(allocation.Row, allocation.Group == group, change);
    }

    private void MarkStopping(int slot, in Size covered)
    {
        var size = _table.AllocationAt(slot).Size;
        _stopping.Add((slot, size));
        _table.SetStopping(slot, true, size.Without(covered));
    }

    private void RemoveReserved()
    {
        foreach (var id in _reserved) _table.Remove(id);
        _reserved.Clear();
    }
}
