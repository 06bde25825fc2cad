using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.State.Nodes;

namespace Actors.State.Jobs;

/// <summary>Why an instance is taken out of service. The cause selects the <c>max_parallel</c> that applies.</summary>
public enum Disruption
{
    /// <summary>It leaves its node because of a drain, rebalancing, or a failed device or disk.</summary>
    Move,

    /// <summary>A deployment replaces the instance with a new version of its job.</summary>
    Update,

    /// <summary>It restarts in place, such as for a changed variable.</summary>
    Restart,
}

/// <summary>
/// Decides how many instances of a group may be out of service at a time. An instance that is unavailable for any reason counts against every cause.
/// Entities use this rule to decide, and <see cref="StagedState"/> checks it again before their events are stored.
/// </summary>
/// <param name="allocations">Allocations of the job. Only those of the group are counted.</param>
/// <param name="lacksRoom">The scheduler has found no node for an instance of the group.</param>
public sealed class DisruptionBudget(
    Disruption cause, Job job, TaskGroup group, IEnumerable<Allocation> allocations, Func<NodeId, Node?> findNode, DateTimeOffset now, bool lacksRoom = false)
{
    private static readonly TimeSpan DefaultHealthyDeadline = TimeSpan.FromMinutes(5);

    private Tally? _tally;

    private enum Standing
    {
        /// <summary>It does not serve, or is already on its way out.</summary>
        Down,

        /// <summary>It has had its time to become healthy. A move does not wait for it, or it would hold a drain until the deadline.</summary>
        GivenUp,

        /// <summary>It serves, but its node has not judged its health yet.</summary>
        Unproven,

        Available,
    }

    /// <summary>How many instances must stay available.</summary>
    public int Minimum => Counted.Minimum;

    // Most callers ask only about instances that are down, and a group may have thousands.
    private Tally Counted => _tally ??= Count();

    private TimeSpan HealthyDeadline => (group.Migrate ?? job.Migrate)?.HealthyDeadline ?? DefaultHealthyDeadline;

    public static DisruptionBudget Of(RegionState state, Disruption cause, Job job, TaskGroup group, DateTimeOffset now)
    {
        var id = new JobId(job.Namespace, job.Id);
        var lacksRoom = state.SummaryOf(id)?.Groups.GetValueOrDefault(group.Name).Queued > 0;
        return new DisruptionBudget(cause, job, group, state.AllocationsOfJob(id), state.FindNode, now, lacksRoom);
    }

    /// <summary>The candidates, of any jobs, that may be disrupted together now.</summary>
    public static IReadOnlyList<Allocation> Choose(RegionState state, Disruption cause, IEnumerable<Allocation> candidates, DateTimeOffset now)
    {
        var chosen = new List<Allocation>();
        foreach (var same in candidates.GroupBy(candidate => (candidate.JobId, candidate.TaskGroup)))
        {
            var job = state.FindJob(same.Key.JobId)?.Job;
            var group = FindProtectedGroup(job, same.Key.TaskGroup);
            chosen.AddRange(group is null ? same : Of(state, cause, job!, group, now).Take(same));
        }

        return chosen;
    }

    /// <summary>The group of a running service. Null for other work, and for a group that will be stopped anyway.</summary>
    public static TaskGroup? FindProtectedGroup(Job? job, string name) => job is { Type: JobTypes.Service, Stop: not true } ? job.GroupNamed(name) : null;

    /// <summary>The group's <c>migrate.max_parallel</c>.</summary>
    public static int ParallelMovesOf(Job job, TaskGroup group) => group.Migrate?.MaxParallel ?? job.Migrate?.MaxParallel ?? 1;

    public static string DescribeExhausted(Allocation instance) =>
        $"Group {instance.TaskGroup} of job {instance.JobId.Id} cannot spare an instance now, because another one is moving, restarting or not healthy";

    public bool IsAvailable(Allocation instance) => StandingOf(instance) == Standing.Available;

    /// <summary>The order in which instances must be taken: the cheapest first.</summary>
    public IEnumerable<Allocation> Order(IEnumerable<Allocation> instances) => instances.OrderBy(StandingOf);

    /// <summary>Takes as many of the candidates as the budget allows, and returns them.</summary>
    public IReadOnlyList<Allocation> Take(IEnumerable<Allocation> candidates)
    {
        var taken = new List<Allocation>();
        foreach (var candidate in Order(candidates))
        {
            if (TryTake(candidate)) taken.Add(candidate);
        }

        return taken;
    }

    /// <summary>Takes an instance if enough others remain that are at least as healthy. One that is down costs nothing.</summary>
    public bool TryTake(Allocation instance)
    {
        var standing = StandingOf(instance);
        if (standing == Standing.Down) return true;
        var tally = Counted;
        if (instance.Canary && !tally.HasCanaries) return true;
        if (standing == Standing.Unproven)
        {
            if (tally.Settled + tally.Unproven <= tally.Minimum) return false;
            tally.Unproven--;
            return true;
        }

        if (standing == Standing.Available && tally.Settled <= tally.Minimum) return false;
        tally.Settled--;
        return true;
    }

    private Tally Count()
    {
        var own = allocations.Where(allocation => allocation.TaskGroup == group.Name && !allocation.ServerTerminal).ToList();

        // Canaries run beside the count, unless they stand in for a missing instance. But a variable changes for them too.
        var regular = own.Count(allocation => allocation is { Terminal: false, Canary: false });
        var tally = new Tally { Minimum = FindMinimum(own), HasCanaries = cause == Disruption.Restart || regular < (group.Count ?? 1) };
        foreach (var instance in own.Where(allocation => !allocation.Canary || tally.HasCanaries))
        {
            var standing = StandingOf(instance);
            if (standing is Standing.Available or Standing.GivenUp) tally.Settled++;
            if (standing is Standing.Unproven) tally.Unproven++;
        }

        return tally;
    }

    private int FindMinimum(List<Allocation> own)
    {
        var count = group.Count ?? 1;
        if (cause == Disruption.Move) return count - Math.Max(ParallelMovesOf(job, group), 1);
        var update = group.Update ?? job.Update;
        if (update is null || update.MaxParallel == 0) return 0;
        var parallel = update.MaxParallel ?? 1;
        if (cause == Disruption.Update) return count - parallel;

        var places = own.Count(HoldsPlace);
        if (job.Type != JobTypes.Service) count = places;

        // With canaries, max_parallel counts instances that already have a replacement.
        if (update.Canary > 0) parallel = 1;

        // An instance that finds no node says nothing about the new value, and may stay missing for good. A bad value must never stop all instances.
        var wanted = lacksRoom ? places : Math.Max(count, places);
        return Math.Max(wanted - parallel, count > 1 ? 1 : 0);
    }

    // One that has failed holds its place until it is replaced. A system job does not replace what has failed on a node that it has left.
    private bool HoldsPlace(Allocation instance)
    {
        if (instance.CreateIndex < job.CreateIndex || IsLeaving(instance)) return false;
        if (job.Type == JobTypes.System && findNode(instance.NodeId)?.Status != NodeStatus.Ready) return false;
        return instance.NextAllocation is null || instance.ClientStatus == AllocationClientStatus.Running;
    }

    private Standing StandingOf(Allocation instance)
    {
        if (instance.Terminal || IsLeaving(instance) || IsCutOff(instance)) return Standing.Down;

        // A turn expires, because its node may never use it.
        if (now < instance.RestartTurnAt + HealthyDeadline) return Standing.Down;

        // Nobody judges the health of an instance that is in no deployment and replaces none.
        var isSettled = instance.Health is not null || instance is { DeploymentId: null, PreviousAllocation: null, ClientStatus: AllocationClientStatus.Running };
        if (instance.Serves()) return isSettled || cause == Disruption.Restart ? Standing.Available : Standing.Unproven;

        var hadItsTime = instance.Health is { Healthy: false } || now >= instance.ModifyTime + HealthyDeadline;
        return cause == Disruption.Move && isSettled && hadItsTime ? Standing.GivenUp : Standing.Down;
    }

    // In a handover the instance serves until its successor does, and that may need the new value of a variable.
    private bool IsLeaving(Allocation instance)
    {
        var handsOver = instance.IsMigrating() && Overlap.IsAllowed(job, group);
        return instance.Migrate && !(handsOver && cause == Disruption.Restart);
    }

    // This is also how the deadline of a drain overrides the budget.
    private bool IsCutOff(Allocation instance)
    {
        if (findNode(instance.NodeId) is not { Status: NodeStatus.Ready or NodeStatus.Initializing } node) return true;
        var isOverdue = node.Drain is { } drain && DrainRules.Deadline(drain) <= now;
        return isOverdue || LostAddresses.Find(node, instance) is not null;
    }

    private sealed class Tally
    {
        public int Minimum { get; init; }

        public bool HasCanaries { get; init; }

        public int Settled { get; set; }

        public int Unproven { get; set; }
    }
}
