using Actors.Contracts.Allocations;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.State.Volumes;

namespace Actors.State.Jobs;

/// <summary>What a job answers to its commands.</summary>
public static partial class JobDecisions
{
    /// <summary>Decides.</summary>
    /// <param name="state">The job as it is, a purged one that waits for its end included (<see cref="RegionState.FindJobRecord"/>); null when there is none.</param>
    /// <param name="region">The region's state, no older than the job's last event.</param>
    /// <param name="context">Time and ids.</param>
    public static Decision Decide(JobState? state, RegionState region, IJobCommand command, DecisionContext context)
    {
        if (state?.FindRequest(command.Context.RequestId) is { } handled && !IsForgotten(handled, region, command)) return Again(handled, command);
        if (Malformed(command) is { } problem) return Decision.Refuse(RefusalKind.Invalid, problem);
        if (FindConflict(state, command) is { } conflict) return Decision.Refuse(RefusalKind.Conflict, conflict);
        var decision = DecideByKind(state, region, command, context);

        // A failed deployment must end in any case. It returns only to a version that has passed the same check.
        var next = command is ChangeDeployment or OperateDeployment ? null : decision.Events.OfType<JobRegistered>().FirstOrDefault()?.Job;
        var current = state is { Purged: false } ? state.Job : null;
        if (next is not null && WhyUnsafe(region, current, next) is { } danger) return Decision.Refuse(RefusalKind.Invalid, danger);
        return KeepStopped(state, command, decision, context);
    }

    /// <summary>Why a version would damage or drop data, whoever asks for it. Null if it may follow the current one.</summary>
    internal static string? WhyUnsafe(RegionState region, Job? current, Job next)
    {
        var replacesTasks = current is not null && next.Stop != true && !IsSameRelease(current, next);
        return (replacesTasks ? ContainerDatabases.WhyUnfit(region, current!, next) : null) ?? SharedWriters.WhyUnfit(region, current, next);
    }

    private static Decision DecideByKind(JobState? state, RegionState region, IJobCommand command, DecisionContext context)
    {
        if (command is RegisterJob register) return Register(state, region, register, context);
        if (state is null || (state.Purged && command is not ChangeDeployment))
            return Decision.Refuse(RefusalKind.NotFound, $"job \"{command.JobId.Id}\" in namespace \"{command.JobId.Namespace}\" not found");

        return command switch
        {
            DeregisterJob deregister => Deregister(state, deregister, context),
            CollectJob collect => Collect(state, region, collect, context),
            EvaluateJob evaluate => Evaluate(state, evaluate, context),
            RevertJob revert => Revert(state, region, revert, context),
            SetJobStability stability => SetStability(state, stability, context),
            ScaleJob scale => Scale(state, region, scale, context),
            LaunchJob launch => Launch(state, region, launch, context),
            DispatchJob dispatch => Dispatch(state, region, dispatch, context),
            TagJobVersion tag => Tag(state, tag, context),
            UntagJobVersion untag => Untag(state, untag, context),
            ChangeDeployment change => Change(state, region, change, context),
            OperateDeployment operate => Operate(state, region, operate, context),
            DeploySecrets secrets => Deploy(state, region, secrets, context),
            RecordAppChange record => Record(state, record, context),
            _ => throw new ArgumentException($"{command.GetType().Name} is no command that a job knows", nameof(command)),
        };
    }

    /// <summary>Whether two versions differ only in what the region changes by itself, such as counts and the values of secrets, or a stop does.</summary>
    public static bool IsSameRelease(Job one, Job other)
    {
        return DiffersInCountsOnly(AsSubmitted(one), AsSubmitted(other));

        static Job AsSubmitted(Job job) => SizedResource.AsWritten(job) with { Stop = false, SecretRevisions = null };
    }

    /// <summary>What no job could carry out, or null.</summary>
    private static string? Malformed(IJobCommand command) => command switch
    {
        RegisterJob { EvaluationPriority: { } priority } => NotAPriority(priority),
        DeregisterJob { EvaluationPriority: { } priority } => NotAPriority(priority),
        DispatchJob dispatch when dispatch.IdPrefix.Any(c => char.IsWhiteSpace(c) || c == '\0') => $"IdPrefixTemplate must have no blanks, found \"{dispatch.IdPrefix}\"",
        DispatchJob { Priority: { } priority } => NotAPriority(priority),
        ScaleJob { Count: < 0 and var count } => NotACount(count),
        ScaleJob { Count: not null, Error: true } => "scaling action should not contain count if error is true",
        _ => null,
    };

    private static string? NotAPriority(int priority) => priority is >= 1 and <= 100 ? null : $"eval_priority must be between 1 and 100 inclusively, found {priority}";

    /// <summary>Refuses a count that no group can have.</summary>
    public static string NotACount(long count) => $"scaling action count can't be {count}: it must be from 0 to {int.MaxValue}";

    // A caller's idempotency token is the ID of its request. When the job that came of it was purged, it may be dispatched anew.
    private static bool IsForgotten(HandledRequest handled, RegionState region, IJobCommand command) =>
        command is DispatchJob && handled.Child is { } child && region.FindJob(command.JobId with { Id = child }) is null;

    private static Decision Again(HandledRequest handled, IJobCommand command)
    {
        EvaluationId? evaluation = handled.Evaluations.Count > 0 ? handled.Evaluations[0] : null;
        return Decision.Nothing(_ => command switch
        {
            SetJobStability or CollectJob or TagJobVersion or UntagJobVersion or RecordAppChange => new CommandAccepted(handled.Index),
            LaunchJob or DispatchJob => new ChildLaunched(handled.Index, handled.Child is { } child ? command.JobId with { Id = child } : null, evaluation),
            _ => new JobChanged(handled.Index, handled.JobModifyIndex, evaluation, []),
        });
    }

    private static Decision Deregister(JobState state, DeregisterJob command, DecisionContext context)
    {
        var job = state.Job;
        var evaluation = IsEvaluated(job)
            ? NewEvaluation(job, EvaluationTriggers.JobDeregister, context, command.EvaluationPriority)
            : null;

        // Stopping what is stopped is no new version; its evaluation may still find something to stop.
        if (job.Stop == true && command is { Purge: false, NoShutdownDelay: false })
        {
            return evaluation is null
                ? Decision.Nothing(index => new JobChanged(index, job.JobModifyIndex, null, []))
                : Decision.Of(
                    new JobEvaluated(state.Id, ForceReschedule: false, evaluation, command.Context.RequestId, context.Now),
                    index => new JobChanged(index, job.JobModifyIndex, evaluation.Id, []));
        }

        return Decision.Of(
            new JobDeregistered(state.Id, command.Purge, evaluation, command.Context.RequestId, context.Now, command.NoShutdownDelay),
            index => new JobChanged(index, job.Stop == true && !command.Purge ? job.JobModifyIndex : index, evaluation?.Id, []));
    }

    private static Decision Collect(JobState state, RegionState region, CollectJob command, DecisionContext context)
    {
        if (state.Job.ModifyIndex != command.ModifyIndex || region.AllocationsOfJob(state.Id).Any(a => !a.ClientTerminal) || region.EvaluationsOfJob(state.Id).Any(e => !e.Terminal))
            return Decision.Refuse(RefusalKind.Conflict, $"job {state.Id} came back to use: it was to be collected as of index {command.ModifyIndex}, and changed at {state.Job.ModifyIndex}");

        return Decision.Of(
            new JobDeregistered(state.Id, Purge: true, Evaluation: null, command.Context.RequestId, context.Now),
            index => new CommandAccepted(index));
    }

    private static Decision Evaluate(JobState state, EvaluateJob command, DecisionContext context)
    {
        var job = state.Job;
        if (!IsEvaluated(job)) return Decision.Refuse(RefusalKind.Invalid, $"job {state.Id} is {(job.IsParameterized() ? "parameterized" : "periodic")}: only what it launches can be evaluated");

        var evaluation = NewEvaluation(job, EvaluationTriggers.JobRegister, context);
        return Decision.Of(
            new JobEvaluated(state.Id, command.ForceReschedule && job.Stop != true, evaluation, command.Context.RequestId, context.Now),
            index => new JobChanged(index, job.JobModifyIndex, evaluation.Id, []));
    }

    private static Decision Revert(JobState state, RegionState region, RevertJob command, DecisionContext context)
    {
        var current = state.Job;
        if (command.EnforcePriorVersion is { } expected && expected != current.Version)
            return Decision.Refuse(RefusalKind.Conflict, $"job {state.Id} has version {current.Version}; enforcing version {expected}");
        if (command.Version == current.Version)
            return Decision.Refuse(RefusalKind.Invalid, $"job {state.Id} has version {current.Version}: can't revert to the version that it has");
        if (state.FindVersion(command.Version) is not { } earlier)
            return Decision.Refuse(RefusalKind.NotFound, $"job {state.Id} has no version {command.Version}: it has {string.Join(", ", state.Versions.Select(v => v.Version))}");
        if (UpgradeRules.WhyUnfit(region, earlier) is { } unfit) return Decision.Refuse(RefusalKind.Conflict, unfit);
        if (Operators.Confinements.WhyUnfit(region, earlier) is { } loose) return Decision.Refuse(RefusalKind.Invalid, loose);
        if (DataGuard.WhyNoReturn(region, current, earlier) is { } loss) return Decision.Refuse(RefusalKind.Invalid, loss);

        var returned = ScaledCounts.Keep(state, context.WithPresentSecrets(earlier));
        var version = AsVersionOf(SingleWriters.Limit(region, returned) with { Stop = false }, state, region, context);
        var submission = state.FindSubmission(command.Version) is { } original ? original with { PromotedFrom = null } : null;
        if (submission is not null && command.SubmittedBy is { } author) submission = submission with { SubmittedBy = author };
        var decision = NewVersion(state, region, version, EvaluationTriggers.JobRegister, command.Context.RequestId, context, submission: submission);
        return decision with { Reply = index => WithWarning(decision.Reply(index), DataGuard.DescribeLeftData(current, earlier)) };
    }

    private static Decision SetStability(JobState state, SetJobStability command, DecisionContext context)
    {
        if (state.FindVersion(command.Version) is not { } version)
            return Decision.Refuse(RefusalKind.NotFound, $"job {state.Id} has no version {command.Version}: it has {string.Join(", ", state.Versions.Select(v => v.Version))}");
        if ((version.Stable == true) == command.Stable) return Decision.Nothing(index => new CommandAccepted(index));

        return Decision.Of(
            new JobStabilityChanged(state.Id, command.Version, command.Stable, command.Context.RequestId, context.Now),
            index => new CommandAccepted(index));
    }

    /// <summary>An allocation that failed, and whose place nothing has taken.</summary>
    internal static bool IsReschedulable(Allocation allocation) =>
        allocation is { ClientStatus: AllocationClientStatus.Failed, ServerTerminal: false, NextAllocation: null };

    /// <summary>In a workflow, an allocation that was killed at its time limit has failed too.</summary>
    internal static bool CanRerun(Job job, Allocation allocation)
    {
        if (!StepOrder.RanOutOfTime(allocation)) return IsReschedulable(allocation);
        return allocation is { ServerTerminal: false, NextAllocation: null } && StepOrder.IsWorkflow(job);
    }

    /// <summary>The evaluation that looks at a job.</summary>
    internal static Evaluation NewEvaluation(Job job, string trigger, DecisionContext context, int? priority = null) => new()
    {
        Id = EvaluationId.From(context.NewId()),
        JobId = new JobId(job.Namespace, job.Id),
        Type = job.Type,
        Priority = priority ?? job.Priority ?? Job.DefaultPriority,
        TriggeredBy = trigger,
        Traceparent = context.Traceparent,
        CreateTime = context.Now,
        ModifyTime = context.Now,
    };

    /// <summary>Periodic and parameterized jobs have no allocations of their own: nothing is to be evaluated.</summary>
    public static bool IsEvaluated(Job job) => job.Periodic is null && !job.IsParameterized();
}
