using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Server.Problems;

/// <summary>Databases that nodes have set aside, and files that they could not copy or had to drop. All outlast their job.</summary>
internal static class KeptFileProblems
{
    private enum Fate
    {
        /// <summary>The next container of its instance gets the database.</summary>
        Awaited,
        SetAside,
        Uncopied,
        Dropped,
    }

    public static IEnumerable<Problem> Find(ProblemFacts facts) =>
        from node in facts.State.Nodes
        where node.KeptRuns is not null
        from run in node.KeptRuns!
        where run.HasWaitingDatabase() || run.IsLost() || run.IsUncopied()
        orderby run.EndedAt descending
        group (Node: node, Run: run) by (run.JobId, run.Task, Fate: FateOf(facts.State, run)) into same
        select Describe(same.Key.Fate, same.First().Node, [.. same.Select(found => found.Run)]);

    private static Fate FateOf(RegionState state, KeptRun run)
    {
        if (run.IsDropped) return Fate.Dropped;
        if (run.IsUncopied()) return Fate.Uncopied;
        if (state.FindJob(run.JobId)?.Job is not { } job || !run.IsOfTask(job, run.Group, run.Task)) return Fate.SetAside;
        var group = job.GroupNamed(run.Group);
        if (group?.Tasks.FirstOrDefault(own => own.Name == run.Task) is not { } task) return Fate.SetAside;
        if (!AppFolders.IsWatched(job, group, task)) return Fate.SetAside;

        var isPassedOver = state.AllocationsOfJob(run.JobId).Any(other => RunsInsteadOf(run, other));
        return isPassedOver || run.NameIndex >= Math.Max(group.Count ?? 1, 1) ? Fate.SetAside : Fate.Awaited;
    }

    private static bool RunsInsteadOf(KeptRun run, Allocation other)
    {
        var isSameInstance = other.TaskGroup == run.Group && other.NameIndex == run.NameIndex;
        var hasItsFiles = other.Id == run.Allocation || other.Id == run.TakenBy;
        return isSameInstance && !hasItsFiles && !other.Terminal && other.TaskStates.GetValueOrDefault(run.Task)?.State == TaskRunState.Running;
    }

    /// <param name="runs">The newest first.</param>
    private static Problem Describe(Fate fate, Node node, List<KeptRun> runs)
    {
        var run = runs[0];
        var service = $"service {run.Task} of job {run.JobId.Name()}";
        var databases = string.Join(", ", runs.SelectMany(own => own.Databases).Distinct().Take(3));
        var discard = $"{run.JobId.Command("files discard")} {run.Id}";
        var severityOfDrop = runs.Exists(own => own.State == KeptState.SetAside) ? Severity.Error : Severity.Warning;
        var problem = fate switch
        {
            Fate.Awaited => Of(run.JobId, Severity.Warning, $"The database of {service} is in no container",
                $"Node {node.Name} keeps {databases} for the next instance, which can start only there."),
            Fate.SetAside => Of(run.JobId, Severity.Error, $"A database of {service} was set aside",
                $"Node {node.Name} keeps {databases} until you decide.\nBring it back with \"{run.JobId.Command("files restore")} {run.Id}\", "
                + $"download it with \"pbm files export\", or give it up with \"{discard}\"."),
            Fate.Uncopied => Of(run.JobId, Severity.Error, $"The files of {service} could not be copied",
                $"They are still in the stopped container {run.Container} on node {node.Name}. "
                + $"Read them there with \"docker cp\" or \"podman cp\", and then run \"{discard}\"."),
            _ => Of(run.JobId, severityOfDrop, $"Kept files of {service} were deleted early",
                $"Node {node.Name} needed the disk space. The running instances have lost nothing.\nTo acknowledge it: {run.JobId.Command("files discard -all")}"),
        };
        var alert = problem.Severity == Severity.Error ? AlertPolicy.Lasting($"kept files {run.JobId} {run.Task} {fate}") : null;
        return problem with { Alert = alert, Details = run.JobId.Command("files list") };
    }

    private static Problem Of(JobId job, Severity severity, string title, string reason) => Problem.OfJob(job, ProblemKind.DataSetAside, severity, title, reason);
}
