using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Services;
using Actors.State.Jobs;

namespace Actors.State.Nodes;

/// <summary>What a node answers to its commands.</summary>
public static partial class NodeDecisions
{
    /// <summary>Decides.</summary>
    /// <param name="state">The node as it is; null when there is none.</param>
    /// <param name="region">The region's state, no older than the node's last event.</param>
    /// <param name="context">Time and ids.</param>
    public static Decision Decide(NodeState? state, RegionState region, INodeCommand command, DecisionContext context)
    {
        if (command is RegisterNode register) return Register(state, region, register, context);
        if (state is null) return Decision.Refuse(RefusalKind.NotFound, $"node {command.NodeId} not found");
        if (state.FindRequest(command.Context.RequestId) is { } handled) return Decision.Nothing(_ => Reply(command, handled.Index, handled.Evaluations));

        return command switch
        {
            UpdateNodeStatus status => UpdateStatus(state, region, status, context),
            SetNodeEligibility eligibility => SetEligibility(state, region, eligibility, context),
            SetNodeDrain drain => SetDrain(state, region, drain, context),
            ContinueDrain drain => Continue(state, region, drain, context),
            EvaluateNode evaluate => Evaluate(state, region, evaluate, context),
            StopAllocation stop => Stop(state, region, stop, context),
            MigrateAllocation migrate => Migrate(region, migrate, context),
            ReserveRestart restart => Reserve(region, restart, context),
            PurgeNode purge => Purge(state, region, purge, context),
            CollectNode collect => Collect(state, region, collect, context),
            ReportAllocations report => Report(state, region, report, context),
            DeleteService delete => Delete(state, region, delete, context),
            _ => throw new ArgumentException($"{command.GetType().Name} is no command that a node knows", nameof(command)),
        };
    }

    private static ICommandReply Reply(INodeCommand command, ulong index, IReadOnlyList<EvaluationId> evaluations) => command is SetNodeEligibility or SetNodeDrain or ContinueDrain or EvaluateNode or StopAllocation or MigrateAllocation or PurgeNode
        ? new NodeEvaluationsCreated(index, evaluations)
        : new CommandAccepted(index);

    private static Decision Made(INodeCommand command, params IReadOnlyList<INodeEvent> events)
    {
        EquatableList<EvaluationId> evaluations = events.SelectMany(e => e.Evaluations).Select(e => e.Id).ToEquatableList();
        return new Decision(events, index => Reply(command, index, evaluations));
    }

    private static Decision Unchanged(INodeCommand command) => Decision.Nothing(index => Reply(command, index, []));

    private static Decision Register(NodeState? state, RegionState region, RegisterNode command, DecisionContext context)
    {
        var said = command.Node;
        if (said.Id.Value == Guid.Empty || said.Name.Length == 0 || said.SecretId.Length == 0)
            return Decision.Refuse(RefusalKind.Invalid, $"a node registers with an id, a name and a secret: found id \"{said.Id}\", name \"{said.Name}\", {(said.SecretId.Length == 0 ? "no secret" : "a secret")}");

        var known = state?.Node;
        if (known is { SecretId.Length: > 0 } && known.SecretId != said.SecretId)
            return Decision.Refuse(RefusalKind.Forbidden, $"node {said.Id} ({known.Name}) is registered with another secret: another agent has its id, or this one lost its data folder");
        if (known is not null && NodeComparison.SameRegistration(known, said)) return Unchanged(command);

        // Until its first heartbeat, a machine that has rebooted would be down without the excuse of its shutdown.
        var hasRebooted = known is { Status: NodeStatus.Down } && NodeKeys.IsShuttingDown.Read(known.Attributes);
        var node = said with
        {
            Status = known is null || hasRebooted ? NodeStatus.Initializing : known.Status,
            StatusDescription = known?.StatusDescription ?? "",
            StatusUpdatedAt = known?.StatusUpdatedAt ?? context.Now.ToUnixTimeSeconds(),
            Eligibility = known?.Eligibility ?? NodeEligibility.Eligible,
            Drain = known?.Drain,
            LastDrain = known?.LastDrain,
            ComputedClass = ComputedClass.Of(said),
            CreateIndex = known?.CreateIndex ?? 0,
            ModifyIndex = known?.ModifyIndex ?? 0,
            Events = [],
        };

        // A node that is ready and has become another one may be right (or wrong) for system jobs now.
        var matters = known is { Status: NodeStatus.Ready } && (known.ComputedClass != node.ComputedClass || !NodeComparison.SameResources(known.Resources, node.Resources));
        matters |= node.AcceptsAllocations && known?.AcceptsAllocations == false;
        var registered = new NodeRegistered(node, matters ? EvaluationsFor(region, node.Id, withSystemJobs: true, EvaluationTriggers.NodeUpdate, context) : [], context.Now);
        return ReplaceUnreachable(region, node, context) is { } replaced ? Made(command, registered, replaced) : Made(command, registered);
    }

    /// <summary>Has the services replaced whose ports are on an address that the machine has lost. Batch jobs finish their work.</summary>
    private static NodeEvaluated? ReplaceUnreachable(RegionState region, Node node, DecisionContext context)
    {
        if (NodeKeys.LostAddresses.Read(node.Attributes).Count == 0) return null;
        var unreachable = region.AllocationsOfNode(node.Id)
            .Where(allocation => allocation is { Terminal: false, Migrate: false } && LostAddresses.Find(node, allocation) is not null)
            .Where(allocation => region.FindJob(allocation.JobId)?.Job.Type is JobTypes.Service or JobTypes.System)
            .ToList();
        var evaluations = unreachable.DistinctBy(allocation => allocation.JobId).Select(allocation => EvaluationOf(region, allocation, EvaluationTriggers.AllocStop, context));
        return unreachable.Count == 0 ? null : new NodeEvaluated(node.Id, [.. evaluations], [.. unreachable.Select(allocation => allocation.Id)], context.Now, RequestId: "");
    }

    private static Decision UpdateStatus(NodeState state, RegionState region, UpdateNodeStatus command, DecisionContext context)
    {
        var node = state.Node;
        if (node.Status == command.Status) return Unchanged(command);
        if (command.Status == NodeStatus.Initializing && node.Status != NodeStatus.Ready)
            return Decision.Refuse(RefusalKind.Invalid, $"node {node.Id} is {node.Status.ToString().ToLowerInvariant()}: it can't begin anew without registering");

        // A node that has not been heard from keeps its allocations, so there is nothing to evaluate.
        var evaluations = command.Status == NodeStatus.Initializing
            ? []
            : EvaluationsFor(region, node.Id, command.Status == NodeStatus.Ready, EvaluationTriggers.NodeUpdate, context);
        return Made(command, new NodeStatusChanged(node.Id, command.Status, command.Description, evaluations, context.Now));
    }

    private static Decision SetEligibility(NodeState state, RegionState region, SetNodeEligibility command, DecisionContext context)
    {
        var node = state.Node;
        if (node.Eligibility == command.Eligibility) return Unchanged(command);
        if (command.Eligibility == NodeEligibility.Eligible && node.Drain is not null)
            return Decision.Refuse(RefusalKind.Invalid, $"node {node.Id} is draining: stop the drain before it takes new allocations");

        var evaluations = command.Eligibility == NodeEligibility.Eligible
            ? EvaluationsFor(region, node.Id, withSystemJobs: true, EvaluationTriggers.NodeUpdate, context)
            : [];
        return Made(command, new NodeEligibilityChanged(node.Id, command.Eligibility, evaluations, context.Now, command.Context.RequestId));
    }

    private static Decision Evaluate(NodeState state, RegionState region, EvaluateNode command, DecisionContext context)
    {
        var evaluations = EvaluationsFor(region, state.Node.Id, withSystemJobs: true, EvaluationTriggers.NodeUpdate, context);
        return Made(command, new NodeEvaluated(state.Node.Id, evaluations, [], context.Now, command.Context.RequestId));
    }

    private static Decision Stop(NodeState state, RegionState region, StopAllocation command, DecisionContext context)
    {
        if (region.FindAllocation(command.AllocationId) is not { } allocation || allocation.NodeId != state.Node.Id)
            return Decision.Refuse(RefusalKind.NotFound, $"node {state.Node.Id} has no allocation {command.AllocationId}");

        // What has stopped, or is being stopped, is as the caller wants it. Callers follow the evaluation in any case.
        var isOver = allocation.ClientTerminal ? !JobDecisions.IsReschedulable(allocation) : allocation.ServerTerminal && !command.NoShutdownDelay;
        var evaluation = EvaluationOf(region, allocation, EvaluationTriggers.AllocStop, context);
        return Made(command, new NodeEvaluated(state.Node.Id, [evaluation], isOver ? [] : [allocation.Id], context.Now, command.Context.RequestId, command.NoShutdownDelay && !isOver));
    }

    private static Decision Migrate(RegionState region, MigrateAllocation command, DecisionContext context)
    {
        if (region.FindAllocation(command.AllocationId) is not { } allocation || allocation.NodeId != command.NodeId)
            return Decision.Refuse(RefusalKind.NotFound, $"node {command.NodeId} has no allocation {command.AllocationId}");
        if (allocation.Terminal || allocation.Migrate != command.IsCancelled) return Unchanged(command);
        if (!command.IsCancelled && RefuseDisruption(region, Disruption.Move, allocation, context) is { } refusal) return refusal;

        var evaluation = EvaluationOf(region, allocation, EvaluationTriggers.AllocStop, context);
        var evaluated = new NodeEvaluated(command.NodeId, [evaluation], [], context.Now, RequestId: "") { Move = command.Move };
        return Made(command, command.IsCancelled ? evaluated with { Staying = allocation.Id } : evaluated with { Stopping = [allocation.Id] });
    }

    private static Decision Reserve(RegionState region, ReserveRestart command, DecisionContext context)
    {
        if (region.FindAllocation(command.AllocationId) is not { } allocation || allocation.NodeId != command.NodeId)
            return Decision.Refuse(RefusalKind.NotFound, $"node {command.NodeId} has no allocation {command.AllocationId}");
        if (RefuseDisruption(region, Disruption.Restart, allocation, context) is { } refusal) return refusal;
        return Made(command, new NodeEvaluated(command.NodeId, [], [], context.Now, command.Context.RequestId) { Restarting = allocation.Id });
    }

    private static Decision? RefuseDisruption(RegionState region, Disruption cause, Allocation allocation, DecisionContext context)
    {
        var isAllowed = DisruptionBudget.Choose(region, cause, [allocation], context.Now).Count > 0;
        return isAllowed ? null : Decision.Refuse(RefusalKind.Conflict, DisruptionBudget.DescribeExhausted(allocation));
    }

    private static Decision Purge(NodeState state, RegionState region, PurgeNode command, DecisionContext context) =>
        Made(command, new NodePurged(state.Node.Id, EvaluationsFor(region, state.Node.Id, withSystemJobs: false, EvaluationTriggers.NodeUpdate, context), context.Now));

    private static Decision Collect(NodeState state, RegionState region, CollectNode command, DecisionContext context)
    {
        var node = state.Node;
        if (node.ModifyIndex != command.ModifyIndex || node.Status != NodeStatus.Down || region.AllocationsOfNode(node.Id).Any(a => !a.Terminal))
            return Decision.Refuse(RefusalKind.Conflict, $"node {node.Id} came back to use: it was to be collected as of index {command.ModifyIndex}, and changed at {node.ModifyIndex}");

        return Made(command, new NodePurged(node.Id, [], context.Now));
    }

    /// <summary>One evaluation for each job that has something going on at the node, and on wish for each system job that may want it.</summary>
    private static Evaluation[] EvaluationsFor(RegionState region, NodeId node, bool withSystemJobs, string trigger, DecisionContext context)
    {
        var evaluations = new Dictionary<JobId, Evaluation>();
        foreach (var allocation in region.AllocationsOfNode(node))
        {
            if (!allocation.Terminal && !evaluations.ContainsKey(allocation.JobId)) evaluations.Add(allocation.JobId, EvaluationOf(region, allocation, trigger, context));
        }

        if (withSystemJobs)
        {
            foreach (var state in region.Jobs)
            {
                if (state.Job is { Type: JobTypes.System or JobTypes.SysBatch, Stop: not true } job && JobDecisions.IsEvaluated(job) && !evaluations.ContainsKey(state.Id))
                    evaluations.Add(state.Id, JobDecisions.NewEvaluation(job, trigger, context) with { NodeId = node });
            }
        }

        return [.. evaluations.Values];
    }

    private static Evaluation EvaluationOf(RegionState region, Allocation allocation, string trigger, DecisionContext context)
    {
        // Of a job that was purged there may be nothing left: what remains of it is stopped all the same.
        var job = region.FindJobRecord(allocation.JobId)?.Job ?? region.FindJobVersion(allocation.JobId, allocation.JobVersion);
        return new Evaluation
        {
            Id = EvaluationId.From(context.NewId()),
            JobId = allocation.JobId,
            Type = job?.Type ?? JobTypes.Service,
            Priority = job?.Priority ?? Job.DefaultPriority,
            TriggeredBy = trigger,
            NodeId = allocation.NodeId,
            Traceparent = context.Traceparent,
            CreateTime = context.Now,
            ModifyTime = context.Now,
        };
    }
}
