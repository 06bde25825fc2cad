using Actors.Contracts;
using Actors.Contracts.Queries;
using Actors.Contracts.Text;

namespace Actors.Api.Explaining;

/// <summary>Explains the steps of a workflow that do not run.</summary>
internal static class StepLines
{
    public static IEnumerable<string> Of(JobId job, IReadOnlyList<JobStep> steps, bool isStopped)
    {
        var states = steps.ToDictionary(step => step.Name, step => step.State, StringComparer.Ordinal);
        foreach (var step in steps)
        {
            var unfinished = string.Join(", ", step.After.Where(name => states[name] != StepState.Complete));
            if (step.State == StepState.Waiting) yield return $"Step {step.Name} waits for {unfinished} to complete.";
            if (step.State == StepState.Skipped) yield return $"Step {step.Name} is skipped, because {unfinished} did not complete.";
            if (step.State == StepState.Failed) yield return $"Step {step.Name} has failed. {step.Failure}";
        }

        if (!isStopped && states.ContainsValue(StepState.Failed))
            yield return $"To rerun what has failed or was skipped: pbm job eval -force-reschedule {ShellWord.InNamespace(job.Namespace, job.Id)}";
    }
}
