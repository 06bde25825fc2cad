using System.Collections.Concurrent;
using System.Text;
using System.Text.RegularExpressions;
using Actors.Client.Volumes.Databases;
using Actors.Contracts.Allocations;
using Actors.Contracts.Text;
using Actors.Drivers;
using Actors.Machine;

namespace Actors.Client.Tasks.Hooks;

/// <summary>The image of PostgreSQL runs its init scripts only in an empty volume. If one fails, a second start would serve half of the schema.</summary>
internal sealed partial class FirstStartHook : ITaskHook
{
    private const int MaxReadBytes = 16 * 1024;

    /// <summary>By the directory of the volume. A later allocation lacks the log.</summary>
    private static readonly ConcurrentDictionary<string, string> Reasons = new();

    public string Name => "first start";

    public Task PrestartAsync(TaskStart start, CancellationToken cancellationToken) =>
        FindFailure(start) is { } failure ? throw new TaskHookException(TaskEventTypes.SetupFailure, failure, recoverable: false) : Task.CompletedTask;

    public Task ExitedAsync(TaskStart start, CancellationToken cancellationToken)
    {
        if (FindFailure(start) is { } failure) start.Control.Kill(TaskEventTypes.SetupFailure, failure, fails: true);
        return Task.CompletedTask;
    }

    private static string? FindFailure(TaskStart start)
    {
        if (start.FindPostgresVolume() is not { Id: { } id } volume || !DatabaseFiles.IsHalfInitialized(volume.Path)) return null;
        if (ReadError(start) is { } error) Reasons[volume.Path] = error;
        var job = start.Origin.Allocation.JobId;
        var name = start.Client.Volumes.Shown.First(shown => shown.Value.Id == id).Key;
        return $"The init scripts of PostgreSQL did not finish: {Reasons.GetValueOrDefault(volume.Path, "its first start was interrupted")}. "
            + $"They run only in an empty volume. Before you deploy again: pbm stop {ShellWord.InNamespace(job.Namespace, job.Id)}; "
            + $"pbm volume delete {ShellWord.InNamespace(job.Namespace, name)}";
    }

    private static string? ReadError(TaskStart start)
    {
        var name = $"{start.Origin.Task.Name}.stderr";
        if (RotatedLog.Indexes(start.Paths.Logs, name) is not [.., var index]) return null;
        using var file = PlainFiles.OpenToRead(start.Paths.Allocation, Path.Combine(start.Paths.Logs, $"{name}.{index}"));
        if (file is null) return null;
        var end = new byte[MaxReadBytes];
        var text = Encoding.UTF8.GetString(end, 0, RandomAccess.Read(file, end, Math.Max(0, RandomAccess.GetLength(file) - end.Length)));
        return (ErrorLine().Matches(text).LastOrDefault() ?? AnyLine().Matches(text).LastOrDefault())?.Value.Trim().TrimEnd('.');
    }

    [GeneratedRegex("^.{0,100}ERROR: .{1,200}", RegexOptions.Multiline)]
    private static partial Regex ErrorLine();

    [GeneratedRegex(@"^\S.{0,200}", RegexOptions.Multiline)]
    private static partial Regex AnyLine();
}
