using Actors.Contracts.Jobs;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Previews;

namespace Actors.Server.Problems;

/// <summary>Pull requests are often broken, so only a failed cleanup needs an operator.</summary>
internal static class PreviewProblems
{
    private static readonly TimeSpan RemovalTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Turns a problem that concerns only previews into a note without an alert.</summary>
    public static Problem Soften(RegionState state, Problem problem)
    {
        var namespaces = problem.Jobs.Select(job => job.Namespace).DefaultIfEmpty(problem.Namespace);
        if (!namespaces.All(state.HoldsPreviews)) return problem;
        return problem with { Severity = problem.Severity == Severity.Unlisted ? Severity.Unlisted : Severity.Note, Alert = null };
    }

    public static IEnumerable<Problem> FindFailedCleanups(ProblemFacts facts) =>
        from job in facts.Jobs
        where facts.State.HoldsPreviews(job.Id.Namespace)
        where facts.State.IsExpired(job, facts.Now - RemovalTimeout) || HasFailedRemoval(job)
        let reason = $"{job.LatestChange?.Problem ?? "It has expired"}. To try again: {job.Id.Command("remove")}"
        select Problem.OfJob(job.Id, ProblemKind.ChangeFailed, Severity.Warning, $"Preview {job.Id.Name()} could not be removed", reason);

    private static bool HasFailedRemoval(JobState job) =>
        job.LatestChange is { Kind: AppChangeKind.Remove, Phase: AppChangePhase.Failed, IsCancelled: false } failed && failed.ModifyIndex > job.Expiry?.Index;
}
