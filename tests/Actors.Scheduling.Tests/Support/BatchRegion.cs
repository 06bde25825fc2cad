using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;

namespace Actors.Scheduling.Tests.Support;

/// <summary>Builds batch jobs, and lets them start and end as a region with real clients would.</summary>
internal static class BatchRegion
{
    public static Job Batch(string id, int memory, int priority = 50, TimeSpan? maxRun = null, int count = 1, string jobNamespace = "default") =>
        Any.Job(id, type: JobTypes.Batch) with
        {
            Namespace = jobNamespace,
            Priority = priority,
            TaskGroups = [Any.Group("app", count, cpu: 10, memory) with { MaxRunDuration = maxRun }],
        };

    public static Job Parameterized(this Job job, int? limit = null) => job with
    {
        ParameterizedJob = new ParameterizedJobConfig(),
        Meta = limit is null ? job.Meta : job.Meta.SetItem("max_active_runs", $"{limit}"),
    };

    /// <summary>Registers jobs one after the other, and starts what finds room.</summary>
    public static void Submit(this Region region, params IEnumerable<Job> jobs)
    {
        foreach (var job in jobs)
        {
            region.Send(new RegisterJob(region.Context, Any.IdOf(job), job));
            region.Settle();
        }
    }

    /// <summary>Dispatches a run without evaluating it.</summary>
    public static Job Dispatch(this Region region, Job parent, int? priority = null)
    {
        region.Send(new DispatchJob(region.Context, Any.IdOf(parent), "", new Dictionary<string, string>(), Priority: priority));
        return region.State.ChildrenOf(Any.IdOf(parent)).MaxBy(child => child.Job.CreateIndex)!.Job;
    }

    public static IReadOnlyList<Allocation> RunningBatch(this Region region) =>
    [
        .. region.State.Allocations.Where(allocation => !allocation.Terminal && region.State.FindJob(allocation.JobId)?.Job.Type == JobTypes.Batch)
            .OrderBy(allocation => allocation.CreateIndex).ThenBy(allocation => allocation.NameIndex),
    ];

    /// <summary>The IDs of the batch jobs that run, in the order of their starts.</summary>
    public static string[] Running(this Region region) => [.. region.RunningBatch().Select(allocation => allocation.JobId.Id)];

    /// <summary>Ends allocations. The node's own decision says whether that makes an evaluation.</summary>
    public static void End(this Region region, AllocationClientStatus status, IEnumerable<Allocation> allocations, string description = "")
    {
        foreach (var allocation in allocations.ToList())
        {
            var task = new TaskState { State = TaskRunState.Dead, Failed = status == AllocationClientStatus.Failed, StartedAt = region.Now, FinishedAt = region.Now };
            var report = new AllocationReport(allocation.Id, status, description, new Dictionary<string, TaskState> { ["main"] = task }, null, region.Now);
            region.SendToNode(new ReportAllocations(region.Context, allocation.NodeId, [report]));
        }
    }

    public static void Complete(this Region region, params IEnumerable<string> jobs)
    {
        foreach (var job in jobs)
        {
            region.End(AllocationClientStatus.Complete, region.RunningBatch().Where(allocation => allocation.JobId.Id == job));
            region.Settle();
        }
    }

    /// <summary>Completes the oldest allocation until none runs, and returns their jobs in that order.</summary>
    public static List<JobId> CompleteAll(this Region region)
    {
        var order = new List<JobId>();
        while (region.RunningBatch() is [var oldest, ..])
        {
            order.Add(oldest.JobId);
            region.End(AllocationClientStatus.Complete, [oldest]);
            region.Settle();
        }

        return order;
    }
}
