using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Ingress;
using Actors.State;
using Actors.State.Nodes;
using Actors.State.Volumes;

namespace Actors.Operations.Health;

/// <summary>Whether one allocation of a service works.</summary>
/// <param name="Cause">Why it does not work, or why it is unreliable although it does. Null: it works, or is starting.</param>
internal sealed record InstanceHealth(Allocation Allocation, bool Works, HealthCause? Cause)
{
    /// <summary>A task that crashes after it ran longer than this is not in a loop.</summary>
    private static readonly TimeSpan LongestLoop = TimeSpan.FromMinutes(10);

    /// <summary>A loop is over when the task has run twice as long as the last time, and at least this long.</summary>
    private static readonly TimeSpan ShortestRecovery = TimeSpan.FromMinutes(1);

    /// <summary>Judges an allocation that has not ended.</summary>
    public static InstanceHealth Of(RegionState state, Allocation allocation, DateTimeOffset? now)
    {
        var group = GroupOf(state, allocation);
        if (NodeFault(state, allocation, group, now) is { } away) return new(allocation, false, away);

        // Containers can outlive their engine. Only a check proves that they do.
        var (runs, passes) = (Runs(allocation, group), PassesChecks(allocation, group));
        if (!runs && ReleaseFault(state, allocation) is { } refused) return new(allocation, false, refused);
        if (StorageFault(state, allocation) is { } storage) return new(allocation, runs && passes, storage);
        if (DriverFault(state, allocation, group) is { } driver) return new(allocation, runs && passes && ChecksOf(group).Any(), driver);

        var isStarting = IsStarting(state, allocation, group);
        if (!runs) return new(allocation, false, TaskFault(allocation, isStarting) ?? PredecessorFault(state, allocation));
        if (!passes) return new(allocation, false, isStarting ? PredecessorFault(state, allocation) : CheckFault(allocation, group));

        if (NetworkFault(state, allocation) is { } unreachable) return unreachable;

        // It gets requests already, but its deployment has yet to see that it keeps running.
        if (isStarting && IsInActiveDeployment(state, allocation)) return new(allocation, false, null);
        if (now is not { } at) return new(allocation, true, null);
        return new(allocation, true, CrashLoop(allocation, at) ?? DataFault(state, allocation, group, at) ?? PacketFault(state, allocation));
    }

    /// <summary>Why an allocation failed or is lost.</summary>
    public static HealthCause WhyEnded(RegionState state, Allocation allocation)
    {
        var group = GroupOf(state, allocation);
        var outside = NodeFault(state, allocation, group, now: null) ?? StorageFault(state, allocation) ?? DriverFault(state, allocation, group);
        return outside ?? (allocation.ClientStatus == AllocationClientStatus.Lost
            ? new HealthCause(CauseKind.Node, $"Node {allocation.NodeName} was down")
            : new HealthCause(CauseKind.Task, RootCause.Of(allocation) ?? "Its tasks have ended") { Allocation = allocation });
    }

    /// <summary>Whether a node has a volume for a namespace. A node that is away still shows volumes that were deleted meanwhile.</summary>
    public static bool HasVolume(RegionState state, Node node, string jobNamespace, string name) =>
        node.HostVolumes.TryGetValue(name, out var volume)
        && (volume.Namespace ?? jobNamespace) == jobNamespace
        && state.IsCurrent(node, volume);

    /// <param name="volume">The volume that the group needs there, or null.</param>
    public static HealthCause NodeIsAway(Node node, string? volume)
    {
        var data = volume is null ? "" : $", and the data of volume {volume} is on that node. A volume on another node would be empty";
        return new HealthCause(CauseKind.Node, $"Node {node.Name} {VolumeTexts.Absence(node)}{data}") { Origin = OriginOf(node) };
    }

    /// <summary>Null: the node works, or was removed.</summary>
    public static CauseOrigin? OriginOf(Node? node)
    {
        if (node is null) return null;
        if (IsAway(node)) return new CauseOrigin($"Node {node.Name} {VolumeTexts.Absence(node)}", node.Name);
        return node.CannotWrite() ? new CauseOrigin(FailedNodes.Summarize(node), node.Name) : null;
    }

    public static bool IsAway(Node node) => node.Status != NodeStatus.Ready || NodeKeys.IsShuttingDown.Read(node.Attributes);

    private static TaskGroup GroupOf(RegionState state, Allocation allocation) =>
        state.FindJobVersion(allocation.JobId, allocation.JobVersion)?.TaskGroups.FirstOrDefault(group => group.Name == allocation.TaskGroup) ?? new TaskGroup();

    // Without a check, the image of a database may be there only for its tools.
    private static HealthCause? DataFault(RegionState state, Allocation allocation, TaskGroup group, DateTimeOffset now) =>
        group.Volumes.Count > 0 && ChecksOf(group).Any() ? DatabaseHealth.FindEmptyVolume(state.FindNode(allocation.NodeId)!, allocation, group, now) : null;

    private static HealthCause? NodeFault(RegionState state, Allocation allocation, TaskGroup group, DateTimeOffset? now)
    {
        if (state.FindNode(allocation.NodeId) is not { } node) return new HealthCause(CauseKind.Node, $"Node {allocation.NodeName} was removed");
        if (node.Status == NodeStatus.Ready && (!NodeKeys.IsShuttingDown.Read(node.Attributes) || Runs(allocation, group))) return null;
        if (node.StatusDescription == VolumeTexts.RunsWithoutAgent && Runs(allocation, group)) return null;
        var volumes = group.Volumes.Values.Where(volume => volume.IsHost() && !volume.ReadOnly).Select(volume => volume.SourceFor(allocation.NameIndex));
        var needed = volumes.FirstOrDefault(name => HasVolume(state, node, allocation.JobId.Namespace, name));
        return needed is not null && state.VolumesOn(node.Id).FirstOrDefault(volume => volume.Name == needed) is { } recorded
            ? new HealthCause(CauseKind.Node, VolumeTexts.WhyUnusable(state, recorded, now)!) { Origin = OriginOf(node) }
            : NodeIsAway(node, needed);
    }

    private static HealthCause? ReleaseFault(RegionState state, Allocation allocation)
    {
        var node = state.FindNode(allocation.NodeId)!;
        return node.IsRefused() ? new HealthCause(CauseKind.Node, NodeRefusal.Describe(node)) : null;
    }

    private static HealthCause? StorageFault(RegionState state, Allocation allocation)
    {
        if (state.FindNode(allocation.NodeId) is not { } node || !node.CannotWrite()) return null;
        return new HealthCause(CauseKind.Disk, $"{FailedNodes.Summarize(node)}. {FailedNodes.Explain(node)}") { Origin = OriginOf(node) };
    }

    private static HealthCause? DriverFault(RegionState state, Allocation allocation, TaskGroup group)
    {
        var node = state.FindNode(allocation.NodeId)!;
        foreach (var task in group.Tasks)
        {
            if (!node.Drivers.TryGetValue(task.Driver, out var driver) || driver.Healthy) continue;
            var summary = $"Driver {task.Driver} is unhealthy on node {node.Name}";
            return new HealthCause(CauseKind.Driver, $"{summary}: {driver.HealthDescription.TrimEnd('.')}") { Origin = new CauseOrigin(summary, node.Name) };
        }

        return null;
    }

    // Datacenters may be separated on purpose, so a node of another one counts only if it runs a part of the same job.
    private static InstanceHealth? NetworkFault(RegionState state, Allocation allocation)
    {
        var routes = BrokenRoutes.Of(state)[allocation.Id].ToList();
        if (routes.Count == 0) return null;

        var callers = state.AllocationsOfJob(allocation.JobId).Where(other => !other.Terminal && other.TaskGroup != allocation.TaskGroup);
        var nodesOfCallers = callers.Select(other => other.NodeId).ToHashSet();
        var ofCaller = routes.Find(route => nodesOfCallers.Contains(route.From.Id));
        if ((ofCaller ?? routes.Find(route => route.From.Datacenter == route.To.Datacenter)) is not { } broken) return null;
        var cause = new HealthCause(CauseKind.Network, $"{broken.Problem} {broken.Advice.TrimEnd('.')}");
        if (!broken.IsSilent) return new(allocation, Works: ofCaller is null, cause);
        var origin = new CauseOrigin(SilentNodes.Describe(broken.To), broken.To.Name) { IsSuspected = true };
        return new(allocation, Works: false, cause with { Kind = CauseKind.Node, Origin = origin });
    }

    private static HealthCause? PacketFault(RegionState state, Allocation allocation)
    {
        var lossy = BrokenPaths.Of(state)[allocation.NodeId].FirstOrDefault(path => path.LosesOnlyLargePackets && path.From.Datacenter == path.To.Datacenter);
        return lossy is null || !RegionState.ServicesOf(allocation).Any() ? null : new(CauseKind.Network, $"{lossy.Problem} {lossy.Advice.TrimEnd('.')}");
    }

    private static bool Runs(Allocation allocation, TaskGroup group) => allocation.ClientStatus == AllocationClientStatus.Running
        && group.Tasks.All(task => task.Lifecycle is { Sidecar: false } || IsUp(group, task, allocation.TaskStates.GetValueOrDefault(task.Name)));

    // A task that has completed does not answer at its public address.
    private static bool IsUp(TaskGroup group, JobTask task, TaskState? state) => state?.State is null or TaskRunState.Running
        || (TaskMeta.HasCompleted(task, state) && !ServicesOf(group).Any(service => IngressMeta.Address.Read(service.Meta) is not null));

    private static IEnumerable<ServiceCheck> ChecksOf(TaskGroup group) => ServicesOf(group).SelectMany(service => service.Checks);

    private static IEnumerable<Service> ServicesOf(TaskGroup group) => group.Services.Concat(group.Tasks.SelectMany(task => task.Services));

    // A check with on_update = "ignore" may fail by design, as on a standby. Clients write task events only for the others.
    private static bool PassesChecks(Allocation allocation, TaskGroup group)
    {
        if (allocation.Services?.All(service => service.Ready) != false)
            return GroupMeta.ImageCheck.Read(group.Meta) is null || FailingCheck(allocation) is null;
        var hasIgnored = ServicesOf(group).Any(service => service.OnUpdate == "ignore" || service.Checks.Any(check => check.OnUpdate == "ignore"));
        return hasIgnored && FailingCheck(allocation) is null;
    }

    private static string? FailingCheck(Allocation allocation) => allocation.TaskStates.Values
        .Select(task => task.Events.LastOrDefault(happened => happened.Type is TaskEventTypes.AllocUnhealthy or TaskEventTypes.ChecksPass))
        .Select(happened => happened?.Details?.GetValueOrDefault(TaskEvent.CheckError))
        .FirstOrDefault(problem => problem is not null);

    private static HealthCause CheckFault(Allocation allocation, TaskGroup group)
    {
        var names = string.Join(" or ", ChecksOf(group).Select(check => $"\"{check.Name}\"").Distinct());
        var text = FailingCheck(allocation)?.TrimEnd('.') ?? (names.Length > 0 ? $"Check {names} does not pass" : "Its services are not ready");
        return new HealthCause(CauseKind.Check, text) { Allocation = allocation };
    }

    private static bool IsInActiveDeployment(RegionState state, Allocation allocation) =>
        allocation.DeploymentId is { } id && state.FindDeployment(id) is { Active: true } && !IsTakenOver(state, allocation);

    // A deployment judges anew what it has updated in place, also if only the count has changed.
    private static bool IsTakenOver(RegionState state, Allocation allocation) =>
        allocation.DeploymentId is { } id && state.FindDeployment(id)?.CreateIndex > allocation.CreateIndex;

    // Checks also fail while a program starts. Clients judge only what is deployed or replaces something; elsewhere a reported failure ends the start.
    private static bool IsStarting(RegionState state, Allocation allocation, TaskGroup group)
    {
        if (allocation.Health is not null) return false;
        var isReplacement = allocation.PreviousAllocation is not null && group.Update?.HealthCheck != "manual" && !IsTakenOver(state, allocation);
        var isJudged = IsInActiveDeployment(state, allocation) || isReplacement;
        return isJudged || FailingCheck(allocation) is null;
    }

    private static HealthCause? TaskFault(Allocation allocation, bool isStarting)
    {
        if (isStarting && allocation.TaskStates.Values.All(task => task is { Restarts: 0, Failed: false })) return null;
        return new HealthCause(CauseKind.Task, RootCause.Of(allocation) ?? "Its tasks are not running") { Allocation = allocation };
    }

    // An outage is not over when a replacement is placed, but when that works.
    private static HealthCause? PredecessorFault(RegionState state, Allocation allocation) =>
        allocation.PreviousAllocation is { } id
        && state.FindAllocation(id) is { ClientStatus: AllocationClientStatus.Failed or AllocationClientStatus.Lost } previous
        && previous.JobVersion == allocation.JobVersion
            ? WhyEnded(state, previous)
            : null;

    private static HealthCause? CrashLoop(Allocation allocation, DateTimeOffset now)
    {
        foreach (var (name, task) in allocation.TaskStates)
        {
            if (task.Restarts < 2 || LastCrash(task) is not var (started, exit)) continue;

            // Programs may crash until their database is up. What happened before the allocation became healthy does not count.
            var ran = exit.At - started;
            if (ran > LongestLoop || (allocation.Health is { Healthy: true } health && started < health.At)) continue;
            if (now - task.StartedAt > (ran * 2 > ShortestRecovery ? ran * 2 : ShortestRecovery)) continue;

            var onlyTheExit = allocation with { Health = null, TaskStates = new Dictionary<string, TaskState> { [name] = new() { Events = [exit] } } };
            var text = $"{RootCause.Of(onlyTheExit)}. Task {name} crashes again and again ({task.Restarts} restarts)";
            return new HealthCause(CauseKind.Task, text) { Allocation = allocation };
        }

        return null;
    }

    /// <summary>The last run that ended, if it counted as a failure.</summary>
    private static (DateTimeOffset Started, TaskEvent Exit)? LastCrash(TaskState task)
    {
        if (!RestartReasons.FollowsFailure(task.Events.LastOrDefault(happened => happened.Type == TaskEventTypes.Restarting))) return null;
        if (task.Events.LastOrDefault(happened => happened.Type == TaskEventTypes.Terminated) is not { } exit) return null;
        var start = task.Events.LastOrDefault(happened => happened.Type == TaskEventTypes.Started && happened.At <= exit.At);
        return start is null ? null : (start.At, exit);
    }
}
