using System.Globalization;

namespace Actors.Contracts.Allocations;

/// <summary>Finds why an allocation failed or does not become healthy: what the program, the driver or a health check reported, not what followed from it.</summary>
public static class RootCause
{
    private const string ErrorSuffix = "_error";

    /// <summary>The cause as one or two sentences without a final full stop; null when nothing is wrong.</summary>
    public static string? Of(Allocation allocation)
    {
        if (allocation.ClientStatus == AllocationClientStatus.Complete || IsWell(allocation)) return null;
        foreach (var (name, task) in allocation.TaskStates.OrderByDescending(t => t.Value.Failed).ThenBy(t => !IsRestarting(t.Value)).ThenBy(t => t.Key, StringComparer.Ordinal))
        {
            if (task.Successful || Of(task, allocation.Resources.Tasks.GetValueOrDefault(name)) is not { } cause) continue;
            return allocation.TaskStates.Count == 1 ? cause : $"Task {name}: {cause}";
        }

        return null;
    }

    // Every list of allocations asks: most of them run and never had a problem.
    private static bool IsWell(Allocation allocation) =>
        allocation is { ClientStatus: AllocationClientStatus.Running, Health: { Healthy: true } health }
        && allocation.TaskStates.Values.All(t => (t.State == TaskRunState.Running && !FailsCheckSince(t, health.At)) || t.Successful);

    private static bool FailsCheckSince(TaskState task, DateTimeOffset time) => task.Events is [.., { Type: TaskEventTypes.AllocUnhealthy } last] && last.At > time;

    private static bool IsRestarting(TaskState task) => task is { State: TaskRunState.Pending, Restarts: > 0 };

    private static string? Of(TaskState task, AllocatedTaskResources? resources)
    {
        string? cause = null;
        string? check = null;
        var (stopping, hasExited, isOfNode) = (false, false, false);
        foreach (var happened in task.Events)
        {
            switch (happened.Type)
            {
                case TaskEventTypes.Started:
                    (stopping, hasExited, isOfNode) = (false, false, false);
                    break;
                case TaskEventTypes.Terminated when happened.Details?.ContainsKey(TaskEvent.NodeRestart) == true:
                    (cause, hasExited, isOfNode) = (null, true, true);
                    break;
                case TaskEventTypes.Killing or TaskEventTypes.RestartSignaled:
                    stopping = true;
                    break;
                case TaskEventTypes.Terminated when happened.Details?.GetValueOrDefault(TaskEvent.CheckError) is { } reason:
                    cause = check = $"Stopped by its {reason}";
                    hasExited = true;
                    break;
                case TaskEventTypes.Terminated when task.State == TaskRunState.Running && happened == task.Events[^1] && IsCleanExit(happened):
                    // The next report says whether the task was meant to end.
                    break;
                case TaskEventTypes.Terminated when !stopping:
                    (cause, hasExited) = (WithAdvice(Exit(happened, resources), happened), true);
                    break;
                case TaskEventTypes.AllocUnhealthy when hasExited:
                    // The check fails because the program has ended.
                    break;
                case TaskEventTypes.Template when task.State == TaskRunState.Pending:
                case TaskEventTypes.SetupFailure when happened is { FailsTask: true, Details: null or { Count: 0 } }:
                case TaskEventTypes.DiskExceeded:
                    cause = happened.DisplayMessage;
                    break;
                case TaskEventTypes.AllocUnhealthy when happened.Details?.GetValueOrDefault(TaskEvent.CheckError) is { } failed:
                    cause = check = failed;
                    break;
                case TaskEventTypes.ChecksPass:
                    if (cause == check) cause = null;
                    break;
                default:
                    cause = happened.Details?.FirstOrDefault(d => d.Key.EndsWith(ErrorSuffix, StringComparison.Ordinal)).Value ?? cause;
                    break;
            }
        }

        if (cause is null) return isOfNode && task.State == TaskRunState.Pending ? "The node was restarted" : null;
        cause = Sentence(cause);
        return task switch
        {
            { Failed: true, Restarts: > 0 } => string.Create(CultureInfo.InvariantCulture, $"{cause}. Failed after {task.Restarts + 1} attempts"),
            { Restarts: > 0 } => string.Create(CultureInfo.InvariantCulture, $"{cause}. Restarted {task.Restarts} time{(task.Restarts == 1 ? "" : "s")}"),
            _ => cause,
        };
    }

    private static bool IsCleanExit(TaskEvent terminated) => terminated.Details?.GetValueOrDefault("exit_code") == "0";

    private static string WithAdvice(string exit, TaskEvent terminated) =>
        terminated.Details?.GetValueOrDefault(TaskEvent.Advice) is { } advice ? $"{exit.TrimEnd('.')}. {advice}" : exit;

    // Events that earlier releases have stored do not name the limit.
    private static string DescribeLimit(IReadOnlyDictionary<string, string> details, AllocatedTaskResources? resources)
    {
        var reserved = resources is null ? null : Math.Max(resources.MemoryMb, resources.MemoryMaxMb).ToString(CultureInfo.InvariantCulture);
        return (details.GetValueOrDefault(TaskEvent.MemoryLimit) ?? reserved) is { } limit ? $" (limit {limit} MiB)" : "";
    }

    private static string Exit(TaskEvent terminated, AllocatedTaskResources? resources)
    {
        if (terminated.Details is not { } details || !details.TryGetValue("exit_code", out var code)) return terminated.DisplayMessage;
        if (details.ContainsKey(TaskEvent.MachineOutOfMemory)) return $"Exit code {code}, killed because its machine ran out of memory";
        if (details.GetValueOrDefault("oom_killed") == "true") return $"Exit code {code}, out of memory{DescribeLimit(details, resources)}";
        var signal = details.GetValueOrDefault("signal") is { Length: > 0 } number and not "0" ? $", signal {number}" : "";
        var error = details.GetValueOrDefault(TaskEvent.LastErrorLine) is { Length: > 0 } line ? $": {line}" : "";
        return code == "0" && signal.Length == 0 ? "The program ended with exit code 0, but a service must keep running" : $"Exit code {code}{signal}{error}";
    }

    private static string Sentence(string text)
    {
        text = text.TrimEnd('.', ' ', '\n');
        return text.Length > 0 && char.IsLower(text[0]) && !text.AsSpan(0, text.AsSpan().IndexOf(' ') is var end and > 0 ? end : text.Length).ContainsAny("._:/") ? char.ToUpperInvariant(text[0]) + text[1..] : text;
    }
}
