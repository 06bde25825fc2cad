using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Actors.Contracts.Collections;
using Actors.Contracts.Periodic;

namespace Actors.Contracts.Jobs;

/// <summary>A command that runs at set times inside one instance of a task. It is stored in the task's <c>meta</c>.</summary>
/// <param name="Cron">When it runs.</param>
/// <param name="TimeZone">The time zone of the schedule. Default: UTC.</param>
/// <param name="Command">The program and its arguments.</param>
public sealed partial record ScheduledCommand(string Cron, string TimeZone, EquatableList<string> Command)
{
    /// <summary>The type of the task event that reports a change of the result. Its details are <see cref="NameDetail"/> and <see cref="FailedDetail"/>.</summary>
    public const string EventType = "Scheduled Command";

    /// <summary>The detail with the name of the command.</summary>
    public const string NameDetail = "schedule";

    /// <summary>The detail that is <c>true</c> if the command failed.</summary>
    public const string FailedDetail = "failed";

    private const string KeyPrefix = "schedule_";

    /// <summary>How long after its time a run may still begin.</summary>
    public static TimeSpan LongestDelay { get; } = TimeSpan.FromMinutes(5);

    /// <summary>How often a node tells the leader that a run goes on.</summary>
    public static TimeSpan HeartbeatInterval { get; } = TimeSpan.FromSeconds(10);

    /// <summary>The commands of a task by name. Other values below such keys are free text.</summary>
    public static IEnumerable<(string Name, ScheduledCommand Command)> Of(JobTask task) =>
        from entry in task.Meta
        where entry.Key.StartsWith(KeyPrefix, StringComparison.Ordinal)
        let name = entry.Key[KeyPrefix.Length..]
        let command = Parse(entry.Value)
        where command is { Command.Count: > 0 } && ValidName().IsMatch(name)
        select (name, command);

    /// <summary>Its times; null: <see cref="FindProblem"/> says why there are none.</summary>
    public PeriodicSchedule? ToSchedule() => PeriodicSchedule.Of(new PeriodicConfig { Spec = Cron, TimeZone = TimeZone });

    /// <summary>Why it cannot run under a name, or null.</summary>
    public string? FindProblem(string name) => !ValidName().IsMatch(name) ? $"expected a name of up to 64 letters, digits, - and _, found \"{name}\""
        : !CronExpression.TryParse(Cron, out _, out var problem) ? $"cron: {problem}"
        : ToSchedule() is null ? $"time_zone: expected a name such as Europe/Berlin, found \"{TimeZone}\""
        : null;

    /// <summary>The task with this command.</summary>
    public JobTask AddTo(JobTask task, string name)
    {
        var json = new JsonObject { ["cron"] = Cron, ["time_zone"] = TimeZone, ["command"] = new JsonArray([.. Command.Select(word => (JsonNode)word)]) };
        return task with { Meta = task.Meta.SetItem(KeyPrefix + name, json.ToJsonString()) };
    }

    internal static JobTask RemoveFrom(JobTask task) =>
        task with { Meta = Of(task).Aggregate(task.Meta, (meta, schedule) => meta.Remove(KeyPrefix + schedule.Name)) };

    private static ScheduledCommand? Parse(string text)
    {
        try
        {
            return JsonNode.Parse(text) is JsonObject json && json["command"] is JsonArray words
                ? new ScheduledCommand($"{json["cron"]}", $"{json["time_zone"]}", [.. words.Select(word => $"{word}")])
                : null;
        }
        catch (Exception e) when (e is JsonException or ArgumentException)
        {
            return null;
        }
    }

    [GeneratedRegex(@"\A[A-Za-z0-9_-]{1,64}\z")]
    private static partial Regex ValidName();
}
