using System.Collections.Immutable;

namespace Actors.Testing.Commands;

/// <param name="Kind">The same for all problems that probably have the same cause.</param>
/// <param name="Text">The details.</param>
internal sealed record CommandsProblem(string Kind, string Text);

/// <summary>Compares a region at rest with the model, and with itself.</summary>
internal static class RegionRules
{
    private static readonly ImmutableHashSet<string> Ended = ["complete", "failed", "lost"];

    /// <summary>All that is wrong.</summary>
    /// <param name="facts">What a server shows.</param>
    /// <param name="expected">What the jobs must be. Those whose state is uncertain are missing.</param>
    /// <param name="tasks">Allocations with a process on this machine.</param>
    /// <param name="nodes">Number of nodes.</param>
    public static IReadOnlyList<CommandsProblem> Check(RegionFacts facts, IReadOnlyDictionary<string, ExpectedJob> expected, IReadOnlyCollection<string> tasks, int nodes) =>
    [
        .. CheckEvaluations(facts), .. CheckNodes(facts, nodes), .. CheckModel(facts, expected), .. facts.Jobs.SelectMany(job => CheckJob(facts, job)), .. CheckAllocations(facts), .. CheckTasks(facts, tasks),
    ];

    private static IEnumerable<CommandsProblem> CheckEvaluations(RegionFacts facts) => facts.Evaluations
        .Where(evaluation => evaluation is { Status: "pending", IsDelayed: false })
        .Select(evaluation => new CommandsProblem("an evaluation stays pending", $"{evaluation.Id[..8]} of {evaluation.Job} ({evaluation.Cause})"))
        .Concat(facts.Evaluations
            .Where(evaluation => evaluation.Status == "blocked" && !facts.Jobs.Any(job => job.Id == evaluation.Job && !job.IsStopped))
            .Select(evaluation => new CommandsProblem("a blocked evaluation outlives its job", $"{evaluation.Id[..8]} of {evaluation.Job}")));

    private static IEnumerable<CommandsProblem> CheckNodes(RegionFacts facts, int nodes)
    {
        if (facts.Nodes.Count(node => node.IsReady) != nodes || facts.Nodes.Count != nodes)
            yield return new CommandsProblem("a node is not ready", $"{facts.Nodes.Count(node => node.IsReady)} of {nodes} are; others: {string.Join(", ", facts.Nodes.Where(node => !node.IsReady).Select(node => $"{node.Name} ({node.Status}{(node.IsEligible ? "" : ", not eligible")})"))}");
        foreach (var node in facts.Nodes)
        {
            var placed = facts.Allocations.Where(allocation => allocation.Node == node.Id && !allocation.HasEnded).ToList();
            if (placed.Sum(allocation => allocation.Cpu) > node.Cpu || placed.Sum(allocation => allocation.Memory) > node.Memory)
                yield return new CommandsProblem("a node has more than fits", $"{node.Name} has {placed.Sum(allocation => allocation.Cpu)} of {node.Cpu} MHz and {placed.Sum(allocation => allocation.Memory)} of {node.Memory} MiB");
        }
    }

    private static IEnumerable<CommandsProblem> CheckModel(RegionFacts facts, IReadOnlyDictionary<string, ExpectedJob> expected)
    {
        foreach (var (id, wanted) in expected)
        {
            var job = facts.Jobs.FirstOrDefault(job => job.Id == id);
            var (problem, found) = (wanted.Kind, job) switch
            {
                (JobChangeKind.Purged, not null) => ("a purged job exists", $"{job}"),
                (JobChangeKind.Stopped, { IsStopped: false }) => ("a stopped job is not stopped", $"{job}"),
                // Batch jobs that have ended are collected.
                (JobChangeKind.Registered, null) when JobDefinitions.IsService(id) => ("a registered job does not exist", ""),
                (JobChangeKind.Registered, { IsStopped: true }) => ("a registered job is stopped", $"{job}"),
                (JobChangeKind.Registered, not null) when job.Write != wanted.Write => ("a job has another registration than the last one", $"{job}"),
                (JobChangeKind.Registered, not null) when job.Count != wanted.Count && job.Type is "service" or "batch" => ("a job has another count than the last one", $"{job}"),
                _ => ("", ""),
            };
            if (problem.Length > 0) yield return new CommandsProblem(problem, $"{id}: expected {wanted}, found {found}");
        }
    }

    private static IEnumerable<CommandsProblem> CheckJob(RegionFacts facts, JobFacts job)
    {
        var allocations = facts.Allocations.Where(allocation => allocation.Job == job.Id).ToList();
        var running = allocations.Where(allocation => allocation.IsRunning).ToList();
        var status = $"{job}\n{string.Join('\n', allocations.Select(allocation => $"        {allocation}"))}";
        if (job.Running != allocations.Count(allocation => allocation.Client == "running") || job.Starting != allocations.Count(allocation => allocation.Client == "pending"))
            yield return new CommandsProblem("a job's summary is wrong", status);
        if (job.IsStopped || job.IsTemplate)
        {
            if (allocations.Exists(allocation => !allocation.HasEnded)) yield return new CommandsProblem("a stopped job runs", status);
            yield break;
        }

        if (running.Select(allocation => allocation.Name).Distinct().Count() != running.Count && job.Type != "system")
            yield return new CommandsProblem("two instances have the same name", status);
        if (job.Type == "system" && (running.Count != facts.Nodes.Count || running.DistinctBy(allocation => allocation.Node).Count() != running.Count))
            yield return new CommandsProblem("a system job does not run once on every node", status);
        if (JobDefinitions.IsService(job.Id) && running.Count != job.Count)
            yield return new CommandsProblem("a service runs in another number than its count", status);
        if (job.Id.StartsWith("typo-", StringComparison.Ordinal) && job.Count > 0 && job.Deployment?.Status != "failed" && !facts.Evaluations.Any(evaluation => evaluation.Job == job.Id && evaluation.Status == "blocked"))
            yield return new CommandsProblem("a job that finds no node has no blocked evaluation", status);
        if (job.Type is "batch" or "sysbatch" && (allocations.Exists(allocation => !allocation.HasEnded) || (job.Count > 0 && job.Status != "dead")))
            yield return new CommandsProblem("a batch job does not end", status);
    }

    private static IEnumerable<CommandsProblem> CheckAllocations(RegionFacts facts)
    {
        var jobs = facts.Jobs.Select(job => job.Id).ToHashSet();
        foreach (var allocation in facts.Allocations.Where(allocation => !Ended.Contains(allocation.Client)))
        {
            if (!jobs.Contains(allocation.Job)) yield return new CommandsProblem("an allocation of a purged job runs", $"{allocation.Job}: {allocation}");
            else if (allocation.Desired != "run") yield return new CommandsProblem("an allocation does not stop", $"{allocation.Job}: {allocation}");
            else if (allocation.Client != "running") yield return new CommandsProblem("an allocation does not start", $"{allocation.Job}: {allocation}");
        }
    }

    private static IEnumerable<CommandsProblem> CheckTasks(RegionFacts facts, IReadOnlyCollection<string> tasks)
    {
        var known = facts.Allocations.Where(allocation => allocation.IsRunning && allocation.Job.StartsWith("locked-", StringComparison.Ordinal)).Select(allocation => allocation.Id).ToHashSet();
        foreach (var id in tasks.Except(known))
            yield return new CommandsProblem("a task runs that the region does not want", $"{id}: {facts.Allocations.FirstOrDefault(allocation => allocation.Id == id)?.ToString() ?? "no server knows this allocation"}");
        foreach (var id in known.Except(tasks))
            yield return new CommandsProblem("a task does not run although the region says so", id);
    }
}
