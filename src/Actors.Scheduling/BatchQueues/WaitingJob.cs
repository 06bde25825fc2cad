using System.Text;
using Actors.Contracts;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Scheduling.Feasibility;
using Actors.Scheduling.Reconciliation;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Operators;

namespace Actors.Scheduling.BatchQueues;

/// <summary>A group of a waiting job that lacks a node.</summary>
/// <param name="NameIndex">The first missing instance.</param>
/// <param name="Nodes">The only nodes that its instances may use, or null for any.</param>
internal sealed record MissingGroup(GroupRequirements Wanted, int NameIndex, IReadOnlySet<NodeId>? Nodes);

/// <summary>A job with an evaluation that waits for room.</summary>
internal sealed class WaitingJob(RegionState state, Job job, Evaluation evaluation)
{
    private ReconcileResult? _reconciled;

    public Job Job => job;

    public Evaluation Evaluation => evaluation;

    public QueueTicket Ticket { get; } = QueueTicket.Of(job);

    /// <summary>Jobs with the same lane need the same room: if the first cannot start, none of them can.</summary>
    public string Lane { get; } = LaneOf(state, job, evaluation);

    /// <summary>The groups that <see cref="Reconcile"/> has found.</summary>
    public IReadOnlyList<MissingGroup> Groups { get; private set; } = [];

    /// <summary>When its evaluation was last woken without getting room, or null.</summary>
    public DateTimeOffset? WokenAt { get; set; }

    /// <summary>A woken evaluation keeps its place until its plan is in the log.</summary>
    public static bool Waits(Evaluation evaluation) =>
        evaluation is { Status: EvaluationStatus.Blocked } or { Status: EvaluationStatus.Pending, TriggeredBy: EvaluationTriggers.QueuedAllocs };

    /// <summary>The room that a step frees must not go to a later job before the next step has asked for it.</summary>
    public static bool HoldsPlace(Evaluation evaluation) =>
        Waits(evaluation) || evaluation is { Status: EvaluationStatus.Pending, TriggeredBy: EvaluationTriggers.StepCompleted };

    /// <summary>Finds what the job lacks, once. Most jobs of a long queue are never asked until they reach its front.</summary>
    public ReconcileResult Reconcile(RegionState current, DateTimeOffset now, Func<Guid> newId)
    {
        // The checks of CSI volumes read the state.
        if (_reconciled is not null && Groups.All(group => group.Wanted.Csi is null)) return _reconciled;
        _reconciled ??= Reconciler.Reconcile(current, evaluation, now, newId);
        var groups = new List<MissingGroup>();
        foreach (var (name, slots, version) in _reconciled.Groups)
        {
            var placed = version is { } earlier ? current.FindJobVersion(evaluation.JobId, earlier) : _reconciled.Job;
            if (placed?.GroupNamed(name) is not { } group) continue;
            var isBound = slots.All(slot => slot.RequiredNode is not null);
            var nodes = isBound ? slots.Select(slot => slot.RequiredNode!.Value).ToHashSet() : null;
            var wanted = new GroupRequirements(placed, group, current.IsConfined(placed.Namespace)) { Csi = CsiAsk.Of(current, placed, group) };
            groups.Add(new MissingGroup(wanted, slots[0].NameIndex, nodes));
        }

        Groups = groups;
        return _reconciled;
    }

    private static string LaneOf(RegionState state, Job job, Evaluation evaluation)
    {
        // Earlier allocations and volumes can tie a job to its own nodes.
        var hasOwnVolumes = job.ParentId.Length == 0 && job.TaskGroups.Any(group => group.Volumes.Count > 0);
        var isUnique = job.Type != JobTypes.Batch || hasOwnVolumes || state.AllocationsOfJob(evaluation.JobId).Count > 0;
        if (isUnique) return $"job {evaluation.JobId}";

        var lane = new StringBuilder();
        Add(job.Namespace, job.Priority, job.ParentId, job.NodePool, job.AllAtOnce);
        Add([.. job.Datacenters]);
        foreach (var group in job.TaskGroups.Where(group => evaluation.QueuedAllocations.GetValueOrDefault(group.Name) > 0))
        {
            var wanted = new GroupRequirements(job, group);
            var together = job.AllAtOnce == true ? wanted.Count : 1;
            Add(together, wanted.CpuMhz, wanted.Cores, wanted.MemoryMb, wanted.DiskMb, wanted.DistinctHosts, group.MaxRunDuration);
            Add([.. wanted.Checks.Select(check => check.Needed), .. wanted.DistinctProperties.Select(property => property.Text)]);
            Add([.. wanted.Ports, .. group.Volumes.Values]);
            foreach (var task in group.Tasks.Where(task => task.Resources?.Devices.Count > 0))
                Add(GpuMeta.Memory.Read(task.Meta), GpuMeta.TakesAll.Read(task.Meta));
        }

        return lane.ToString();

        void Add(params object?[] parts) => lane.AppendJoin('\0', parts).Append('\n');
    }
}
