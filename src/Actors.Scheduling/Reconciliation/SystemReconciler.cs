using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Scheduling;
using Actors.Scheduling.Feasibility;
using Actors.State.Nodes;

namespace Actors.Scheduling.Reconciliation;

/// <summary>What one group of a system or sysbatch job needs: an allocation on every node that fits it.</summary>
internal sealed class SystemReconciler(ReconcileInput input, Job job, TaskGroup group, DeploymentContext deployments, Draft draft)
{
    private readonly GroupRequirements _wanted = new(job, group);
    private readonly Dictionary<string, bool> _classes = new(StringComparer.Ordinal);
    private readonly List<(string Datacenter, string Pool, bool InScope)> _scopes = [];
    private readonly List<NodeCheck> _byNode = [];
    private readonly bool _batch = job.Type == JobTypes.SysBatch;
    private readonly ReschedulePolicy? _policy = RescheduleRules.PolicyOf(job, group);
    private readonly List<PlacementSlot> _slots = [];
    private readonly List<PlacementSlot> _olderSlots = [];
    private readonly List<Allocation> _destructive = [];
    private readonly List<Allocation> _unfit = [];

    // Ended by themselves, and hold their nodes until they are placed again, if they are.
    private readonly List<Allocation> _waiting = [];
    private readonly List<(Allocation Allocation, DateTimeOffset At)> _later = [];

    // The latest on each node that is being stopped: what takes its place starts when it has ended.
    private readonly Dictionary<NodeId, AllocationId> _ending = [];
    private Job? _working;
    private DeploymentId? _deployment;
    private int _ignored;
    private int _placed;
    private int _stopped;
    private int _inPlace;
    private int _updated;
    private int _canaries;

    public void Run(IReadOnlyList<Allocation> allocations)
    {
        _byNode.AddRange(_wanted.Checks.Where(c => !c.ByClass));
        foreach (var ending in draft.EndingOf(group.Name)) _ending[ending.NodeId] = ending.Id;
        var live = new Dictionary<NodeId, Allocation>();
        var done = new HashSet<NodeId>();
        var ended = new Dictionary<NodeId, Allocation>();
        foreach (var allocation in allocations.OrderBy(a => a.CreateIndex).ThenBy(a => a.Id))
        {
            if (!allocation.Terminal) KeepOrStop(allocation, live);
            else if (_batch && allocation.JobVersion == job.Version && AllocationSets.Succeeded(allocation)) done.Add(allocation.NodeId);
            else ended[allocation.NodeId] = allocation;
        }

        _working = deployments.WorkingVersionOf(group, allocations);
        foreach (var (_, allocation) in live.OrderBy(l => l.Key)) Update(allocation);
        var missing = (group.Count ?? 1) > 0 ? Missing(live, done) : [];
        StopUnfit(live.Count + missing.Count > 0);
        missing.RemoveAll(node => ended.TryGetValue(node.Id, out var last) && Waits(last));
        RollOut(allocations, live, missing, ended);

        draft.RescheduleLater(_later);
        if (_slots.Count > 0) draft.Groups.Add(new GroupPlacement(group.Name, _slots));
        if (_olderSlots.Count > 0) draft.Groups.Add(new GroupPlacement(group.Name, _olderSlots, _working!.Version));
        draft.Desired[group.Name] = new DesiredUpdates(
            Ignore: _ignored,
            Place: _placed,
            Stop: _stopped,
            InPlaceUpdate: _inPlace,
            DestructiveUpdate: _updated,
            Canary: _canaries,
            RescheduleLater: _later.Count);
    }

    private List<Node> Missing(Dictionary<NodeId, Allocation> live, HashSet<NodeId> done)
    {
        var missing = new List<Node>();
        foreach (var node in input.Nodes)
        {
            if (!live.ContainsKey(node.Id) && !done.Contains(node.Id) && Fits(node)) missing.Add(node);
        }

        return missing;
    }

    // Nodes that a new version no longer wants keep the old one until the new one works elsewhere.
    private void StopUnfit(bool runsElsewhere)
    {
        foreach (var allocation in _unfit)
        {
            if (_working is not null && runsElsewhere) _ignored++;
            else Stop(allocation, StopReasons.NodeNotFeasible);
        }
    }

    // What ended by itself is placed again after a delay that grows. A new version is tried at once: it may have mended it.
    private bool Waits(Allocation last)
    {
        if (last.ServerTerminal || IsOutdated(last)) return false;
        var due = RescheduleRules.DueAt(input, last, _policy);
        if (due <= input.Now) return false;
        _waiting.Add(last);
        if (due is { } at && last.FollowupEvaluation is null) _later.Add((last, at));
        return true;
    }

    // Its node takes nothing now, and has none of the old version when it comes back.
    private bool FailedAndIsAway(Allocation last) =>
        last is { ServerTerminal: false, ClientStatus: AllocationClientStatus.Failed } && !IsOutdated(last) && input.FindNode(last.NodeId) is { AcceptsAllocations: false };

    // A new version of a sysbatch job runs again whatever it changes.
    private bool IsOutdated(Allocation allocation) => _batch ? allocation.JobVersion != job.Version : deployments.IsOutdated(allocation.JobVersion, group);

    private void RollOut(IReadOnlyList<Allocation> allocations, Dictionary<NodeId, Allocation> live, List<Node> missing, Dictionary<NodeId, Allocation> ended)
    {
        var canaries = live.Values.Concat(_waiting).Count(deployments.IsCanary);
        var canarying = deployments.IsCanarying(group.Name);
        var total = missing.Count + _waiting.Count + live.Keys.Count(id => input.FindNode(id) is { AcceptsAllocations: true });
        canarying = deployments.Begin(group, allocations, _destructive.Count, _inPlace, total) || canarying;
        var steps = deployments.Limit(group, live.Values.Where(a => !IsOutdated(a)).Concat(_waiting), _destructive.Count + missing.Count, canarying);
        if (_working is not null) steps -= ended.Values.Count(FailedAndIsAway);
        // What had the new version gets it again: it is counted before others may take it.
        steps -= missing.Count(node => ended.GetValueOrDefault(node.Id) is { ServerTerminal: false } last && !IsOutdated(last));

        _deployment = deployments.IdFor(group.Name);
        _slots.EnsureCapacity(missing.Count);
        foreach (var node in missing)
        {
            // One that the servers stopped is no predecessor: its place was given up.
            var before = ended.GetValueOrDefault(node.Id) is { ServerTerminal: false } last ? last : null;
            if (before is not null && !IsOutdated(before))
            {
                var canary = deployments.IsCanary(before);
                if (canary) canaries++;
                Place(node, before, canary);
            }
            else if (steps > 0 || _working is null)
            {
                Place(node, before, canary: false);
                steps--;
            }
            else if (_working is not null)
            {
                PlaceWorking(node, before);
            }
        }

        var wanted = deployments.CanariesToPlace(group, canaries, _destructive.Count);
        var order = _destructive.OrderBy(WorkingVersion.Works).ToList();
        foreach (var old in order.Take(wanted)) Replace(old, canary: true);
        if (!canarying)
        {
            foreach (var old in order.Skip(wanted).Take(Math.Max(steps, 0))) Replace(old, canary: false);
        }

        _ignored += Math.Max(_destructive.Count - _updated - _canaries, 0) + _waiting.Count;
    }

    private void Place(Node node, Allocation? before, bool canary)
    {
        _slots.Add(Slot(node, before, IsOutdated) with { Canary = canary, InDeployment = _deployment });
        _placed++;
    }

    // The new version must not come to more nodes now, and the node runs nothing: it gets the version that works.
    private void PlaceWorking(Node node, Allocation? before)
    {
        // Only what failed with the same version waits.
        if (before is not null && before.JobVersion == _working!.Version && RescheduleRules.DueAt(input, before, _policy) is var due && !(due <= input.Now))
        {
            if (due is { } at && before.FollowupEvaluation is null) _later.Add((before, at));
            return;
        }

        _olderSlots.Add(Slot(node, before, a => a.JobVersion != _working!.Version));
        _placed++;
    }

    private PlacementSlot Slot(Node node, Allocation? before, Func<Allocation, bool> startsAnew)
    {
        if (before is null) return new PlacementSlot(0, _ending.TryGetValue(node.Id, out var ending) ? ending : null, RequiredNode: node.Id);
        draft.StopIfReplaced(before, before.ClientStatus == AllocationClientStatus.Failed ? StopReasons.Rescheduled : StopReasons.Ended);
        var again = _policy is null || startsAnew(before) ? null : new RescheduleEvent(input.Now, before.Id, before.NodeId, RescheduleRules.NextDelay(before, _policy));
        return new PlacementSlot(0, before.Id, RequiredNode: node.Id, Reschedule: again);
    }

    private void Replace(Allocation old, bool canary)
    {
        draft.StopIfReplaced(old, StopReasons.Updated);
        _slots.Add(new PlacementSlot(0, old.Id, RequiredNode: old.NodeId, Canary: canary, InDeployment: _deployment));
        if (canary) _canaries++;
        else _updated++;
    }

    private void KeepOrStop(Allocation allocation, Dictionary<NodeId, Allocation> live)
    {
        var node = input.FindNode(allocation.NodeId);
        if (node is null or { Status: NodeStatus.Down })
        {
            Stop(allocation, node is null ? StopReasons.NodeGone : StopReasons.Lost, AllocationClientStatus.Lost);
        }
        else if (node.Status == NodeStatus.Disconnected)
        {
            live[node.Id] = allocation;
        }
        else if (allocation.Migrate || (node.Drain is { IgnoreSystemJobs: false } drain && DrainRules.IsOverdue(drain, group, input.Now)))
        {
            Stop(allocation, allocation.StopRequested ? StopReasons.Requested : StopReasons.OfAddress(node, allocation) ?? StopReasons.NodeDraining);
        }
        else if ((group.Count ?? 1) == 0 || live.ContainsKey(node.Id))
        {
            Stop(allocation, StopReasons.NotNeeded);
        }
        else if (allocation.JobVersion != job.Version && (!InScope(node) || !Feasible(node, isNew: false)))
        {
            _unfit.Add(allocation);
        }
        else
        {
            live[node.Id] = allocation;
        }
    }

    private void Update(Allocation allocation)
    {
        if (allocation.JobVersion == job.Version)
        {
            _ignored++;
            return;
        }

        var reason = TasksUpdated.Reason(input.FindVersion(allocation.JobVersion), job, group.Name);
        if (reason is null)
        {
            draft.InPlace.Add(allocation.Id);
            _inPlace++;
            return;
        }

        // A node that takes nothing new keeps what it has.
        if (input.FindNode(allocation.NodeId) is not { AcceptsAllocations: true }) return;
        draft.DestructiveReasons[allocation.Id] = reason;
        _destructive.Add(allocation);
    }

    private bool Fits(Node node) => node.AcceptsAllocations && InScope(node) && Feasible(node, isNew: true);

    private bool InScope(Node node)
    {
        // There are few datacenters and pools, with short names: comparing is quicker than hashing.
        foreach (var scope in _scopes)
        {
            if (scope.Datacenter == node.Datacenter && scope.Pool == node.NodePool) return scope.InScope;
        }

        var inScope = JobScope.HasDatacenter(job, node.Datacenter) && JobScope.HasNodePool(job, node.NodePool);
        _scopes.Add((node.Datacenter, node.NodePool, inScope));
        return inScope;
    }

    private bool Feasible(Node node, bool isNew)
    {
        if (node.ComputedClass.Length == 0 || !_classes.TryGetValue(node.ComputedClass, out var byClass))
        {
            byClass = _wanted.Checks.All(c => !c.ByClass || c.Passes(node));
            if (node.ComputedClass.Length > 0) _classes[node.ComputedClass] = byClass;
        }

        if (!byClass) return false;
        foreach (var check in _byNode)
        {
            if ((isNew || !check.IsOnlyForNew) && !check.Passes(node)) return false;
        }

        return true;
    }

    private void Stop(Allocation allocation, string reason, AllocationClientStatus? status = null)
    {
        draft.Stops.Add(new AllocationStop(allocation.Id, reason, status));
        _ending[allocation.NodeId] = allocation.Id;
        _stopped++;
    }
}
