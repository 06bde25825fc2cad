using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Queries;
using Actors.Scheduling.Reconciliation;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Scheduling.Workflows;

/// <summary>The progress of a batch job whose groups wait for each other. It follows from the allocations, so nothing else is stored.</summary>
public sealed class Workflow
{
    private readonly Job _job;
    private readonly ulong _firstVersion;
    private readonly ILookup<string, Allocation> _allocations;
    private readonly Dictionary<string, JobStep> _steps = new(StringComparer.Ordinal);
    private readonly List<JobStep> _inOrder = [];

    /// <param name="allocations">Those of the job, without what an earlier job of its name has left.</param>
    internal Workflow(Job job, IEnumerable<Allocation> allocations, Func<ulong, Job?> findVersion)
    {
        _job = job;
        _firstVersion = AllocationSets.FirstVersionWithSameWork(findVersion, job);
        _allocations = allocations.Where(Counts).ToLookup(allocation => allocation.TaskGroup, StringComparer.Ordinal);
        foreach (var (group, after) in SortGroups(job))
        {
            var step = Describe(group, after);
            _steps.Add(group.Name, step);
            _inOrder.Add(step);
        }
    }

    /// <summary>The steps of a job, each after those that it waits for. Empty if the job is no workflow, or only launches others.</summary>
    public static IReadOnlyList<JobStep> StepsOf(RegionState state, JobId id)
    {
        if (state.FindJob(id) is not { } stored) return [];
        if (!StepOrder.IsWorkflow(stored.Job) || !JobDecisions.IsEvaluated(stored.Job)) return [];

        // A stop creates a version in which nothing has run.
        var job = stored.Versions.FirstOrDefault(version => version.Stop != true) ?? stored.Job;
        var allocations = state.AllocationsOfJob(id).Where(allocation => allocation.CreateIndex >= job.CreateIndex);
        var steps = new Workflow(job, allocations, version => state.FindJobVersion(id, version))._inOrder;
        return stored.Job.Stop == true ? steps.ConvertAll(AsStopped) : steps;
    }

    /// <summary>Whether a group must place nothing yet, or nothing at all.</summary>
    internal bool IsHeld(TaskGroup group) => _steps.GetValueOrDefault(group.Name)?.State is null or StepState.Waiting or StepState.Skipped;

    private static JobStep AsStopped(JobStep step) =>
        step.State is StepState.Waiting or StepState.Pending or StepState.Running ? step with { State = StepState.Stopped } : step;

    // Kahn's algorithm, because a job may have thousands of groups. Validation refuses cycles.
    private static IEnumerable<(TaskGroup Group, List<string> After)> SortGroups(Job job)
    {
        var names = job.TaskGroups.Select(group => group.Name).ToHashSet(StringComparer.Ordinal);
        var after = job.TaskGroups.ToDictionary(group => group.Name, group => StepOrder.NamesOf(job, group).Where(names.Contains).ToList());
        var edges = from step in job.TaskGroups
                    from earlier in after[step.Name]
                    select (Earlier: earlier, Later: step);
        var followers = edges.ToLookup(edge => edge.Earlier, edge => edge.Later);
        var open = after.ToDictionary(step => step.Key, step => step.Value.Count);
        var ready = new Queue<TaskGroup>(job.TaskGroups.Where(group => open[group.Name] == 0));
        while (ready.TryDequeue(out var group))
        {
            yield return (group, after[group.Name]);
            foreach (var follower in followers[group.Name])
            {
                open[follower.Name]--;
                if (open[follower.Name] == 0) ready.Enqueue(follower);
            }
        }
    }

    private static bool HasSucceeded(Allocation allocation) => AllocationSets.Succeeded(allocation) && !StepOrder.RanOutOfTime(allocation);

    private static string DescribeFailure(Allocation allocation)
    {
        var cause = StepOrder.RanOutOfTime(allocation) ? "was killed at its max_run_duration" : "has failed, and has no retry left";
        return $"Allocation {allocation.Id.Short} ({allocation.TaskGroup}[{allocation.NameIndex}]) {cause}.";
    }

    // A new version runs all steps again, unless it changes only counts.
    private bool Counts(Allocation allocation) => allocation.JobVersion >= _firstVersion && !(allocation.Terminal && allocation.NextAllocation is not null);

    private JobStep Describe(TaskGroup group, List<string> after)
    {
        var allocations = _allocations[group.Name].ToList();
        var step = new JobStep { Name = group.Name, After = after, Wanted = group.Count ?? 1, Complete = allocations.Count(HasSucceeded) };
        step = step with { State = FindState(step, group, allocations) };
        if (allocations.Count == 0) return step;

        var failed = step.State == StepState.Failed ? allocations.First(allocation => HasFailedForGood(allocation, group)) : null;
        var hasEnded = allocations.TrueForAll(allocation => allocation.ClientTerminal);
        return step with
        {
            Failure = failed is null ? null : DescribeFailure(failed),
            StartedAt = allocations.Min(allocation => allocation.CreateTime),
            FinishedAt = hasEnded ? allocations.Max(RescheduleRules.FailedAt) : null,
        };
    }

    private StepState FindState(JobStep step, TaskGroup group, List<Allocation> allocations)
    {
        // A step that has started goes on, even if a higher count reopens an earlier one.
        if (allocations.Count == 0)
        {
            var earlier = step.After.Select(name => _steps[name].State).ToList();
            if (earlier.Exists(state => state is StepState.Failed or StepState.Skipped)) return StepState.Skipped;
            if (earlier.Exists(state => state != StepState.Complete)) return StepState.Waiting;
        }

        if (step.Complete >= step.Wanted) return StepState.Complete;
        if (allocations.Exists(allocation => HasFailedForGood(allocation, group))) return StepState.Failed;
        return allocations.Exists(allocation => !allocation.Terminal) ? StepState.Running : StepState.Pending;
    }

    private bool HasFailedForGood(Allocation allocation, TaskGroup group)
    {
        if (allocation.ServerTerminal || allocation.ForceReschedule) return false;
        if (StepOrder.RanOutOfTime(allocation)) return true;
        var isFailed = allocation is { ClientStatus: AllocationClientStatus.Failed, Migrate: false };
        return isFailed && RescheduleRules.NextTime(allocation, RescheduleRules.PolicyOf(_job, group)) is null;
    }
}
