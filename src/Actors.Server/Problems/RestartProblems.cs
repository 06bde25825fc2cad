using Actors.Contracts.Allocations;
using Actors.Scheduling.Deployments;
using Actors.State.Jobs;

namespace Actors.Server.Problems;

/// <summary>Instances that keep an earlier secret, or stay on a draining node, because another instance is not healthy.</summary>
internal static class RestartProblems
{
    /// <summary>Long enough for most programs to start.</summary>
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan AlertDelay = TimeSpan.FromMinutes(2);

    public static IEnumerable<Problem> Find(ProblemFacts facts, JobState job)
    {
        // A region may have a million allocations, so the events of most are not read.
        var hasTemplates = job.Job.TaskGroups.SelectMany(group => group.Tasks).Any(task => task.Templates.Count > 0);
        return facts.State.AllocationsOfJob(job.Id)
            .Where(allocation => IsHandingOver(allocation) || (hasTemplates && RestartTurns.WaitingSince(allocation) is not null))
            .DistinctBy(allocation => allocation.TaskGroup)
            .Select(allocation => Describe(facts, job, allocation))
            .OfType<Problem>();
    }

    private static Problem? Describe(ProblemFacts facts, JobState job, Allocation waiting)
    {
        var since = RestartTurns.WaitingSince(waiting);
        if (facts.Now - (since ?? waiting.ModifyTime) < StartTime) return null;
        var instances = RestartTurns.InstancesOf(facts.State, waiting).ToList();
        var unhealthy = instances.Find(instance => !instance.Serves());
        if (unhealthy is null && !(instances.Count < job.Job.GroupNamed(waiting.TaskGroup)?.Count)) return null;

        var service = $"Service {waiting.TaskGroup} of job {job.Id.Name()}";
        var title = since is null ? $"{service} cannot leave node {waiting.NodeName} yet" : $"{service} still uses the previous value of a variable";
        var cause = unhealthy is null ? "Another instance is missing." : DescribeUnhealthy(unhealthy);
        var advice = since is null
            ? $"To stop it anyway: pbm alloc stop {waiting.Id.Short}"
            : $"If the new value is wrong, correct it. To apply it anyway: pbm alloc restart {waiting.Id.Short}";
        var reason = $"{cause} Allocation {waiting.Id.Short} keeps serving meanwhile. {advice}";
        return Problem.OfJob(job.Id, ProblemKind.ChangeFailed, Severity.Warning, title, reason) with
        {
            Logs = new LogHint(waiting.TaskGroup),
            Details = job.Id.Command("why"),
            Alert = AlertPolicy.Lasting($"restart {job.Id} {waiting.TaskGroup}") with { Delay = AlertDelay, Settle = StartTime },
        };
    }

    private static string DescribeUnhealthy(Allocation allocation) => RootCause.Of(allocation) is { } cause
        ? $"Allocation {allocation.Id.Short} is not healthy: {cause.TrimEnd('.')}."
        : $"Allocation {allocation.Id.Short} is not healthy yet.";

    // A move that rebalances is withdrawn if its replacement does not work.
    private static bool IsHandingOver(Allocation allocation) =>
        allocation.IsMigrating() && allocation.NextAllocation is not null && allocation.CurrentMove() is null;
}
