using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Scheduling;
using Actors.Scheduling.BatchQueues;
using Actors.Scheduling.Feasibility;
using Actors.Scheduling.Placement;
using Actors.State;

namespace Actors.Scheduling.Nodes;

/// <content>Reservations, and the members through which <see cref="RequestPlacer"/> and its parts read and change the table.</content>
public sealed partial class NodeTable
{
    private readonly PlacementScratch _scratch = new();
    private readonly Dictionary<EvaluationId, Reservation> _reservations = [];

    /// <summary>The number of evaluations with reservations.</summary>
    public int ReservationCount => _reservations.Count;

    internal NodeColumns Columns => _nodes;

    /// <summary>The room that the current request must leave to waiting jobs, or null.</summary>
    internal KeptRoom? Kept { get; private set; }

    /// <summary>The allocations that were placed, but are not in the log yet.</summary>
    internal IEnumerable<(JobId Job, Size Size)> Reserved => _reservations.Values.SelectMany(r => r.Allocations).Select(_allocations.Find).Where(slot => slot >= 0).Select(slot => (_jobs[_allocations[slot].Job].Id, _allocations[slot].Size));

    /// <summary>The CSI volumes of the allocations that are not in the log yet.</summary>
    internal IEnumerable<PlannedCsiUse> ReservedCsiUses => _reservations.Values.SelectMany(reservation => reservation.CsiUses ?? []);

    /// <summary>
    /// Chooses the best of all nodes for each allocation, and reserves its resources until the plan is in the log, <see cref="Release"/> is
    /// called, or the request's deadline has passed. A dry run reserves nothing. The same request on the same table always has the same result.
    /// </summary>
    /// <param name="job">The version of the job that the request names.</param>
    /// <param name="state">The state that the table shows.</param>
    /// <exception cref="ArgumentException">The job has no such group.</exception>
    public PlaceResult Place(PlaceRequest request, Job job, RegionState state, DateTimeOffset now, Func<Guid> newId) =>
        Place(request, job, state, now, newId, kept: null);

    /// <param name="kept">The room that the request must not use, or null.</param>
    internal PlaceResult Place(PlaceRequest request, Job job, RegionState state, DateTimeOffset now, Func<Guid> newId, KeptRoom? kept)
    {
        Expire(now);
        // A repeated request means that the first result was lost, or its plan rejected.
        Release(request.EvaluationId);
        Kept = kept;
        return new RequestPlacer(this, _scratch, request, job, state, newId).Place();
    }

    /// <summary>Removes the reservations of an evaluation that commits no plan. Returns whether there were any.</summary>
    public bool Release(EvaluationId evaluation)
    {
        if (!_reservations.Remove(evaluation, out var reservation)) return false;
        foreach (var allocation in reservation.Allocations) Remove(allocation);
        return true;
    }

    /// <summary>Removes the reservations whose deadline has passed. Returns for how many evaluations.</summary>
    public int Expire(DateTimeOffset now)
    {
        var over = _reservations.Where(r => r.Value.Deadline <= now).Select(r => r.Key).ToList();
        foreach (var evaluation in over) Release(evaluation);
        return over.Count;
    }

    internal int CountReserved(EvaluationId evaluation) => _reservations.GetValueOrDefault(evaluation)?.Allocations.Count ?? 0;

    /// <summary>Returns the row of each allocation that an evaluation has reserved.</summary>
    internal List<int> FindReservedRows(EvaluationId evaluation)
    {
        var reserved = _reservations.GetValueOrDefault(evaluation)?.Allocations ?? [];
        return [.. reserved.Select(_allocations.Find).Where(slot => slot >= 0).Select(slot => _allocations[slot].Row)];
    }

    /// <summary>Returns whether a job has a reservation, or an allocation that has not ended on its client.</summary>
    internal bool HoldsRoom(JobId job) => _jobNumbers.TryGetValue(job, out var number) && _jobs[number].Head >= 0;

    /// <summary>Returns a node's row, or −1.</summary>
    internal int FindRow(NodeId id) => _rows.GetValueOrDefault(id, -1);

    /// <summary>Returns an allocation's slot, or −1.</summary>
    internal int FindAllocation(AllocationId id) => _allocations.Find(id);

    internal ref readonly AllocationSlot AllocationAt(int slot) => ref _allocations[slot];

    internal JobEntry JobAt(int number) => _jobs[number];

    /// <summary>Returns the number of a job, with the priority and type of this version from now on.</summary>
    internal int NumberOf(JobId id, Job job)
    {
        var number = NumberOf(id);
        _jobs[number].Describe(job);
        return number;
    }

    internal int NumberOfGroup(string name) => _groups.NumberOf(name);

    /// <summary>Makes space for more allocations at once.</summary>
    internal void EnsureCapacity(int more) => _allocations.Reserve(more);

    /// <summary>Holds room for an allocation that is not in the state yet.</summary>
    internal void Reserve(AllocationId id, int row, int job, int group, in Size size, IReadOnlyList<AllocatedPort> ports, SlotExtras? extras) =>
        _allocations[Hold(id, row, job, group, size, ports, extras)].Reserved = true;

    /// <summary>Keeps reserved allocations until the evaluation's plan is in the log, or until the deadline.</summary>
    internal void KeepUntil(DateTimeOffset deadline, EvaluationId evaluation, List<AllocationId> reserved, List<PlannedCsiUse>? csiUses) =>
        _reservations[evaluation] = new Reservation(deadline, reserved, csiUses);

    /// <summary>Marks an allocation as stopping or not.</summary>
    /// <param name="size">The room that it holds from now on: a replacement on the same node covers a part of it.</param>
    internal void SetStopping(int slot, bool isStopping, in Size size)
    {
        _allocations[slot].Stopping = isStopping;
        Resize(slot, size);
    }

    /// <summary>Frees an allocation's room while a plan that stops it is being placed, or takes it back.</summary>
    internal void Suspend(int slot, bool isSuspended)
    {
        ref var allocation = ref _allocations[slot];
        if (allocation.Suspended == isSuspended) return;
        allocation.Suspended = isSuspended;
        if (allocation.Row >= 0) Use(slot, isSuspended ? -1 : 1);
    }

    // Allocations of the committed plan are in the state by now. The rest of the reservation is free.
    private void Settle(EvaluationId evaluation)
    {
        if (!_reservations.Remove(evaluation, out var reservation)) return;
        foreach (var id in reservation.Allocations)
        {
            var slot = _allocations.Find(id);
            if (slot >= 0 && _allocations[slot].Reserved) Drop(slot);
        }
    }

    private sealed record Reservation(DateTimeOffset Deadline, List<AllocationId> Allocations, List<PlannedCsiUse>? CsiUses);
}
