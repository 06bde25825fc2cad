using System.Collections.Immutable;
using Actors.Contracts.Log;
using Actors.State.Drafts;
using Actors.State.Jobs;
using Actors.State.Tables;

namespace Actors.State;

/// <content>
/// Rules compare indexes to learn what happened later. A state that is restored into a shorter log has indexes that the log has not reached,
/// so the log skips them with <see cref="IndexAdvanced"/>.
/// </content>
public sealed partial class RegionState
{
    /// <summary>The index of a restored snapshot or of a node that was ahead of the log, or 0 once the log has skipped it.</summary>
    internal ulong SavedIndex { get; init; }

    /// <summary>Whether a restore has left indexes that are ahead of the log, or out of order. Reads the whole state.</summary>
    public bool NeedsIndexAdvance() => RestoredIndex > 0 && (FindHighestIndex() > Index || MisorderedWork.Find(this).Any());

    /// <summary>Decides the <see cref="IndexAdvanced.To"/> of the next event.</summary>
    public ulong ChooseAdvancedIndex()
    {
        var highest = FindHighestIndex();
        var misordered = MisorderedWork.Find(this).SelectMany(work => work.CreateIndexes).DefaultIfEmpty().ToList();
        var room = misordered.Max() - misordered.Min();
        return highest + 1 + room;
    }

    /// <summary>The highest index that the state mentions.</summary>
    public ulong FindHighestIndex()
    {
        IEnumerable<ulong>[] indexes =
        [
            [Index, SavedIndex, Operator.SchedulerIndex, Operator.AutopilotIndex, Operator.Access.ModifyIndex, Operator.Variables.ModifyIndex],
            Operator.Access.Policies.Values.Select(policy => policy.ModifyIndex),
            Operator.Access.Tokens.Values.Select(token => token.ModifyIndex),
            Operator.Variables.Variables.Values.Select(variable => variable.ModifyIndex),
            Operator.Namespaces.Values.Select(jobNamespace => jobNamespace.ModifyIndex),
            Operator.NodePools.Values.Select(pool => pool.ModifyIndex),
            Operator.Quotas.Values.Select(quota => quota.ModifyIndex),
            Operator.HostVolumes.Values.Select(volume => Math.Max(volume.CreateIndex, volume.ModifyIndex)),
            JobTable.SelectMany(pair => IndexesOf(pair.Value)),
            Nodes.Select(node => Math.Max(node.CreateIndex, node.ModifyIndex)),
            Evaluations.Select(evaluation => Math.Max(evaluation.CreateIndex, evaluation.ModifyIndex)),
            Deployments.Select(deployment => Math.Max(deployment.CreateIndex, deployment.ModifyIndex)),
            Allocations.Select(allocation => allocation.CreateIndex),
            Services.Select(offered => offered.Service.ModifyIndex),
        ];
        return indexes.SelectMany(some => some).Max();
    }

    private static IEnumerable<ulong> IndexesOf(JobEntry entry)
    {
        ulong[] own = [entry.AllocationsIndex, entry.EvaluationsIndex, entry.DeploymentsIndex, entry.Summary.CreateIndex, entry.Summary.ModifyIndex];
        if (entry.State is not { } job) return own;

        var versions = job.Versions.Select(version => version.ModifyIndex);
        var changes = (job.Changes ?? []).Select(change => change.ModifyIndex);
        return [.. own, .. versions, .. changes, job.Expiry?.Index ?? 0];
    }

    /// <summary>The same state at a higher index. As after a restore, everything counts as changed.</summary>
    private RegionState Advance(LogEntry entry, IndexAdvanced advanced)
    {
        var index = advanced.To;
        if (index < entry.Index)
            throw new InvalidOperationException($"index {entry.Index}: the log cannot go back to index {index}");

        var others = Positions.Others.SetItem(entry.PersistenceId, new Position(entry.SequenceNr, index));
        var positions = new Positions
        {
            Jobs = MovedTo(Positions.Jobs, index),
            Nodes = MovedTo(Positions.Nodes, index),
            Evaluations = MovedTo(Positions.Evaluations, index),
            Others = others.ToImmutableSortedDictionary(other => other.Key, other => other.Value with { Index = index }, StringComparer.Ordinal),
        };
        var renumbered = Renumber(index);
        return renumbered.Continue(this, index, Operator, renumbered.NodeTable, positions, savedIndex: 0);
    }

    /// <summary>Moves misordered deployments and allocations to the indexes up to <paramref name="index"/>, and keeps their order.</summary>
    private RegionState Renumber(ulong index)
    {
        var misordered = MisorderedWork.Find(this).ToList();
        if (misordered.Count == 0) return this;

        var shift = index - misordered.SelectMany(work => work.CreateIndexes).Max();
        var draft = new RegionDraft(this, new StateChanges(Index, index, []));
        foreach (var work in misordered) draft.Renumber(work, shift, index);
        return draft.Finish();
    }

    private static Table<TKey, Position> MovedTo<TKey>(Table<TKey, Position> positions, ulong index) where TKey : struct, IComparable<TKey>
    {
        var moved = positions.ToBuilder();
        foreach (var (id, position) in positions)
            moved.Set(id, position with { Index = index });
        return moved.ToTable();
    }
}
