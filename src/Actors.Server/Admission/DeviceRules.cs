using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.JobSpec;
using Actors.State;
using Actors.State.Operators;

namespace Actors.Server.Admission;

/// <summary>Keeps the tasks of confined namespaces from taking GPUs that the scheduler has not given them.</summary>
internal static class DeviceRules
{
    public static IEnumerable<Diagnostic> Check(RegionState state, Job job)
    {
        if (!state.IsConfined(job.Namespace)) return [];

        // Earlier releases accepted such tasks, so those that exist can still be updated.
        var existing = state.FindJob(new JobId(job.Namespace, job.Id)) is { } known ? FindUnscheduled(known.Job) : [];
        return FindUnscheduled(job).Except(existing).Select(task => new Diagnostic(
            DiagnosticSeverity.Error,
            DiagnosticCodes.NotAllowed,
            ConfinedJobs.Refusal(job.Namespace, [$"task \"{task}\" has runtime \"nvidia\" without requesting a GPU"])));
    }

    private static IEnumerable<string> FindUnscheduled(Job job) =>
        from part in job.TaskGroups
        from task in part.Tasks
        where GpuMeta.HasNvidiaRuntime(task) && task.Resources is not { Devices.Count: > 0 }
        select $"{part.Name}/{task.Name}";
}
