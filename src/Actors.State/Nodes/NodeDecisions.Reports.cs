using Actors.Contracts.Allocations;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.State.Jobs;

namespace Actors.State.Nodes;

/// <content>What a client reports of its allocations.</content>
public static partial class NodeDecisions
{
    private static Decision Report(NodeState state, RegionState region, ReportAllocations command, DecisionContext context)
    {
        var news = new List<AllocationReport>(command.Reports.Count);
        var evaluations = new Dictionary<JobId, Evaluation>();
        foreach (var report in command.Reports)
        {
            // What was collected, or was never this node's, is of no interest; what is known is no news.
            if (region.FindAllocation(report.AllocationId) is not { } known || known.NodeId != state.Node.Id || NodeComparison.SaysWhatIsKnown(report, known)) continue;

            news.Add(report);
            if (!evaluations.ContainsKey(known.JobId) && TriggerOf(region, known, report) is { } trigger)
                evaluations.Add(known.JobId, EvaluationOf(region, known, trigger, context));
        }

        return news.Count == 0
            ? Unchanged(command)
            : Made(command, new AllocationsReported(state.Node.Id, news, [.. evaluations.Values], context.Now));
    }

    private static bool CompletesHandover(RegionState region, Allocation known, AllocationReport report)
    {
        var hasVerdict = (report.Health ?? known.Health) is not null;
        if (!hasVerdict || known.PreviousAllocation is null || known.ServerTerminal) return false;
        if (known.Health is not null && known.Serves()) return false;

        var job = region.FindJob(known.JobId)?.Job;
        return job?.GroupNamed(known.TaskGroup) is { } group && Overlap.IsAllowed(job, group) && Handovers.IsAwaited(region, known);
    }

    /// <summary>What a report makes its job's evaluation for, or null: nothing has to be looked at.</summary>
    private static string? TriggerOf(RegionState region, Allocation known, AllocationReport report)
    {
        if (known.ClientStatus == AllocationClientStatus.Unknown && report.ClientStatus != AllocationClientStatus.Unknown) return EvaluationTriggers.Reconnect;
        if (report.ClientStatus == AllocationClientStatus.Running && CompletesHandover(region, known, report)) return EvaluationTriggers.AllocStop;
        if (known.ServerTerminal || known.ClientStatus == report.ClientStatus || region.FindJob(known.JobId)?.Job is not { Stop: not true } job) return null;

        return report.ClientStatus switch
        {
            AllocationClientStatus.Failed => EvaluationTriggers.RetryFailedAlloc,

            // A service that ended well is one too few all the same.
            AllocationClientStatus.Complete when job.Type is JobTypes.Service or JobTypes.System => EvaluationTriggers.RetryFailedAlloc,
            AllocationClientStatus.Complete when StepOrder.IsWorkflow(job) => EvaluationTriggers.StepCompleted,
            _ => null,
        };
    }
}
