using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Server.Volumes;
using Actors.State.Jobs;

namespace Actors.Server.Problems;

/// <summary>Services that have files outside of their volumes, or may not write them.</summary>
internal static class FileProblems
{
    public static IEnumerable<Problem> Find(ProblemFacts facts, JobState job)
    {
        var reports = UnsavedFileRules.FindReports(facts.State, job.Job, facts.Now)
            .Where(report => !report.Allocation.Terminal && report.Files != UnsavedFiles.None);
        foreach (var instances in reports.GroupBy(report => (report.Allocation.TaskGroup, report.Task.Name)))
        {
            var (syntax, task) = (FolderSyntax.Of(job.Job)!, instances.First().Task);
            var service = $"Service {task.Name} of job {job.Id.Name()}";
            if (UnsavedFileRules.PathsOf(instances) is { Count: > 0 } paths)
            {
                var loss = paths.Exists(UnsavedPath.IsDatabase)
                    ? $"It has no backup of {UnsavedFiles.Describe(paths)}, and cannot leave its node."
                    : $"Its next update starts without {UnsavedFiles.Describe(paths)}.";
                var keep = UnsavedFileRules.AdviseKeeping(syntax, task, paths);
                var reason = $"{loss}\n{keep}\n{UnsavedFileRules.AdviseDiscarding(syntax, task, paths)}";
                yield return Of(job, $"{service} has files outside of its volumes", reason) with
                {
                    Summary = $"{task.Name} has files outside of its volumes. {loss} {keep}",
                };
            }

            if (FindSplitDatabase(instances) is { } split) yield return DescribeSplit(job, syntax, task, split);
            if (instances.Select(instance => instance.Files.Denied).OfType<string>().FirstOrDefault() is not { } folder) continue;
            yield return Of(job, $"{service} may not write to {folder}", UnsavedFileRules.AdviseOnDenial(syntax, task, folder));
        }
    }

    // An old and a new instance of one name overlap only for a moment.
    private static UnsavedPath? FindSplitDatabase(IEnumerable<InstanceFiles> instances) => instances
        .DistinctBy(instance => instance.Allocation.NameIndex)
        .SelectMany(instance => instance.Files.Paths.Where(UnsavedPath.IsDatabase))
        .GroupBy(database => database.Path)
        .FirstOrDefault(copies => copies.Count() > 1)?.First();

    private static Problem DescribeSplit(JobState job, FolderSyntax syntax, JobTask task, UnsavedPath database)
    {
        var title = $"Each instance of service {task.Name} of job {job.Id.Name()} has its own database {database.Path}";
        var reason = "Each has only the rows that it has written. Scale to one instance. The other databases are then set aside, and you can export them.\n"
            + UnsavedFileRules.AdviseDiscarding(syntax, task, [database]);
        return Problem.OfJob(job.Id, ProblemKind.DatabaseSplit, Severity.Error, title, reason) with { Alert = AlertPolicy.Lasting($"split {job.Id} {task.Name}") };
    }

    private static Problem Of(JobState job, string title, string reason) => Problem.OfJob(job.Id, ProblemKind.UnsavedFiles, Severity.Warning, title, reason);
}
