using Actors.Contracts.Allocations;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Log;
using Actors.Contracts.Nodes;
using Actors.State.Services;

namespace Actors.State;

/// <summary>What one <see cref="RegionState.Apply"/> changed: what waiters, the scheduler's node table and the sessions of clients live from.</summary>
public sealed class StateChanges
{
    internal StateChanges(ulong from, ulong to, IReadOnlyList<LogEntry> entries)
    {
        From = from;
        To = to;
        Entries = entries;
        ChangedAllocations = new(entries.Sum(AllocationsIn));
    }

    /// <summary>The index before.</summary>
    public ulong From { get; }

    /// <summary>The index after.</summary>
    public ulong To { get; internal set; }

    /// <summary>A saved state took the place of the region's: anything may have changed, and the other members don't tell what.</summary>
    public bool IsRestore { get; internal init; }

    /// <summary>A CSI volume or one of its attachments has changed.</summary>
    public bool HasChangedCsiVolumes { get; internal set; }

    /// <summary>The events, in order.</summary>
    public IReadOnlyList<LogEntry> Entries { get; }

    /// <summary>Jobs that changed (their status too), came or went.</summary>
    public IReadOnlySet<JobId> Jobs => ChangedJobs;

    /// <summary>Nodes that changed, came or went.</summary>
    public IReadOnlySet<NodeId> Nodes => ChangedNodes;

    /// <summary>Allocations that changed, came or went, each once.</summary>
    public IReadOnlyCollection<AllocationChange> Allocations => ChangedAllocations.Values;

    /// <summary>Evaluations that changed, came or went.</summary>
    public IReadOnlySet<EvaluationId> Evaluations => ChangedEvaluations;

    /// <summary>Deployments that changed, came or went.</summary>
    public IReadOnlySet<DeploymentId> Deployments => ChangedDeployments;

    /// <summary>Allocations of which what is desired changed, by their nodes: the clients there must hear of it.</summary>
    public IEnumerable<IGrouping<NodeId, AllocationId>> AllocationsToTell => ChangedAllocations.Values.Where(a => a.DesiredChanged).GroupBy(a => a.NodeId, a => a.Id);

    /// <summary>Services that were registered, changed or deregistered, in order.</summary>
    public IReadOnlyList<ServiceChange> Services => ChangedServices;

    internal List<ServiceChange> ChangedServices { get; } = [];

    internal HashSet<JobId> ChangedJobs { get; } = [];

    internal HashSet<NodeId> ChangedNodes { get; } = [];

    internal Dictionary<AllocationId, AllocationChange> ChangedAllocations { get; }

    internal HashSet<EvaluationId> LeftEvaluations { get; } = [];

    internal HashSet<EvaluationId> ChangedEvaluations { get; } = [];

    internal HashSet<DeploymentId> ChangedDeployments { get; } = [];

    internal HashSet<JobId> JobsOfEvaluations { get; } = [];

    internal HashSet<JobId> JobsOfDeployments { get; } = [];

    /// <summary>About how many allocations an event changes: there are a thousand in a plan, and growing with each costs more than to count them first.</summary>
    private static int AllocationsIn(LogEntry entry) => entry.Event switch
    {
        PlanCommitted plan => plan.Placements.Count + plan.Stops.Count + plan.InPlaceUpdates.Count,
        AllocationsReported reported => reported.Reports.Count,
        _ => 0,
    };

    /// <summary>These changes, then others that follow on them.</summary>
    public StateChanges Then(StateChanges next)
    {
        var all = new StateChanges(From, next.To, [.. Entries, .. next.Entries]);
        foreach (var changes in (StateChanges[])[this, next])
        {
            all.HasChangedCsiVolumes |= changes.HasChangedCsiVolumes;
            all.ChangedServices.AddRange(changes.ChangedServices);
            all.ChangedJobs.UnionWith(changes.ChangedJobs);
            all.ChangedNodes.UnionWith(changes.ChangedNodes);
            all.LeftEvaluations.UnionWith(changes.LeftEvaluations);
            all.ChangedEvaluations.UnionWith(changes.ChangedEvaluations);
            all.ChangedDeployments.UnionWith(changes.ChangedDeployments);
            all.JobsOfEvaluations.UnionWith(changes.JobsOfEvaluations);
            all.JobsOfDeployments.UnionWith(changes.JobsOfDeployments);
            foreach (var (id, change) in changes.ChangedAllocations)
            {
                var earlier = all.ChangedAllocations.GetValueOrDefault(id);
                all.ChangedAllocations[id] = new AllocationChange(change.Allocation, earlier.DesiredChanged || change.DesiredChanged, earlier.Ended || change.Ended);
            }
        }

        return all;
    }

    /// <summary>Every target of a blocking query that changed. Some come more than once.</summary>
    public IEnumerable<WatchTarget> Targets => Tables().Concat(Items()).Concat(OfAllocations());

    private IEnumerable<WatchTarget> Tables()
    {
        if (ChangedJobs.Count > 0) yield return WatchTarget.Jobs;
        if (ChangedNodes.Count > 0 || HasChangedCsiVolumes) yield return WatchTarget.Nodes;
        if (ChangedAllocations.Count > 0) yield return WatchTarget.Allocations;
        if (ChangedEvaluations.Count > 0) yield return WatchTarget.Evaluations;
        if (ChangedDeployments.Count > 0) yield return WatchTarget.Deployments;
        if (ChangedServices.Count > 0) yield return WatchTarget.Services;
    }

    private IEnumerable<WatchTarget> Items() =>
    [
        .. ChangedJobs.Select(WatchTarget.Of),
        .. ChangedNodes.Select(WatchTarget.Of),
        .. ChangedEvaluations.Select(WatchTarget.Of),
        .. ChangedDeployments.Select(WatchTarget.Of),
        .. JobsOfEvaluations.Select(WatchTarget.EvaluationsOf),
        .. JobsOfDeployments.Select(WatchTarget.DeploymentsOf),
        .. LeftEvaluations.Select(WatchTarget.AllocationsOf),
    ];

    // A plan places a thousand allocations of one job and evaluation.
    private IEnumerable<WatchTarget> OfAllocations()
    {
        var (job, evaluation) = (default(JobId), default(EvaluationId));
        foreach (var allocation in ChangedAllocations.Values)
        {
            yield return WatchTarget.Of(allocation.Id);
            yield return WatchTarget.AllocationsOf(allocation.NodeId);
            if (allocation.JobId != job) yield return WatchTarget.AllocationsOf(job = allocation.JobId);
            if (allocation.EvaluationId != evaluation) yield return WatchTarget.AllocationsOf(evaluation = allocation.EvaluationId);
        }
    }
}

/// <summary>An allocation that changed.</summary>
/// <param name="Allocation">As it is after the changes; as it was last, when it is gone.</param>
/// <param name="DesiredChanged">What is desired of it changed, or it is new or gone: its client must hear of it.</param>
/// <param name="Ended">It has ended on its client now (see <see cref="Allocation.ClientTerminal"/>), or is gone: its node has room.</param>
public readonly record struct AllocationChange(Allocation Allocation, bool DesiredChanged, bool Ended)
{
    public AllocationId Id => Allocation.Id;

    public JobId JobId => Allocation.JobId;

    public NodeId NodeId => Allocation.NodeId;

    /// <summary>The evaluation that placed it or last changed it in place.</summary>
    public EvaluationId EvaluationId => Allocation.EvaluationId;
}
