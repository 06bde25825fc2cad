using System.Globalization;
using Actors.Client.Tasks.Hooks;
using Actors.Contracts.Allocations;
using Actors.Drivers;

namespace Actors.Client.Tasks;

/// <summary>The events of a task whose words need some thought.</summary>
internal static class TaskEvents
{
    /// <summary>A run is over.</summary>
    /// <param name="failedCheck">The reason for which a check has ended it, or null.</param>
    /// <param name="isOfNode">It has ended because the machine went off.</param>
    public static TaskEvent Terminated(RunEnded ended, TaskOrigin origin, string? failedCheck, bool isOfNode, DateTimeOffset at)
    {
        var exit = ended.Exit;
        var details = new Dictionary<string, string>
        {
            ["exit_code"] = exit.ExitCode.ToString(CultureInfo.InvariantCulture),
            ["signal"] = exit.Signal.ToString(CultureInfo.InvariantCulture),
            ["oom_killed"] = exit.OutOfMemory ? "true" : "false",
        };
        if ((exit.Error ?? ended.LastErrorLine) is { } line) details[TaskEvent.LastErrorLine] = line;
        if (ended.Migrations is { } migrations) details[TaskEvent.AppliedMigrations] = migrations;
        if (failedCheck is not null) details[TaskEvent.CheckError] = failedCheck;
        if (isOfNode) details[TaskEvent.NodeRestart] = "true";
        ExitAdvice.AddTo(details, ended, origin);
        return new TaskEvent(
            TaskEventTypes.Terminated, at,
            exit.Error is null
                ? $"Exit Code: {exit.ExitCode}{(exit.Signal == 0 ? "" : $", Signal: {exit.Signal}")}{(exit.OutOfMemory ? ", OOM Killed" : "")}"
                : $"Exit Message: \"{exit.Error}\"",
            details);
    }

    /// <summary>It could not be started.</summary>
    /// <param name="cause">Why.</param>
    /// <param name="recoverable">Whether another attempt may help.</param>
    public static TaskEvent NotStarted(Exception cause, DateTimeOffset at, out bool recoverable)
    {
        (var type, recoverable) = cause switch
        {
            InvalidTaskException => (TaskEventTypes.FailedValidation, false),
            TaskHookException hook => (hook.EventType, hook.Recoverable),
            DriverException driver => (TaskEventTypes.DriverFailure, driver.Recoverable),
            _ => (TaskEventTypes.DriverFailure, true),
        };
        var key = type switch
        {
            TaskEventTypes.FailedValidation => "validation_error",
            TaskEventTypes.FailedArtifactDownload => "download_error",
            TaskEventTypes.DriverFailure => "driver_error",
            _ => "setup_error",
        };
        var details = new Dictionary<string, string> { [key] = cause.Message };
        if (cause is TaskHookException { IsPermanent: true }) details[TaskEvent.Permanent] = "true";
        return new TaskEvent(type, at, cause.Message, details);
    }
}
