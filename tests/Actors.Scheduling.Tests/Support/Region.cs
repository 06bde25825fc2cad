using System.Diagnostics.CodeAnalysis;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Deployments;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Log;
using Actors.Contracts.Nodes;
using Actors.Contracts.Scheduling;
using Actors.Scheduling.BatchQueues;
using Actors.Scheduling.Deployments;
using Actors.Scheduling.Nodes;
using Actors.Scheduling.Planning;
using Actors.Scheduling.Queues;
using Actors.Scheduling.Reconciliation;
using Actors.State;
using Actors.State.Collection;
using Actors.State.Jobs;
using Actors.State.Nodes;

namespace Actors.Scheduling.Tests.Support;

/// <summary>A region in memory: the real state, node table, broker and blocked evaluations, wired as the servers wire them, without actors.</summary>
internal sealed class Region
{
    private readonly Dictionary<string, long> _sequences = [];
    private readonly Func<Guid> _newId;

    public Region(int seed = 1)
    {
        _newId = Any.Ids(1_000_000 + (seed * 10_000_000));
        ChangeLeader();
    }

    public DateTimeOffset Now { get; set; } = Any.Now;

    public RegionState State { get; private set; } = RegionState.Empty;

    public NodeTable Table { get; private set; }

    public BatchQueue Queue { get; private set; }

    public EvaluationBroker Broker { get; private set; } = new();

    public BlockedEvaluations Blocked { get; private set; } = new();

    /// <summary>The plans so far, the latest last.</summary>
    public List<PlanCommitted> Plans { get; } = [];

    /// <summary>Allocations that their clients may have to hear of: what servers look at when something has changed.</summary>
    public HashSet<AllocationId> ToTell { get; } = [];

    public IReadOnlyList<Allocation> AllocationsOf(Job job) => [.. State.AllocationsOfJob(Any.IdOf(job)).OrderBy(a => a.NameIndex).ThenBy(a => a.CreateIndex)];

    public IReadOnlyList<Allocation> Live(Job job) => [.. AllocationsOf(job).Where(a => !a.Terminal)];

    public Deployment? DeploymentOf(Job job) => State.LatestDeployment(Any.IdOf(job));

    /// <summary>Forgets all that is not in the state, as a new leader does.</summary>
    [MemberNotNull(nameof(Table), nameof(Queue))]
    public void ChangeLeader()
    {
        Table = NodeTable.Build(State);
        Queue = new BatchQueue(Table, State, _newId);
        Broker = new EvaluationBroker();
        Blocked = new BlockedEvaluations(State.Index);
        var open = State.Evaluations.Where(evaluation => !evaluation.Terminal).ToList();
        foreach (var pending in open.Where(evaluation => evaluation.Status == EvaluationStatus.Pending)) Broker.Enqueue(pending, Now);
        var woken = open.FindAll(evaluation => evaluation.Status == EvaluationStatus.Blocked && Blocked.Block(State, evaluation));
        Append("region-log", new TermStarted(State.Term + 1, "s1", Now));
        foreach (var evaluation in woken) Wake(evaluation.Id, "resources may be available now");
    }

    public void Add(params Node[] nodes)
    {
        foreach (var node in nodes) Append($"node-{node.Id}", new NodeRegistered(node, [], Now));
    }

    public void Set(Node node, NodeStatus status, IEnumerable<Job>? evaluate = null) =>
        Append($"node-{node.Id}", new NodeStatusChanged(node.Id, status, "", [.. (evaluate ?? []).Select(j => New(j, EvaluationTriggers.NodeUpdate))], Now));

    /// <summary>Drains a node, or ends its drain. It accepts no allocations either way.</summary>
    public void Drain(Node node, bool isDraining) =>
        Append($"node-{node.Id}", new NodeDrainChanged(node.Id, isDraining ? new DrainStrategy(null, false, Now) : null, NodeEligibility.Ineligible, [], Now));

    public void Evaluate(Job job, string trigger = EvaluationTriggers.JobRegister, bool forceReschedule = false) =>
        Append(PersistenceIds.Of(Any.IdOf(job)), new JobEvaluated(Any.IdOf(job), forceReschedule, New(job, trigger), "", Now));

    /// <summary>Registers a job, or its next version, and returns it as the state has it.</summary>
    public Job Register(Job job)
    {
        var version = State.LastVersionOf(Any.IdOf(job)) is { } last ? last + 1 : 0;
        Append(PersistenceIds.Of(Any.IdOf(job)), new JobRegistered(Any.IdOf(job), job with { Version = version, Stop = false }, New(job, EvaluationTriggers.JobRegister), "", Now));
        return State.FindJob(Any.IdOf(job))!.Job;
    }

    public void Stop(Job job, bool purge = false) =>
        Append(PersistenceIds.Of(Any.IdOf(job)), new JobDeregistered(Any.IdOf(job), purge, New(job, EvaluationTriggers.JobDeregister), "", Now));

    public void Migrate(params Allocation[] allocations)
    {
        foreach (var onNode in allocations.GroupBy(a => a.NodeId))
        {
            Append($"node-{onNode.Key}", new NodeEvaluated(onNode.Key, [.. onNode.Select(a => a.JobId).Distinct().Select(j => New(State.FindJob(j)!.Job, EvaluationTriggers.NodeDrain))], [.. onNode.Select(a => a.Id)], Now));
        }
    }

    /// <summary>The clients report; a failed or ended allocation makes an evaluation of its job, as the servers do it.</summary>
    public void Report(AllocationClientStatus status, bool? healthy, params Allocation[] allocations)
    {
        foreach (var onNode in allocations.GroupBy(a => a.NodeId))
        {
            var reports = onNode.Select(a => new AllocationReport(
                a.Id,
                status,
                "",
                new Dictionary<string, TaskState>
                {
                    ["main"] = new()
                    {
                        State = status == AllocationClientStatus.Running ? TaskRunState.Running : TaskRunState.Dead,
                        Failed = status == AllocationClientStatus.Failed,
                        StartedAt = a is { ServerTerminal: true, ClientStatus: AllocationClientStatus.Pending } ? null : Now,
                        FinishedAt = status is AllocationClientStatus.Failed or AllocationClientStatus.Complete ? Now : null,
                        Events = a.ServerTerminal && status == AllocationClientStatus.Complete ? [new TaskEvent(TaskEventTypes.Killed, Now, "Task successfully killed")] : [],
                    },
                },
                healthy is { } h ? new DeploymentHealth(h, Now) : null,
                Now));
            var jobs = status == AllocationClientStatus.Running ? [] : onNode.Where(a => !a.ServerTerminal).Select(a => a.JobId).Distinct();
            var evaluations = jobs.Select(j => State.FindJob(j)?.Job).OfType<Job>().Select(j => New(j, EvaluationTriggers.RetryFailedAlloc));
            Append($"node-{onNode.Key}", new AllocationsReported(onNode.Key, [.. reports], [.. evaluations], Now));
        }
    }

    /// <summary>Clients start what they should run and stop what they shouldn't; what starts, or takes a new version in a rollout, is healthy.</summary>
    public bool Converge()
    {
        var pending = State.Allocations.Where(a => a.DesiredStatus == AllocationDesiredStatus.Run && Reachable(a)
            && (a.ClientStatus == AllocationClientStatus.Pending || a is { ClientStatus: AllocationClientStatus.Running, DeploymentId: not null, Health: null })).ToArray();
        var stopping = State.Allocations.Where(a => a.ServerTerminal && !a.ClientTerminal && Reachable(a)).ToArray();
        Report(AllocationClientStatus.Running, true, pending);
        Report(AllocationClientStatus.Complete, null, stopping);
        return pending.Length + stopping.Length > 0;
    }

    /// <summary>Carries out everything that is due: evaluations, deployments, clients, until nothing changes.</summary>
    public void Settle(bool clients = true, int turns = 10_000)
    {
        for (var turn = 0; turn < turns; turn++)
        {
            var worked = ProcessAll();
            worked |= WatchDeployments();
            if (clients) worked |= Converge();
            if (!worked) return;
        }

        throw new InvalidOperationException("the region does not settle");
    }

    /// <summary>Works on all evaluations whose time has come.</summary>
    public bool ProcessAll()
    {
        var worked = false;
        Broker.Tick(Now);
        while (Broker.Dequeue(Now) is { } evaluation)
        {
            Process(State.FindEvaluation(evaluation.Id)!);
            worked = true;
        }

        return worked;
    }

    public PlanCommitted Process(Evaluation evaluation) => Commit(Plan(evaluation));

    /// <summary>Makes a plan and reserves its room, but does not store it.</summary>
    public PlanCommitted Plan(Evaluation evaluation)
    {
        var reconciled = Reconciler.Reconcile(State, evaluation, Now, _newId);
        var request = reconciled.ToPlaceRequest(evaluation.Id, Now.AddSeconds(10));
        var placed = request is null ? null : Queue.Place(request, reconciled.Job!, Now);
        return PlanBuilder.Build(evaluation, reconciled, placed, State.Term, Now, _newId);
    }

    public PlanCommitted Commit(PlanCommitted plan)
    {
        Plans.Add(plan);
        Append($"eval-{plan.EvaluationId}", plan);
        Broker.Acknowledge(plan.EvaluationId);

        // A plan that found no room is woken at once if room has come since it was made.
        if (State.FindEvaluation(plan.EvaluationId) is { Status: EvaluationStatus.Pending } woken) Broker.Enqueue(woken, Now);
        return plan;
    }

    public bool WatchDeployments()
    {
        var worked = false;
        foreach (var deployment in State.Deployments.ToList())
        {
            if (DeploymentRules.Next(State, deployment, Now).Change is not { } change) continue;
            Change(deployment, change);
            worked = true;
        }

        return worked;
    }

    public void Change(Deployment deployment, DeploymentChange change) => Send(new ChangeDeployment(Context, deployment.JobId, change));

    /// <summary>Collects all allocations, evaluations and deployments that are no longer needed, however young.</summary>
    public void Collect()
    {
        foreach (var collected in StateGc.Collectable(State, Now, GcThresholds.None).Events(State.Term, Now)) Append("region-log", collected);
    }

    public void Scale(Job job, int count) => Send(new ScaleJob(Context, Any.IdOf(job), job.TaskGroups[0].Name, count, ""));

    /// <summary>Has a job carry out a command, which it must not refuse.</summary>
    public void Send(IJobCommand command)
    {
        var decision = JobDecisions.Decide(State.FindJobRecord(command.JobId), State, command, new DecisionContext(Now, _newId));
        if (decision.Reply(State.Index) is CommandRefused refused) throw new InvalidOperationException(refused.Message);
        foreach (var happened in decision.Events) Append(PersistenceIds.Of(command.JobId), happened);
    }

    /// <summary>Has a node carry out a command, which it must not refuse.</summary>
    public void SendToNode(INodeCommand command)
    {
        var decision = Decide(command);
        if (decision.Reply(State.Index) is CommandRefused refused) throw new InvalidOperationException(refused.Message);
        foreach (var happened in decision.Events) Append($"node-{command.NodeId}", happened);
    }

    public Decision Decide(INodeCommand command) => NodeDecisions.Decide(State.FindNodeRecord(command.NodeId), State, command, new DecisionContext(Now, _newId));

    /// <summary>Whether the log's writer would store these events next.</summary>
    public bool Admits(string persistenceId, IReadOnlyList<IRegionEvent> events)
    {
        var sequence = _sequences.GetValueOrDefault(persistenceId);
        var entries = events.Select((happened, i) => new LogEntry(State.Index + 1 + (ulong)i, persistenceId, sequence + 1 + i, happened));
        return new StagedState(State).Apply([.. entries]) is null;
    }

    public CommandContext Context => new(_newId().ToString(), Now.AddMinutes(1));

    public PlaceRequest Request(Job job, int count, int evaluation = 1, string group = "app") => new(
        new EvaluationId(Any.Id(400_000 + evaluation)),
        Any.IdOf(job),
        job.Version,
        State.Index,
        [new GroupPlacement(group, [.. Enumerable.Range(0, count).Select(i => new PlacementSlot(i))])],
        [],
        false,
        Now.AddMinutes(1));

    public PlaceResult Place(PlaceRequest request, Job job) => Table.Place(request, job, State, Now, _newId);

    private void Wake(EvaluationId id, string reason)
    {
        if (State.FindEvaluation(id)?.Status == EvaluationStatus.Blocked)
            Append($"eval-{id}", new EvaluationStatusChanged(id, EvaluationStatus.Pending, reason, null, Now));
    }

    private bool Reachable(Allocation allocation) => State.FindNode(allocation.NodeId)?.Status == NodeStatus.Ready;

    private Evaluation New(Job job, string trigger) => new()
    {
        Id = new EvaluationId(_newId()),
        JobId = Any.IdOf(job),
        Type = job.Type,
        Priority = job.Priority ?? 50,
        TriggeredBy = trigger,
        CreateTime = Now,
    };

    public void Append(string persistenceId, IRegionEvent happened)
    {
        var sequence = _sequences[persistenceId] = _sequences.GetValueOrDefault(persistenceId) + 1;
        State = State.Apply([new LogEntry(State.Index + 1, persistenceId, sequence, happened)], out var changes);
        ToTell.UnionWith(changes.AllocationsToTell.SelectMany(told => told).Concat(StartOrder.Freed(State, changes).Select(a => a.Id)));
        Table.Apply(State, changes);
        Queue.Apply(State, changes);
        Queue.Advance(Now);

        // Those that are woken here are queued by their own event.
        var pendingIds = changes.Evaluations.Where(id => State.FindEvaluation(id)?.Status == EvaluationStatus.Pending).ToList();
        foreach (var awakening in Blocked.Apply(State, changes)) Wake(awakening.Evaluation.Id, awakening.Reason);
        foreach (var id in Queue.TakeWoken()) Wake(id, "its turn in the queue has come");

        foreach (var id in pendingIds)
        {
            if (State.FindEvaluation(id) is { Status: EvaluationStatus.Pending } pending) Broker.Enqueue(pending, Now);
        }

        foreach (var id in changes.Evaluations)
        {
            if (State.FindEvaluation(id) is not { Status: EvaluationStatus.Pending }) Broker.Remove(id);
        }

        foreach (var id in FollowUps.NotNeeded(State, changes))
        {
            Append($"eval-{id}", new EvaluationStatusChanged(id, EvaluationStatus.Cancelled, "its allocations were already replaced or stopped", null, Now));
        }

        foreach (var id in Broker.TakeSuperseded().Concat(Blocked.TakeSuperseded()))
        {
            Append($"eval-{id}", new EvaluationStatusChanged(id, EvaluationStatus.Cancelled, "a later evaluation took its place", null, Now));
        }
    }
}
