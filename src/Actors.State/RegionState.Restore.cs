using Actors.Contracts.Log;
using Actors.Contracts.Operators;
using Actors.State.Snapshots;
using Actors.State.Tables;

namespace Actors.State;

/// <content>A saved state takes the place of the region's.</content>
public sealed partial class RegionState
{
    private RegionState ApplyRestore(IReadOnlyList<LogEntry> entries, out StateChanges changes)
    {
        var state = this;
        var others = new List<LogEntry>();
        foreach (var entry in entries)
        {
            if (entry.Event is not RegionRestored restored)
            {
                others.Add(entry);
                continue;
            }

            state = state.Apply(others, out _).Restore(entry, restored);
            others = [];
        }

        state = state.Apply(others, out _);
        changes = new StateChanges(Index, state.Index, entries) { IsRestore = true };
        return state;
    }

    /// <summary>
    /// The saved state at the index of its event. Indexes never go back: clients and blocking queries compare them. So everything in the state counts as changed now.
    /// </summary>
    private RegionState Restore(LogEntry entry, RegionRestored restored)
    {
        if (entry.Index != Index + 1)
            throw new InvalidOperationException($"expected the event of index {Index + 1}, found that of index {entry.Index} ({entry.PersistenceId}, {nameof(RegionRestored)})");

        var (index, saved) = (entry.Index, FromChunks(restored.State.Select(chunk => new StateChunk(chunk.Manifest, chunk.Payload))));
        var allocations = saved.AllocationTable.ToBuilder();
        foreach (var (id, allocation) in saved.AllocationTable)
            allocations.Set(id, allocation with { ModifyIndex = index, AllocModifyIndex = index });

        var operators = restored.KeepsVolumes ? saved.Operator.WithVolumesOf(Operator) : saved.Operator.WithVolumeDataOf(Operator);
        return new RegionState
        {
            Index = index,
            Term = Term,
            RestoredIndex = index,
            SkippedEvents = SkippedEvents,
            Operator = operators.WithRequest(restored.RequestId, index, restored.At),
            JobTable = saved.JobTable,
            VisibleJobs = saved.VisibleJobs,
            NodeTable = saved.NodeTable,
            RegisteredNodes = saved.RegisteredNodes,
            UnwellNodes = saved.UnwellNodes,
            AllocationTable = allocations.ToTable(),
            EvaluationTable = saved.EvaluationTable,
            EvaluationAllocationsTable = saved.EvaluationAllocationsTable,
            DeploymentTable = saved.DeploymentTable,
            ServiceTable = saved.ServiceTable,
            Positions = new Positions
            {
                Jobs = After(saved.Positions.Jobs, index),
                Nodes = After(saved.Positions.Nodes, index),
                Evaluations = After(saved.Positions.Evaluations, index),
                Others = Positions.Others.SetItem(entry.PersistenceId, new Position(entry.SequenceNr, index)),
            },
            Indexes = new TableIndexes(index, index, index, index, index, index),
        };
    }

    /// <summary>
    /// No entity has written as many events as twice the region's index. So whatever an entity decided before the restore has a number that is too low, and the log refuses it.
    /// </summary>
    private static Table<TKey, Position> After<TKey>(Table<TKey, Position> positions, ulong index) where TKey : struct, IComparable<TKey>
    {
        var after = positions.ToBuilder();
        foreach (var (id, _) in positions)
            after.Set(id, new Position(2 * (long)index, index));
        return after.ToTable();
    }
}
