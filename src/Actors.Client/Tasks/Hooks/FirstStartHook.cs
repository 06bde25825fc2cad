using System.Collections.Concurrent;
using Actors.Client.Volumes.Databases;
using Actors.Contracts.Allocations;
using Actors.Contracts.Text;

namespace Actors.Client.Tasks.Hooks;

/// <summary>The image of PostgreSQL runs its init scripts only in an empty volume. If one fails, a second start would serve half of the schema.</summary>
internal sealed class FirstStartHook : ITaskHook
{
    /// <summary>By the directory of the volume. A later allocation lacks the log.</summary>
    private static readonly ConcurrentDictionary<string, string> Reasons = new();

    public string Name => "first start";

    public Task PrestartAsync(TaskStart start, CancellationToken cancellationToken)
    {
        if (start.FindPostgresVolume() is not { Id: { } id } volume || !DatabaseFiles.IsHalfInitialized(volume.Path)) return Task.CompletedTask;
        if (ErrorOutput.FindReason(start.Paths.Logs, start.Origin.Task.Name) is { } reason) Reasons[volume.Path] = reason.TrimEnd('.');
        var job = start.Origin.Allocation.JobId;
        var name = start.Client.Volumes.Shown.First(shown => shown.Value.Id == id).Key;
        var failure = $"The init scripts of PostgreSQL did not finish: {Reasons.GetValueOrDefault(volume.Path, "its first start was interrupted")}. "
            + $"They run only in an empty volume. Before you deploy again: pbm stop {ShellWord.InNamespace(job.Namespace, job.Id)}; "
            + $"pbm volume delete {ShellWord.InNamespace(job.Namespace, name)}";
        throw new TaskHookException(TaskEventTypes.SetupFailure, failure, recoverable: false) { IsPermanent = true };
    }
}
