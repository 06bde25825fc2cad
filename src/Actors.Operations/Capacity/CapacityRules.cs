using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Deployments;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Scheduling;
using Actors.Operations.Balance;
using Actors.Scheduling.BatchQueues;
using Actors.Scheduling.Explaining;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Volumes;
using static Actors.Operations.Capacity.PoolAdvice;

namespace Actors.Operations.Capacity;

/// <summary>Finds the nodes that each pool lacks, and those that it can spare.</summary>
public sealed class CapacityRules
{
    private const string KeepKey = "keep_node";
    private const string AllPools = "all";
    private const int SpareBelowPercent = 50;
    private const int MaxMissing = 100;
    private const int MaxSpare = 10;
    private const int MaxTrials = 100;
    private const int MaxWaitingGroups = 500;
    private const int MaxNamed = 3;

    private readonly RegionState _state;
    private readonly IReadOnlySet<string> _servers;
    private readonly CapacityTrial _trial;
    private readonly List<WaitingGroup> _waiting;
    private readonly Lazy<HashSet<NodeId>> _rebalancingTargets;

    private CapacityRules(RegionState state, IReadOnlySet<string> servers, DateTimeOffset now)
    {
        _state = state;
        _servers = servers;
        _trial = new CapacityTrial(state, now);
        _waiting = [.. FindWaiting(state).Take(MaxWaitingGroups)];
        _rebalancingTargets = new(() => FindRebalancingTargets(state, now), LazyThreadSafetyMode.None);
    }

    /// <param name="configured">The pools with settings. They come first, and so get the work that may run in any pool.</param>
    /// <param name="servers">The names of the region's servers.</param>
    public static IReadOnlyList<PoolAdvice> Advise(RegionState state, IReadOnlyList<PoolFacts> configured, IReadOnlySet<string> servers, DateTimeOffset now)
    {
        var rules = new CapacityRules(state, servers, now);
        var nodes = state.Nodes.ToLookup(node => node.NodePool);
        var others = nodes.Select(pool => pool.Key).Concat(rules._waiting.Select(group => group.Job.NodePool))
            .Except([AllPools, .. configured.Select(pool => pool.Name)]).Order(StringComparer.Ordinal);
        return [.. configured.Concat(others.Select(name => new PoolFacts(name, new PoolLimits()))).Select(pool => rules.AdvisePool(pool, [.. nodes[pool.Name]]))];
    }

    /// <summary>A new node of the same kind: without what is unique to this one, and without the room that system jobs take.</summary>
    public static Node TemplateOf(RegionState state, Node node)
    {
        var system = state.AllocationsOfNode(node.Id).Where(a => !a.Terminal && IsOfSystemJob(state, a)).Select(a => a.Resources).ToList();
        return new Node
        {
            Id = node.Id,
            Name = node.Name,
            Datacenter = node.Datacenter,
            NodePool = node.NodePool,
            NodeClass = node.NodeClass,
            Status = NodeStatus.Ready,
            Attributes = Shared(node.Attributes),
            Meta = Shared(node.Meta),
            Drivers = node.Drivers.ToDictionary(driver => driver.Key, driver => driver.Value with { TaskSchema = null }),
            HostVolumes = node.HostVolumes.Where(volume => volume.Value.Id is null).ToDictionary(),
            Resources = node.Resources,
            Reserved = node.Reserved with
            {
                CpuMhz = node.Reserved.CpuMhz + system.Sum(resources => resources.TotalCpuMhz),
                MemoryMb = node.Reserved.MemoryMb + system.Sum(resources => resources.TotalMemoryMb),
            },
        };

        static Dictionary<string, string> Shared(IReadOnlyDictionary<string, string> values) => values.Where(value => IsShared(value.Key)).ToDictionary();

        // A new machine would refuse the same containers.
        static bool IsShared(string key) => key == NodeKeys.StrictContainers.Name || !key.StartsWith("unique.", StringComparison.Ordinal);
    }

    /// <summary>Why a node must stay whatever runs on it, or null. Completes "because".</summary>
    internal static string? FindProtection(RegionState state, Node node)
    {
        if (node.Meta.GetValueOrDefault(KeepKey) == "true") return $"its metadata has {KeepKey}";
        if (node.HostVolumes.Values.Any(volume => !volume.ReadOnly || volume.Id is not null)) return "it has a host volume";
        if (state.Operator.HostVolumes.Values.Any(volume => state.StandbyNodeOf(volume)?.Id == node.Id)) return "it has the standby of a volume";
        return LacksStandby(state, node.NodePool) ? "a standby waits for a node" : null;
    }

    private static bool LacksStandby(RegionState state, string pool) => state.Operator.HostVolumes.Values.Any(volume =>
        volume is { Data.Standby.Place: null } && volume.NodePool == pool && !state.IsIdle(volume) && Standbys.Obstacle(state, volume) is null);

    private static bool IsOfSystemJob(RegionState state, Allocation allocation) => state.FindJob(allocation.JobId)?.Job.Type == JobTypes.System;

    // Without these nodes, autoscaling and rebalancing would undo each other.
    private static HashSet<NodeId> FindRebalancingTargets(RegionState state, DateTimeOffset now)
    {
        var due = BalanceRules.Plan(state, new BalanceScope { TrustsNewNodes = true }, now).Moves.Select(move => move.Target.Id);
        var restoring = state.Jobs.SelectMany(job => CrowdedGroups.Find(state, job, now)).Select(crowded => crowded.Target.Id);
        return [.. due, .. restoring];
    }

    // More nodes do not help the runs beyond max_active_runs.
    private static IEnumerable<Job> FindWaitingJobs(RegionState state)
    {
        var jobs = from id in state.Evaluations.Where(evaluation => evaluation.Status == EvaluationStatus.Blocked).Select(evaluation => evaluation.JobId).Distinct()
                   let job = state.FindJob(id)?.Job
                   where job is { Type: JobTypes.Service or JobTypes.Batch, Stop: not true }
                   orderby job.Priority descending, job.CreateIndex
                   select job;
        var active = new Dictionary<JobId, int>();
        foreach (var job in jobs)
        {
            if (job.Status != JobStatuses.Running && ActiveRuns.LimitOf(state, job) is { } limit)
            {
                var parent = ActiveRuns.ParentOf(job);
                active[parent] = active.GetValueOrDefault(parent, state.SummaryOf(parent)?.Children?.Running ?? 0) + 1;
                if (active[parent] > limit) continue;
            }

            yield return job;
        }
    }

    private static IEnumerable<WaitingGroup> FindWaiting(RegionState state) =>
        from job in FindWaitingJobs(state)
        let id = new JobId(job.Namespace, job.Id)
        from failed in BlockedPlacements.Of(state, id)
        where job.GroupNamed(failed.Key) is not null
        let taken = state.AllocationsOfJob(id).Where(a => !a.Terminal && a.TaskGroup == failed.Key).Select(a => a.NameIndex)
        let free = Enumerable.Range(0, int.MaxValue).Except(taken).Take(failed.Value.CoalescedFailures + 1)
        select new WaitingGroup(id, job, failed.Key, [.. free.Select(index => new PlacementSlot(index))]);

    private PoolAdvice AdvisePool(PoolFacts pool, List<Node> nodes)
    {
        var template = nodes.MaxBy(node => node.CreateIndex) is { } latest ? TemplateOf(_state, latest) : pool.Template;
        var usable = nodes.Where(node => node.AcceptsAllocations).Select(node => (Node: node, Load: PoolLoad.Of(_state, node))).ToList();
        var load = usable.Aggregate(default(PoolLoad), (sum, node) => sum.Plus(node.Load));
        var advice = WithWaitingWork(new PoolAdvice(pool.Name, nodes.Count(node => node.Status != NodeStatus.Down)), template);
        if (advice is { Nodes: 1, Missing: 0 } && LacksStandby(_state, pool.Name))
            advice = advice with { Missing = 1, Reason = "a standby needs a second node" };
        advice = WithLimits(advice, pool.Limits, load, template);

        // The work of a node that drains or is cut off may need the room.
        var isSettled = nodes.TrueForAll(node => node is { Status: NodeStatus.Down } or { Status: NodeStatus.Ready, Drain: null });
        return advice.Missing == 0 && isSettled ? WithSpareNodes(advice, pool.Limits, load, usable) : advice;
    }

    private PoolAdvice WithWaitingWork(PoolAdvice advice, Node? template)
    {
        var groups = _waiting.FindAll(group => group.Slots.Count > 0 && (group.Job.NodePool == advice.Pool || group.Job.NodePool == AllPools));
        if (groups.Count == 0) return advice;
        if (template is null)
            return advice with
            {
                Missing = 1,
                Waiting = [.. groups.Select(g => g.Id)],
                Reason = $"it has none for {Count(groups.Sum(g => g.Slots.Count), "waiting instance")}",
            };

        var (copies, instances, unplaceable, mhz, mb) = (0, 0, 0, 0L, 0L);
        List<JobId> helped = [];
        foreach (var (id, job, name, slots) in groups)
        {
            if (copies == MaxMissing) break;
            var wanted = slots.Count;
            _trial.Place(job, name, slots, wanted);

            // No copy takes more than the one before, and asking for more would explain the failure for every node.
            var perCopy = slots.Count;
            while (slots.Count > 0 && copies < MaxMissing && (perCopy = _trial.PlaceWithCopy(template, job, name, slots, perCopy)) > 0) copies++;
            if (copies < MaxMissing) unplaceable += slots.Count;
            if (slots.Count == wanted) continue;

            var (placed, size) = (wanted - slots.Count, GroupResources.Of(job.GroupNamed(name)!));
            (instances, mhz, mb) = (instances + placed, mhz + ((long)placed * size.TotalCpuMhz), mb + ((long)placed * size.TotalMemoryMb));
            helped.Add(id);
        }

        var room = PoolLoad.OfEmpty(template);
        var reason = $"there is no room for {Count(instances, "instance")} with {mhz} MHz and {mb} MB in all, and a new node has {room.Mhz} MHz and {room.Mb} MB";
        return (copies == 0 ? advice : advice with { Missing = copies, Waiting = helped, Reason = reason }) with { Unplaceable = unplaceable };
    }

    private static PoolAdvice WithLimits(PoolAdvice advice, PoolLimits limits, PoolLoad load, Node? template)
    {
        if (limits.Min - advice.Nodes > advice.Missing)
            advice = advice with { Missing = limits.Min - advice.Nodes, Reason = $"it has {Count(advice.Nodes, "node")}, and its minimum is {limits.Min}" };

        var copies = 0;
        for (var grown = load; template is not null && grown.Percent > limits.TargetPercent && copies < MaxMissing; copies++)
            grown = grown.Plus(PoolLoad.OfEmpty(template));
        return copies > advice.Missing ? advice with { Missing = copies, Reason = $"{load.Percent:0} % of it is reserved, target {limits.TargetPercent} %" } : advice;
    }

    private PoolAdvice WithSpareNodes(PoolAdvice advice, PoolLimits limits, PoolLoad load, List<(Node Node, PoolLoad Load)> usable)
    {
        List<SpareNode> spare = [];
        List<string> kept = [];
        var trials = 0;
        foreach (var (node, own) in usable.Where(n => n.Load.Percent < SpareBelowPercent).OrderBy(n => n.Load.Percent).ThenBy(n => n.Node.CreateIndex))
        {
            if (spare.Count >= Math.Min(MaxSpare, usable.Count - limits.Min) || trials == MaxTrials) break;
            if (_trial.HasReceived(node.Id)) continue;

            var moving = _state.AllocationsOfNode(node.Id).Where(a => !a.Terminal && !IsOfSystemJob(_state, a)).ToList();
            var obstacle = _servers.Contains(node.Name) ? "it is a server"
                : FindProtection(_state, node) ?? moving.Select(FindObstacle).FirstOrDefault(found => found is not null);
            var isLast = spare.Count == usable.Count - 1;
            if (limits.TargetPercent < 100 && !isLast && load.Without(own).Percent > limits.TargetPercent)
                obstacle ??= $"{load.Without(own).Percent:0} % of the others would be reserved, target {limits.TargetPercent} %";
            obstacle ??= _rebalancingTargets.Value.Contains(node.Id) ? "an instance of a service should move to it" : null;
            if (obstacle is null) trials++;
            var receivers = obstacle is null ? _trial.TryRemove(node, moving, out obstacle) : [];
            if (obstacle is null)
            {
                spare.Add(new SpareNode(
                    node, [.. moving.Select(a => a.JobId).Distinct()], $"{own.Percent:0} % of it is reserved, and {DescribeMove(moving.Count, receivers)}"));
                load = load.Without(own);
            }
            else if (kept.Count < MaxNamed)
            {
                kept.Add($"{node.Name} stays with {own.Percent:0} % reserved, because {obstacle}.");
            }
        }

        return advice with { Spare = spare, Kept = kept };
    }

    private static string DescribeMove(int allocations, List<string> receivers) => allocations == 0
        ? "nothing has to move"
        : $"its {Count(allocations, "allocation")} can move to {(receivers.Count > MaxNamed ? Count(receivers.Count, "other node") : string.Join(", ", receivers))}";

    private string? FindObstacle(Allocation allocation)
    {
        var job = _state.FindJobVersion(allocation.JobId, allocation.JobVersion);
        if (job is not { Type: JobTypes.Service }) return "batch work runs on it";
        if (job.GroupNamed(allocation.TaskGroup) is not { EphemeralDisk: null or { Sticky: not true, Migrate: not true } }) return "an allocation keeps data on it";
        if (_state.LatestDeployment(allocation.JobId) is { Status: DeploymentStatus.Running or DeploymentStatus.Paused }) return "one of its jobs is being deployed";
        return _waiting.Exists(group => group.Id == allocation.JobId) ? "one of its jobs waits for room" : null;
    }

    /// <param name="Slots">The instances that have found no room in the trial yet.</param>
    private sealed record WaitingGroup(JobId Id, Job Job, string Name, List<PlacementSlot> Slots);
}
