using Actors.Contracts.Log;
using Actors.Contracts.Operators;
using Actors.State.Nodes;
using Actors.State.Operators;
using Actors.State.Snapshots;
using Actors.State.Tables;

namespace Actors.State;

/// <content>A saved state takes the place of the region's.</content>
public sealed partial class RegionState
{
    /// <summary>Whether anything in the state may differ after an event.</summary>
    public static bool ReplacesState(IRegionEvent happened) => happened is RegionRestored or IndexAdvanced;

    private RegionState ApplyRestore(IReadOnlyList<LogEntry> entries, out StateChanges changes)
    {
        var state = this;
        var others = new List<LogEntry>();
        foreach (var entry in entries)
        {
            if (!ReplacesState(entry.Event))
            {
                others.Add(entry);
                continue;
            }

            state = state.Apply(others, out _).Replace(entry);
            others = [];
        }

        state = state.Apply(others, out _);
        changes = new StateChanges(Index, state.Index, entries) { IsRestore = true };
        return state;
    }

    private RegionState Replace(LogEntry entry)
    {
        if (entry.Index != Index + 1)
        {
            throw new InvalidOperationException(
                $"expected the event of index {Index + 1}, found that of index {entry.Index} ({entry.PersistenceId}, {entry.Event.GetType().Name})");
        }

        return entry.Event is RegionRestored restored ? Restore(entry, restored) : Advance(entry, (IndexAdvanced)entry.Event);
    }

    /// <summary>The saved state at the index of its event.</summary>
    private RegionState Restore(LogEntry entry, RegionRestored restored)
    {
        var index = entry.Index;
        var saved = FromChunks(restored.State.Select(chunk => new StateChunk(chunk.Manifest, chunk.Payload)));
        var present = restored.ReplacesAdoptedVolumes ? Operator.WithoutAdoptedVolumesOf(saved.Operator) : Operator;
        var operators = restored.KeepsVolumes ? saved.Operator.WithVolumesOf(present) : saved.Operator.WithVolumeDataOf(present);
        var positions = new Positions
        {
            Jobs = After(saved.Positions.Jobs, index),
            Nodes = After(saved.Positions.Nodes, index),
            Evaluations = After(saved.Positions.Evaluations, index),
            Others = Positions.Others.SetItem(entry.PersistenceId, new Position(entry.SequenceNr, index)),
        };

        // The restore stops allocations that were placed after the snapshot, so it must let their nodes connect.
        var newerIndexes = Operator.NewerNodes.Values.Select(node => node.Point.Index);
        var savedIndex = newerIndexes.Append(saved.Index).Append(saved.SavedIndex).Max();
        var nodes = saved.NodesWithMountsOf(this, restored.At);
        operators = operators.WithAcceptedLoss(restored.At).WithRequest(restored.RequestId, index, restored.At);
        return saved.Continue(this, index, operators, nodes, positions, savedIndex > index ? savedIndex : 0);
    }

    /// <summary>
    /// The saved nodes with the CSI volumes that they have now. A restore unmounts nothing, and a node whose agent is away cannot say so.
    /// Their leases may have been renewed until now, whatever their saved status is.
    /// </summary>
    private Table<NodeId, NodeEntry> NodesWithMountsOf(RegionState present, DateTimeOffset now)
    {
        var nodes = NodeTable.ToBuilder();
        foreach (var (id, entry) in NodeTable)
        {
            if (entry.State is not { } saved) continue;
            if (present.FindNode(id) is not { } current) continue;
            var node = saved.Node with { CsiMounts = current.CsiMounts };
            if (current.CsiMounts is not null) node = node with { StatusUpdatedAt = now.ToUnixTimeSeconds() };
            nodes.Set(id, entry with { State = saved with { Node = node } });
        }

        return nodes.ToTable();
    }

    /// <summary>
    /// This state as the continuation of another one's log. Indexes never go back, because clients and blocking queries compare them.
    /// So everything in the state counts as changed now.
    /// </summary>
    private RegionState Continue(RegionState log, ulong index, OperatorState operators, Table<NodeId, NodeEntry> nodes, Positions positions, ulong savedIndex)
    {
        var allocations = AllocationTable.ToBuilder();
        foreach (var (id, allocation) in AllocationTable)
            allocations.Set(id, allocation with { ModifyIndex = index, AllocModifyIndex = index });

        return new RegionState
        {
            Index = index,
            Term = log.Term,
            Terms = log.Terms,
            RestoredIndex = index,
            SavedIndex = savedIndex,
            SkippedEvents = log.SkippedEvents,
            Operator = operators,
            JobTable = JobTable,
            VisibleJobs = VisibleJobs,
            NodeTable = nodes,
            RegisteredNodes = RegisteredNodes,
            UnwellNodes = UnwellNodes,
            AllocationTable = allocations.ToTable(),
            EvaluationTable = EvaluationTable,
            EvaluationAllocationsTable = EvaluationAllocationsTable,
            DeploymentTable = DeploymentTable,
            ServiceTable = ServiceTable,
            Positions = positions,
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
