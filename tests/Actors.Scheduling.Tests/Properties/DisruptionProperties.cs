using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Log;
using Actors.Contracts.Nodes;
using Actors.Contracts.Services;
using Actors.Operations.Balance;
using Actors.Scheduling.Deployments;
using Actors.Scheduling.Tests.Support;
using Actors.State.Jobs;
using CsCheck;

namespace Actors.Scheduling.Tests.Properties;

/// <summary>
/// Drains, updates, rebalancing, evacuations and restarts happen at once. As on real servers, each node and each evaluation decides on the state
/// of its moment, and its events reach the log later. <c>ACTORS_HISTORIES</c> sets the length of the run.
/// </summary>
public class DisruptionProperties
{
    private static readonly int Histories = int.TryParse(Environment.GetEnvironmentVariable("ACTORS_HISTORIES"), out var histories) ? histories : 200;

    private static readonly Gen<Scenario> ScenarioGen = Gen.Select(
        Gen.Int[2, 6],
        Gen.Int[1, 5],
        Gen.Int[1, 2],
        Gen.Int[1, 2],
        Gen.Int[-1, 2].Select(canaries => Math.Max(canaries, 0)),
        Gen.Bool,
        (nodes, count, moves, updates, canaries, isDistinct) => new Scenario(nodes, count, moves, updates, canaries, isDistinct));

    // The servers and the clients take more steps than people and faults.
    private static readonly Gen<Happening> HappeningGen = Gen.OneOf(
        Gen.Enum<Happening>(),
        Gen.Int[(int)Happening.ContinueDrains, (int)Happening.AllClients].Select(number => (Happening)number));

    private enum Happening
    {
        Drain,
        CancelDrain,
        Version,
        Scale,
        AddNode,
        Rebalance,
        Evacuate,
        Restart,
        Crash,
        ContinueDrains,
        Evaluate,
        Store,
        OneClient,
        AllClients,
    }

    [Fact]
    public void No_group_falls_below_its_budget_and_all_work_ends() =>
        Gen.Select(ScenarioGen, Gen.Select(HappeningGen, Gen.Int[0, 100]).Array[1, 70]).Sample((scenario, steps) => new World(scenario).Run(steps), iter: Histories);

    private sealed record Scenario(int Nodes, int Count, int ParallelMoves, int ParallelUpdates, int Canaries, bool HasDistinctHosts)
    {
        public Job ToJob(int build, int count)
        {
            var group = Any.Group("app", count, cpu: 100, memory: 64);
            group = group with
            {
                Constraints = HasDistinctHosts ? [new Constraint { Operand = "distinct_hosts", RightTarget = "true" }] : [],
                Migrate = new MigrateStrategy { MaxParallel = ParallelMoves },
                Update = new UpdateStrategy { MaxParallel = ParallelUpdates, Canary = Canaries, AutoPromote = true, MinHealthyTime = TimeSpan.Zero },
                ReschedulePolicy = new ReschedulePolicy { Delay = TimeSpan.FromSeconds(5), DelayFunction = "constant", Unlimited = true },
                Tasks = [group.Tasks[0] with { Env = EquatableMap.Of(("BUILD", $"{build}")) }],
            };
            return Any.Job() with { TaskGroups = [group] };
        }
    }

    /// <param name="Restarting">The allocation that restarts when the events are stored, or null.</param>
    private sealed record NodeWrite(INodeCommand Command, IReadOnlyList<IRegionEvent> Events, AllocationId? Restarting);

    private sealed class World(Scenario scenario)
    {
        private readonly Region _region = new();
        private readonly Job _job = Any.Job();
        private readonly List<string> _history = [];
        private readonly List<NodeWrite> _writes = [];
        private readonly Dictionary<AllocationId, InstanceRun> _runs = [];

        // They have their turn, and their clients have not reported the restart yet.
        private readonly HashSet<AllocationId> _restarting = [];
        private PlanCommitted? _plan;
        private bool _mayBeShort = scenario.HasDistinctHosts && scenario.Nodes < scenario.Count;
        private int _build;
        private int _count = scenario.Count;

        public void Run((Happening Kind, int Which)[] steps)
        {
            AddNodes(scenario.Nodes);
            _region.Register(scenario.ToJob(_build, _count));
            Settle();
            foreach (var (kind, which) in steps)
            {
                _history.Add($"{kind} {which}");
                _region.Now += TimeSpan.FromSeconds(1);
                Do(kind, which);
            }

            _history.Add("The end");
            AddNodes(8);
            Settle();
            Check(_region.State.Nodes.All(node => node.Drain is null), "a drain does not end");
            var live = _region.Live(_job);
            var version = _region.State.FindJob(Any.IdOf(_job))!.Job.Version;
            Check(live.Count == _count && live.All(instance => instance.JobVersion == version && IsUp(instance)), "the group is not complete");
        }

        private void Do(Happening kind, int which)
        {
            var node = Any.Node(1 + (which % _region.State.Nodes.Count)).Id;
            var live = _region.Live(_job);
            var instance = live.Count == 0 ? null : live[which % live.Count];
            switch (kind)
            {
                case Happening.Drain:
                    Decide(new SetNodeDrain(_region.Context, instance?.NodeId ?? node, new DrainStrategy(null, false, _region.Now), MarkEligible: false));
                    break;
                case Happening.CancelDrain:
                    Decide(new SetNodeDrain(_region.Context, node, null, MarkEligible: true));
                    break;
                case Happening.ContinueDrains:
                    ContinueDrains();
                    break;
                case Happening.Version:
                    _region.Register(scenario.ToJob(++_build, _count));
                    break;
                case Happening.Scale:
                    // No plan can foresee a higher count or a crash.
                    StorePlan();
                    _mayBeShort = true;
                    _count = which % 6;
                    _region.Register(scenario.ToJob(_build, _count));
                    break;
                case Happening.Crash when instance?.ClientStatus == AllocationClientStatus.Running:
                    StorePlan();
                    _mayBeShort = true;
                    Report(instance, AllocationClientStatus.Failed);
                    break;
                case Happening.AddNode:
                    AddNodes(1);
                    break;
                case Happening.Rebalance:
                    foreach (var move in MoveProgress.FindStartable(_region.State, _region.Plan(BalancedRegion.Requested), _region.Now))
                        Decide(MoveProgress.Start(_region.Context, move, _region.Now));
                    break;
                case Happening.Evacuate when instance is not null:
                    Decide(new MigrateAllocation(_region.Context, instance.NodeId, instance.Id, IsCancelled: false));
                    break;
                case Happening.Restart when instance is not null && IsUp(instance):
                    AskForRestart(instance);
                    break;
                case Happening.Evaluate:
                    Evaluate();
                    break;
                case Happening.Store when which % (_writes.Count + 1) < _writes.Count:
                    Store(_writes[which % (_writes.Count + 1)]);
                    break;
                case Happening.Store:
                    StorePlan();
                    break;
                case Happening.OneClient when instance is not null:
                    Advance(instance.Id);
                    break;
                case Happening.AllClients:
                    AdvanceAll();
                    break;
            }
        }

        private void AddNodes(int count)
        {
            var first = _region.State.Nodes.Count + 1;
            _region.Add([.. Enumerable.Range(first, count).Select(number => Any.Node(number))]);
        }

        // Ends when nothing has happened for longer than the reschedule delay.
        private void Settle()
        {
            var idleRounds = 0;
            for (var round = 0; idleRounds < 8; round++)
            {
                Check(round < 200, "the region does not settle");
                var before = _region.State.Index;
                _region.Now += TimeSpan.FromSeconds(1);
                ContinueDrains();
                Evaluate();
                while (_writes.Count > 0) Store(_writes[0]);
                StorePlan();
                AdvanceAll();
                idleRounds = _region.State.Index == before ? idleRounds + 1 : 0;
            }
        }

        private void ContinueDrains()
        {
            foreach (var node in _region.State.Nodes.Where(node => node.Drain is not null).ToList()) Decide(new ContinueDrain(_region.Context, node.Id));
            var moves = MoveProgress.List(_region.State, _region.Live(_job).Where(instance => instance.CurrentMove() is not null), _region.Now);
            foreach (var failed in moves.Where(move => move.Status == MoveStatus.Failed)) Decide(failed.Withdraw(_region.Context, _region.Now));
        }

        private void AskForRestart(Allocation instance)
        {
            foreach (var other in RestartTurns.InstancesOf(_region.State, instance).Append(instance))
                _runs[other.Id] = InstanceRun.Observe(_runs.GetValueOrDefault(other.Id), other, _region.Now);
            var decision = new RestartTurns(_region.State, _runs, _region.Context, _region.Now).Decide(instance, mayBeReplaced: false);
            if (decision.Blocker is not null) return;
            if (decision.Command is { } command) Decide(command, restarting: instance.Id);
            else Restart(instance.Id);
        }

        private void Restart(AllocationId id)
        {
            var instance = _region.State.FindAllocation(id)!;
            var costsInstance = IsUp(instance) && !instance.Migrate;
            _restarting.Add(id);

            // A restart does not wait for an instance that finds no room.
            var isWhole = _region.State.SummaryOf(instance.JobId)!.Groups[instance.TaskGroup].Queued == 0;
            var minimum = isWhole ? _count - scenario.ParallelUpdates : 0;
            if (costsInstance) CheckMinimum(Math.Max(minimum, _count > 1 ? 1 : 0), countsHandovers: true);
        }

        // A node's actor has one write under way at most.
        private void Decide(INodeCommand command, AllocationId? restarting = null)
        {
            while (_writes.Find(write => write.Command.NodeId == command.NodeId) is { } earlier) Store(earlier);
            var events = _region.Decide(command).Events;
            if (events.Count > 0) _writes.Add(new NodeWrite(command, events, restarting));
        }

        private void Store(NodeWrite write)
        {
            _writes.RemoveAll(other => ReferenceEquals(other, write));
            var staying = FindStaying();
            var owner = PersistenceIds.Of(write.Command.NodeId);
            if (!_region.Admits(owner, write.Events))
            {
                _history.Add($"  {write.Command.GetType().Name} is refused");
                var events = _region.Decide(write.Command).Events;
                Check(_region.Admits(owner, events), "the log refuses a decision on the current state");
                if (events.Count > 0) _writes.Add(write with { Events = events });
                return;
            }

            foreach (var happened in write.Events) _region.Append(owner, happened);
            if (write.Restarting is { } id) Restart(id);
            else if (write.Command is not ReportAllocations && HasLost(staying)) CheckMinimum(_count - scenario.ParallelMoves, countsHandovers: false);
        }

        private void Evaluate()
        {
            _region.WatchDeployments();
            _region.Broker.Tick(_region.Now);
            if (_plan is null && _region.Broker.Dequeue(_region.Now) is { } evaluation) _plan = _region.Plan(_region.State.FindEvaluation(evaluation.Id)!);
        }

        private void StorePlan()
        {
            if (_plan is not { } plan) return;
            _plan = null;
            var owner = PersistenceIds.Of(plan.EvaluationId);
            if (!_region.Admits(owner, [plan]))
            {
                _history.Add("  the plan is refused");
                plan = _region.Plan(_region.State.FindEvaluation(plan.EvaluationId)!);
                Check(_region.Admits(owner, [plan]), "the log refuses a plan on the current state");
            }

            var staying = FindStaying();
            var replaces = plan.Placements.Any(placement => staying.Exists(id => id == placement.Previous));
            _region.Commit(plan);

            // The surplus of a lower count or a promotion stops even if the group is short of instances for another reason.
            if (HasLost(staying) && (replaces || !_mayBeShort)) CheckMinimum(_count - scenario.ParallelUpdates, countsHandovers: false);
        }

        private void AdvanceAll()
        {
            foreach (var allocation in _region.AllocationsOf(_job).Where(allocation => !allocation.ClientTerminal)) Advance(allocation.Id);
        }

        // A client starts its task, sees the checks pass, and then judges its health.
        private void Advance(AllocationId id)
        {
            var node = _region.State.FindAllocation(id)!.NodeId;
            while (_writes.Find(write => write.Command.NodeId == node) is { } earlier) Store(earlier);
            var allocation = _region.State.FindAllocation(id)!;
            var isJudged = allocation.DeploymentId is not null || allocation.PreviousAllocation is not null;
            var starts = allocation.ClientStatus == AllocationClientStatus.Pending;
            if (allocation.ServerTerminal) Report(allocation, AllocationClientStatus.Complete);
            else if (starts && StartOrder.Blocker(_region.State, allocation) is not null) return;
            else if (_restarting.Remove(id) || starts) Report(allocation, AllocationClientStatus.Running, hasStarted: true);
            else if (!allocation.Serves()) Report(allocation, AllocationClientStatus.Running, isReady: true);
            else if (isJudged && allocation.Health is null) Report(allocation, AllocationClientStatus.Running, isReady: true, isHealthy: true);
        }

        private void Report(Allocation allocation, AllocationClientStatus status, bool hasStarted = false, bool isReady = false, bool isHealthy = false)
        {
            var isRunning = status == AllocationClientStatus.Running;
            var task = new TaskState
            {
                State = isRunning ? TaskRunState.Running : TaskRunState.Dead,
                Failed = status == AllocationClientStatus.Failed,
                StartedAt = hasStarted ? _region.Now : allocation.TaskStates.GetValueOrDefault("main")?.StartedAt,
                FinishedAt = isRunning ? null : _region.Now,
            };
            var health = isHealthy ? new DeploymentHealth(true, _region.Now) : null;
            var report = new AllocationReport(allocation.Id, status, "", new Dictionary<string, TaskState> { ["main"] = task }, health, _region.Now)
            {
                Services = [new ServiceInstance("web", "main", "http", "10.0.0.1", 80) { Ready = isReady }],
            };
            Decide(new ReportAllocations(_region.Context, allocation.NodeId, [report]));
            if (_writes.Find(write => write.Command is ReportAllocations) is { } decided) Store(decided);
        }

        private bool IsUp(Allocation instance) => instance.Serves() && !_restarting.Contains(instance.Id);

        private List<AllocationId> FindStaying() =>
            [.. _region.Live(_job).Where(instance => IsUp(instance) && instance is { Migrate: false, Canary: false }).Select(instance => instance.Id)];

        private bool HasLost(List<AllocationId> staying) => staying.Except(FindStaying()).Any();

        private void CheckMinimum(int minimum, bool countsHandovers)
        {
            var countsMoving = countsHandovers && scenario.Canaries > 0;
            var up = _region.Live(_job).Count(instance => IsUp(instance) && (!instance.Migrate || countsMoving));
            Check(up >= minimum, $"{up} of {_count} instances are left, and {minimum} must be");
        }

        private void Check(bool holds, string problem)
        {
            if (holds) return;
            var deployment = _region.DeploymentOf(_job)?.StatusDescription;
            Assert.Fail(string.Join('\n', [$"{problem}: {scenario}", deployment, .. _region.Live(_job).Select(Describe), string.Join(", ", _history)]));
        }

        private string Describe(Allocation a) =>
            $"{a.Name} #{a.CreateIndex} v{a.JobVersion} on {a.NodeName}: up {IsUp(a)}, healthy {a.Health?.Healthy}, moves {a.Migrate}, canary {a.Canary}";
    }
}
