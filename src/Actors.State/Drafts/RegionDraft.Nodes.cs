using Actors.Contracts.Allocations;
using Actors.Contracts.Nodes;
using Actors.Contracts.Services;
using Actors.Contracts.Text;
using Actors.State.Jobs;
using Actors.State.Nodes;

namespace Actors.State.Drafts;

/// <content>Events of nodes, reports of allocations among them.</content>
internal sealed partial class RegionDraft
{
    private void Apply(INodeEvent happened)
    {
        var draft = Open(happened.NodeId);
        draft.State = NodeTransitions.Apply(draft.State, happened, index);
        switch (happened)
        {
            case AllocationsReported reported:
                foreach (var report in reported.Reports) Apply(report, happened.NodeId);
                break;
            case NodeEvaluated evaluated:
                MarkForMigration(evaluated.Stopping, happened.NodeId, byUser: evaluated.RequestId.Length > 0);
                if (evaluated.NoShutdownDelay) SkipShutdownDelay(evaluated.Stopping);
                if (evaluated.Move is { } move) RecordMove(evaluated.Staying ?? evaluated.Stopping[0], move);
                if (evaluated.Staying is { } staying) CancelMigration(staying);
                if (evaluated.Restarting is { } restarting) RecordRestartTurn(restarting);
                break;
            case NodeDrainChanged { Migrating: { } migrating }:
                MarkForMigration(migrating, happened.NodeId, byUser: false);
                break;
            case NodeDrainChanged { Drain: null }:
                KeepMigrating(draft);
                break;
            case ServiceDeleted deleted:
                Apply(deleted);
                break;
            case NodePurged:
                nodePositions.Remove(happened.NodeId);
                Settle(draft);
                break;
        }

        foreach (var evaluation in happened.Evaluations) AddEvaluation(evaluation);

        if (happened is AllocationsReported or NodeEvaluated or ServiceDeleted) return;
        nodesIndex = index;
        changes.ChangedNodes.Add(happened.NodeId);
    }

    /// <summary>What comes back under the id of a node that is gone, be it in the same batch, begins anew.</summary>
    private void Settle(NodeDraft draft)
    {
        if (draft.IsEmpty) nodes[draft.Id] = new NodeDraft(new NodeEntry(draft.Id));
    }

    private void Apply(AllocationReport report, NodeId node)
    {
        // What was collected (or belongs to another node) is none of the reporter's business any more.
        if (!allocations.TryGet(report.AllocationId, out var allocation) || allocation.NodeId != node) return;

        // What was said of it, and arranged, while its node was cut off is over.
        var isBack = allocation is { ClientStatus: AllocationClientStatus.Unknown, ServerTerminal: false };
        var health = report.Health is { } told && told.Healthy != allocation.Health?.Healthy ? told with { ModifyIndex = index } : allocation.Health;
        Change(allocation, allocation with
        {
            ClientStatus = report.ClientStatus,
            ClientDescription = Texts.Share(report.ClientDescription),
            TaskStates = TaskStatesOf(report, allocation),
            Health = health,
            RestartTurnAt = allocation.RestartTurnAt is null || HasRestarted(report, allocation) ? null : allocation.RestartTurnAt,
            Network = report.Network ?? allocation.Network,
            Services = ServicesOf(report, allocation),
            DesiredDescription = isBack ? "" : allocation.DesiredDescription,
            FollowupEvaluation = isBack ? null : allocation.FollowupEvaluation,
            ModifyIndex = index,
            ModifyTime = at,
        });
    }

    private static bool HasRestarted(AllocationReport report, Allocation allocation) =>
        report.TaskStates.Values.Max(task => task.StartedAt) != allocation.TaskStates.Values.Max(task => task.StartedAt);

    // What is known already is kept as it is: it is old, and costs the collector nothing more.
    private IReadOnlyDictionary<string, TaskState> TaskStatesOf(AllocationReport report, Allocation allocation) =>
        NodeComparison.KnowsTasks(report, allocation)
            ? allocation.TaskStates
            : TaskStateMap.Compact(report.TaskStates, Open(allocation.JobId).Versions[allocation.JobVersion].Groups[allocation.TaskGroup].TaskNames);

    private void MarkForMigration(IReadOnlyList<AllocationId> ids, NodeId node, bool byUser)
    {
        foreach (var id in ids)
        {
            if (!allocations.TryGet(id, out var allocation) || allocation.NodeId != node || (allocation.Terminal && !JobDecisions.IsReschedulable(allocation))) continue;
            if (allocation.Migrate && (allocation.StopRequested || !byUser)) continue;
            Change(allocation, allocation with { Migrate = true, StopRequested = allocation.StopRequested || byUser, ModifyIndex = index, ModifyTime = at });
        }
    }

    private void SkipShutdownDelay(IEnumerable<AllocationId> ids)
    {
        foreach (var id in ids)
        {
            // A client that is stopping it already hears of it because of its new AllocModifyIndex; others learn it when they have to stop it.
            if (allocations.TryGet(id, out var allocation) && allocation is { ClientTerminal: false, NoShutdownDelay: false })
                Change(allocation, allocation with { NoShutdownDelay = true, ModifyIndex = index, AllocModifyIndex = allocation.ServerTerminal ? index : allocation.AllocModifyIndex, ModifyTime = at });
        }
    }

    // What a drain had not moved when it ended stays where it is.
    private void KeepMigrating(NodeDraft node)
    {
        foreach (var (id, _) in node.Allocations.ToTable()) CancelMigration(id);
    }

    private void CancelMigration(AllocationId id)
    {
        if (!allocations.TryGet(id, out var allocation) || !allocation.IsMigrating()) return;
        var stays = allocation.CurrentMove() is { } move ? allocation.WithMove(move with { Failure = "it was cancelled" }) : allocation;
        Change(allocation, stays with { Migrate = false, NextAllocation = null, ModifyIndex = index, ModifyTime = at });
    }

    private void RecordRestartTurn(AllocationId id)
    {
        if (allocations.TryGet(id, out var allocation)) Change(allocation, allocation with { RestartTurnAt = at, ModifyIndex = index, ModifyTime = at });
    }

    private void RecordMove(AllocationId id, AllocationMove move)
    {
        if (allocations.TryGet(id, out var allocation)) Change(allocation, allocation.WithMove(move) with { ModifyIndex = index, ModifyTime = at });
    }
}
