using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Text;

namespace Actors.State.Jobs;

/// <content>Scaling: a group's count, and what is told about it.</content>
public static partial class JobDecisions
{
    private static Decision Scale(JobState state, RegionState region, ScaleJob command, DecisionContext context)
    {
        var job = state.Job;
        if (command.EnforceIndex is { } expected && NotAsExpected(state, expected) is { } conflict)
            return Decision.Refuse(RefusalKind.Conflict, $"{EnforceIndexPrefix} {expected}: {conflict}");
        if (job.Type is JobTypes.System or JobTypes.SysBatch)
            return Decision.Refuse(RefusalKind.Invalid, $"job {state.Id} is of type {job.Type}: it runs on every node, and can't be scaled");
        if (job.TaskGroups.FirstOrDefault(g => g.Name == command.Group) is not { } group)
            return Decision.Refuse(RefusalKind.Invalid, $"job {state.Id} has no group \"{command.Group}\": it has {string.Join(", ", job.TaskGroups.Select(g => $"\"{g.Name}\""))}");
        if (command.Count is not { } count)
        {
            return Decision.Of(
                new JobScaled(state.Id, Scaling(command, group, null, context), command.Context.RequestId, context.Now),
                index => new JobChanged(index, job.JobModifyIndex, null, []));
        }

        if (job.Stop == true)
            return Decision.Refuse(RefusalKind.Invalid, $"job {state.Id} is stopped: it can't be scaled. Start it with: pbm job start {ShellWord.Quote(state.Id.Id)}");
        var addsWriters = count > Math.Max(group.Count ?? 1, 1);
        var limit = SingleWriters.DescribeLimit(region, job, group) ?? SingleWriters.DescribeCsiLimit(group);
        if (addsWriters && limit is not null)
            return Decision.Refuse(RefusalKind.Invalid, $"{limit} Its count can be 0 or 1.");
        if (group.Scaling?.Min is { } min && count < min)
            return Decision.Refuse(RefusalKind.Invalid, $"group count was less than scaling policy minimum: {count} < {min}");
        if (group.Scaling?.Max is { } max && count > max)
            return Decision.Refuse(RefusalKind.Invalid, $"group count was greater than scaling policy maximum: {count} > {max}");
        if (job.TaskGroups.Sum(g => (long)(g == group ? count : g.Count ?? 1)) is > JobLimits.MaxInstances and var total)
            return Decision.Refuse(RefusalKind.Invalid, $"the groups together would have {total} instances; the most is {JobLimits.MaxInstances}");

        var scaled = job with { TaskGroups = job.TaskGroups.Map(g => g.Name == group.Name ? g with { Count = count } : g) };
        var decision = NewVersion(state, region, AsVersionOf(scaled, state, region, context), EvaluationTriggers.Scaling, command.Context.RequestId, context);
        var evaluation = decision.Events.OfType<IJobEvent>().Select(e => e.Evaluation?.Id).FirstOrDefault();
        var sharing = addsWriters ? VolumeWriters.DescribeSharing(job, group with { Count = count }) : null;
        return new Decision(
            [new JobScaled(state.Id, Scaling(command, group, evaluation, context), "", context.Now), .. decision.Events],
            index => WithWarning(decision.Reply(index), sharing));
    }

    private static ICommandReply WithWarning(ICommandReply reply, string? warning) =>
        warning is not null && reply is JobChanged changed ? changed with { Warnings = [warning] } : reply;

    private static ScalingEvent Scaling(ScaleJob command, TaskGroup group, EvaluationId? evaluation, DecisionContext context) =>
        new(group.Name, context.Now, command.Count, group.Count ?? 1, command.Message, command.Error ?? false, evaluation, Meta: command.Meta);
}
