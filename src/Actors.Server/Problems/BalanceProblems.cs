using Actors.Contracts;
using Actors.Contracts.Text;
using Actors.Operations.Balance;
using Actors.State.Jobs;

namespace Actors.Server.Problems;

/// <summary>Services whose instances all run on one node, although another could take one.</summary>
internal static class BalanceProblems
{
    public static IEnumerable<Problem> Find(ProblemFacts facts, JobState job) =>
        CrowdedGroups.Find(facts.State, job, facts.Now).Select(crowded => Describe(job, crowded));

    private static Problem Describe(JobState job, CrowdedGroup crowded)
    {
        var title = $"All {crowded.Group.Count} instances of service {crowded.Group.Name} of job {job.Id.Name()} run on {crowded.Node.Name}";
        var reason = $"The service stops with that machine. {Advise(job, crowded)}";
        return Problem.OfJob(job.Id, ProblemKind.Unbalanced, Severity.Warning, title, reason);
    }

    private static string Advise(JobState job, CrowdedGroup crowded)
    {
        var inNamespace = job.Id.Namespace == JobId.DefaultNamespace ? "" : $"-namespace {ShellWord.Quote(job.Id.Namespace)} ";
        var command = $"pbm node rebalance {inNamespace}-job {ShellWord.Quote(job.Id.Id)}";
        if (crowded.Pause is { } pause) return $"Node {pause}. To try it again now: {command} -retry";
        return BalanceRules.IsAutomatic(job, crowded.Group)
            ? $"One will move to {crowded.Target.Name} by itself. To move it now, or to see what it waits for: {command}"
            : $"To move one to {crowded.Target.Name}: {command}";
    }
}
