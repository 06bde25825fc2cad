using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Scheduling;
using Actors.Operations.Capacity;
using Actors.Scheduling.Feasibility;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Operations.Balance;

/// <summary>Which instances a plan may move.</summary>
public sealed record BalanceScope
{
    /// <summary>A person asks: the plan also covers groups that do not rebalance by themselves, and relieves full nodes.</summary>
    public bool IsRequested { get; init; }

    /// <summary>A node takes instances at once, because whoever asks knows that it is ready.</summary>
    public bool TrustsNewNodes { get; init; }

    /// <summary>The only node pool, or null for all.</summary>
    public string? NodePool { get; init; }

    /// <summary>The longest time for which a node is avoided after a failure, or null for no limit.</summary>
    public TimeSpan? MaxPause { get; init; }

    public Func<JobId, bool> Covers { get; init; } = _ => true;

    /// <summary>Whether the latest release of a job is still being watched for errors.</summary>
    public Func<JobState, bool> IsObserved { get; init; } = _ => false;

    /// <summary>The instances that run a scheduled command now.</summary>
    public IReadOnlyCollection<AllocationId> Busy { get; init; } = [];
}

/// <param name="Reason">Completes "because".</param>
public sealed record PlannedMove(Allocation Instance, Node Target, string Reason);

/// <summary>An instance that has a reason to move, and must stay.</summary>
/// <param name="Obstacle">Completes "because".</param>
public sealed record KeptInstance(Allocation Instance, string Obstacle);

/// <param name="Moves">In order. A group's later moves assume that its earlier ones have succeeded.</param>
public sealed record BalancePlan(IReadOnlyList<PlannedMove> Moves, IReadOnlyList<KeptInstance> Kept);

/// <summary>Reviews where the instances of services run. It stores no plan: the next move always follows from the state.</summary>
public sealed class BalanceRules
{
    /// <summary>A node that flaps never gets this old.</summary>
    public static readonly TimeSpan SettleTime = TimeSpan.FromMinutes(5);

    private const int MaxPlannedMoves = 100;
    private const int MaxTrialsPerMove = 10;

    private readonly RegionState _state;
    private readonly BalanceScope _scope;
    private readonly DateTimeOffset _now;
    private readonly NodeLoads _loads;
    private readonly CapacityTrial _trial;
    private readonly List<Node> _targets;
    private readonly HashSet<string> _drainingPools;
    private readonly List<PlannedMove> _moves = [];
    private readonly List<KeptInstance> _kept = [];

    private BalanceRules(RegionState state, BalanceScope scope, DateTimeOffset now)
    {
        _state = state;
        _scope = scope;
        _now = now;
        _loads = new NodeLoads(state);
        _trial = new CapacityTrial(state, now);
        _targets = [.. state.Nodes.Where(IsTarget)];
        _drainingPools = [.. state.Nodes.Where(node => node is { Drain: not null, Status: NodeStatus.Ready }).Select(node => node.NodePool)];
    }

    public static BalancePlan Plan(RegionState state, BalanceScope scope, DateTimeOffset now)
    {
        var rules = new BalanceRules(state, scope, now);
        var jobs = state.Jobs.Where(job => job.Job is { Type: JobTypes.Service, Stop: not true } && scope.Covers(job.Id));
        foreach (var job in jobs.TakeWhile(_ => rules._moves.Count < MaxPlannedMoves)) rules.PlanJob(job);
        return new BalancePlan(rules._moves, rules._kept);
    }

    /// <summary>Whether a group's instances move without a command. Applications do where the replacement can start first.</summary>
    public static bool IsAutomatic(JobState job, TaskGroup group) =>
        JobMeta.Rebalance.Read(group.Meta) ?? JobMeta.Rebalance.Read(job.Job.Meta)
        ?? (job is { RebalancesByDefault: true, IsApplication: true } && Overlap.IsAllowed(job.Job, group));

    private bool IsTarget(Node node)
    {
        if (!node.AcceptsAllocations || !IsInScope(node)) return false;
        return _scope.TrustsNewNodes || node.Events.All(change => _now - change.At >= SettleTime);
    }

    private bool IsInScope(Node node) => _scope.NodePool is null || node.NodePool == _scope.NodePool;

    private bool IsInScope(Allocation instance) => IsInScope(_state.FindNode(instance.NodeId)!);

    private void PlanJob(JobState job)
    {
        var groups = job.Job.TaskGroups.Where(group => _scope.IsRequested || IsAutomatic(job, group)).ToList();
        if (groups.Count == 0) return;
        var allocations = _state.AllocationsOfJob(job.Id).ToLookup(allocation => allocation.TaskGroup);
        foreach (var group in groups) PlanGroup(job, group, [.. allocations[group.Name]]);
    }

    private void PlanGroup(JobState job, TaskGroup group, List<Allocation> allocations)
    {
        var instances = allocations.FindAll(allocation => !allocation.Terminal);
        var balance = new GroupBalance(_loads, new GroupRequirements(job.Job, group), instances, _targets, relievesNodes: _scope.IsRequested);
        if (FindMoves(balance).FirstOrDefault() is not { } wanted)
        {
            if (_scope.IsRequested) _kept.AddRange(balance.FindMisplaced().Where(kept => IsInScope(kept.Instance)));
            return;
        }

        var obstacle = MoveObstacles.OfGroup(job.Job, group) ?? MoveObstacles.OfMoment(_state, job, group, instances, _scope.IsObserved, _now);
        if (obstacle is null && _drainingPools.Contains(wanted.Target.NodePool)) obstacle = "a node of its pool is draining";
        if (obstacle is not null)
        {
            _kept.Add(new KeptInstance(wanted.Instance, obstacle));
            return;
        }

        var failures = new FailedMoves(allocations, _now, _scope.MaxPause);
        while (_moves.Count < MaxPlannedMoves && ChooseMove(job.Job, group, balance, failures) is { } move)
        {
            _moves.Add(move);
            balance.Apply(move);
        }
    }

    private IEnumerable<PlannedMove> FindMoves(GroupBalance balance) => balance.FindMoves().Where(move => IsInScope(move.Instance));

    private PlannedMove? ChooseMove(Job job, TaskGroup group, GroupBalance balance, FailedMoves failures)
    {
        KeptInstance? kept = null;
        var trials = 0;
        foreach (var move in FindMoves(balance).TakeWhile(_ => trials < MaxTrialsPerMove))
        {
            var obstacle = MoveObstacles.OfInstance(move.Instance, _scope.Busy) ?? failures.DescribePause(move.Target);
            if (obstacle is null)
            {
                trials++;
                if (HasRoom(job, group, move)) return move;
            }

            kept ??= new KeptInstance(move.Instance, obstacle ?? $"{move.Target.Name} cannot take it");
        }

        if (kept is not null) _kept.Add(kept);
        return null;
    }

    private bool HasRoom(Job job, TaskGroup group, PlannedMove move)
    {
        var slot = new PlacementSlot(move.Instance.NameIndex, move.Instance.Id, RequiredNode: move.Target.Id);
        return _trial.TryPlace(job, group.Name, slot, stopsPrevious: !Overlap.IsAllowed(job, group));
    }
}
