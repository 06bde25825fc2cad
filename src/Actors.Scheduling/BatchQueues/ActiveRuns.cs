using Actors.Contracts;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Scheduling.Nodes;
using Actors.State;

namespace Actors.Scheduling.BatchQueues;

/// <summary>Counts the runs of periodic and parameterized jobs for <c>max_active_runs</c>.</summary>
internal sealed class ActiveRuns(NodeTable table)
{
    private readonly Dictionary<JobId, Runs> _byParent = [];
    private readonly Dictionary<JobId, (JobId Parent, QueueTicket Ticket)> _counted = [];

    /// <summary>The limit of a run's parent, which applies to runs that wait already. Null if there is none.</summary>
    public static int? LimitOf(RegionState state, Job run)
    {
        if (!IsRun(run)) return null;
        var parent = state.FindJob(ParentOf(run))?.Job ?? run;
        return JobMeta.MaxActiveRuns.Read(parent.Meta);
    }

    public static JobId ParentOf(Job run) => new(run.Namespace, run.ParentId);

    /// <summary>Counts a job anew after it, its allocations, its evaluations or its reservations have changed.</summary>
    public void Recount(RegionState state, JobId id)
    {
        Forget(id);
        if (state.FindJobRecord(id)?.Job is not { } run || !IsRun(run)) return;
        var isActive = table.HoldsRoom(id) || IsBetweenAllocations(state, id, run);
        if (!isActive && !state.EvaluationsOfJob(id).Any(IsFirstAttempt)) return;

        var parent = ParentOf(run);
        var ticket = QueueTicket.Of(run);
        if (!_byParent.TryGetValue(parent, out var runs)) _byParent[parent] = runs = new Runs();
        if (isActive) runs.Active.Add(id);
        else runs.Arriving.Add(ticket);
        _counted[id] = (parent, ticket);
    }

    /// <summary>The limit that keeps a run from starting, or null if it may start.</summary>
    public int? FindReachedLimit(RegionState state, Job run)
    {
        if (LimitOf(state, run) is not { } limit || !_byParent.TryGetValue(ParentOf(run), out var runs)) return null;
        var ticket = QueueTicket.Of(run);
        if (runs.Active.Contains(ticket.Job)) return null;
        var earlier = runs.Arriving.Take(limit).Count(other => other.IsBefore(ticket));
        return runs.Active.Count + earlier >= limit ? limit : null;
    }

    private static bool IsRun(Job job) => job is { Type: JobTypes.Batch, ParentId.Length: > 0 };

    private static bool IsFirstAttempt(Evaluation evaluation) =>
        evaluation is { Status: EvaluationStatus.Pending, WaitUntil: null } && !WaitingJob.Waits(evaluation);

    // A run keeps its place between two steps and until a retry. One that a person reruns waits for a place again.
    private static bool IsBetweenAllocations(RegionState state, JobId id, Job run)
    {
        if (run.Status == JobStatuses.Dead) return false;
        var allocations = state.AllocationsOfJob(id);
        var isRerun = allocations.Any(allocation => allocation is { ForceReschedule: true, NextAllocation: null });
        return !isRerun && allocations.Any(allocation => allocation.JobVersion == run.Version);
    }

    private void Forget(JobId id)
    {
        if (!_counted.Remove(id, out var counted)) return;
        var runs = _byParent[counted.Parent];
        runs.Active.Remove(id);
        runs.Arriving.Remove(counted.Ticket);
        if (runs.Active.Count + runs.Arriving.Count == 0) _byParent.Remove(counted.Parent);
    }

    private sealed class Runs
    {
        public HashSet<JobId> Active { get; } = [];

        /// <summary>Runs that have not asked for room yet. Evaluations work in parallel, so a later run may ask first.</summary>
        public SortedSet<QueueTicket> Arriving { get; } = new(QueueTicket.Order);
    }
}
