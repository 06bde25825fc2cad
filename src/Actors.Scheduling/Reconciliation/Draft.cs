using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Deployments;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Scheduling;

namespace Actors.Scheduling.Reconciliation;

/// <summary>A reconciliation's outcome as it grows.</summary>
internal sealed class Draft(ReconcileInput input)
{
    private ILookup<string, Allocation>? _ending;

    public List<GroupPlacement> Groups { get; } = [];

    public List<AllocationStop> Stops { get; } = [];

    public HashSet<AllocationId> Conditional { get; } = [];

    public List<AllocationId> InPlace { get; } = [];

    public List<DeploymentStatusUpdate> DeploymentUpdates { get; } = [];

    public List<Evaluation> FollowUps { get; } = [];

    public SortedDictionary<string, DesiredUpdates> Desired { get; } = new(StringComparer.Ordinal);

    public Dictionary<AllocationId, string> DestructiveReasons { get; } = [];

    /// <summary>The part of <see cref="ReconcileInput.Ending"/> that belongs to a group.</summary>
    public IEnumerable<Allocation> EndingOf(string group) => (_ending ??= input.Ending.ToLookup(a => a.TaskGroup, StringComparer.Ordinal))[group];

    /// <summary>Stops an allocation as soon as its replacement has a node.</summary>
    public void StopIfReplaced(Allocation allocation, string reason)
    {
        Stops.Add(new AllocationStop(allocation.Id, reason));
        Conditional.Add(allocation.Id);
    }

    /// <summary>An evaluation of the same job for later.</summary>
    public EvaluationId FollowUp(string trigger, DateTimeOffset at)
    {
        var id = EvaluationId.From(input.NewId());
        FollowUps.Add(new Evaluation
        {
            Id = id,
            JobId = input.Evaluation.JobId,
            Type = input.Evaluation.Type,
            Priority = input.Job?.Priority ?? input.Evaluation.Priority,
            TriggeredBy = trigger,
            JobModifyIndex = input.Job?.JobModifyIndex ?? input.Evaluation.JobModifyIndex,
            WaitUntil = at,
            PreviousEvaluation = input.Evaluation.Id,
            CreateTime = input.Now,
            ModifyTime = input.Now,
        });
        return id;
    }

    /// <summary>Has allocations placed again when their delays are over: those that end together are placed together.</summary>
    public void RescheduleLater(List<(Allocation Allocation, DateTimeOffset At)> later)
    {
        EvaluationId? current = null;
        DateTimeOffset until = default;
        foreach (var (allocation, at) in later.OrderBy(l => l.At).ThenBy(l => l.Allocation.Id))
        {
            if (current is null || at > until)
            {
                current = FollowUp(EvaluationTriggers.RetryFailedAlloc, at);
                until = at + TimeSpan.FromSeconds(5);
            }
            else
            {
                Postpone(current.Value, at);
            }

            var reason = allocation.ClientStatus == AllocationClientStatus.Failed ? StopReasons.RescheduledLater : StopReasons.EndedLater;
            Stops.Add(new AllocationStop(allocation.Id, reason, null, AllocationDesiredStatus.Run, current));
        }
    }

    /// <summary>It waits for one more thing, due later.</summary>
    public void Postpone(EvaluationId id, DateTimeOffset at)
    {
        var i = FollowUps.FindIndex(f => f.Id == id);
        FollowUps[i] = FollowUps[i] with { WaitUntil = at };
    }
}
