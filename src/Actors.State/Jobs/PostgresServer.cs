using System.Text.RegularExpressions;
using Actors.Contracts.Databases;
using Actors.Contracts.Jobs;

namespace Actors.State.Jobs;

public enum PasswordState
{
    /// <summary>The node has had no reason to set it.</summary>
    Untouched,
    Pending,
    Set,
    Failed,

    /// <summary>The image lacks the programs with which the node sets it.</summary>
    Kept,
}

/// <summary>A task of a job that runs PostgreSQL on a volume.</summary>
public sealed record PostgresServer(string Group, JobTask Task, string Volume)
{
    /// <summary>The database that the image has created at its first start, if the job names one.</summary>
    public string? Database => Task.Env.GetValueOrDefault("POSTGRES_DB");

    public static IReadOnlyList<PostgresServer> Of(Job job) =>
        [.. job.TaskGroups.SelectMany(PostgresTasks.WritesOf, (group, write) => new PostgresServer(group.Name, write.Task, write.Request.Source))];

    /// <summary>What the node last said about the password.</summary>
    public static (PasswordState State, string Message) PasswordOf(IEnumerable<(string Type, string Message)> taskEvents)
    {
        var (type, message) = taskEvents.LastOrDefault(happened => StateOf(happened.Type) != PasswordState.Untouched, (Type: "", Message: ""));
        return (StateOf(type), message);
    }

    /// <summary>Whether a template puts an item of a variable into the password of the task.</summary>
    public bool TakesPasswordFrom(string path, string item) => Task.Templates.Where(template => Reads(template, path, item))
        .SelectMany(template => template.Data.Split('\n'))
        .Any(line => line.StartsWith($"{PostgresTasks.PasswordVariable}=", StringComparison.Ordinal) && Names(line, item));

    /// <summary>Whether a template has an item of a variable.</summary>
    public static bool Reads(Template template, string path, string item) =>
        template.Data.Contains($"\"{path}\"", StringComparison.Ordinal) && Names(template.Data, item);

    private static bool Names(string text, string item) => Regex.IsMatch(text, $"[.\"]{Regex.Escape(item)}\\b", RegexOptions.NonBacktracking);

    private static PasswordState StateOf(string eventType) => eventType switch
    {
        PostgresTasks.PasswordPending => PasswordState.Pending,
        PostgresTasks.PasswordSet => PasswordState.Set,
        PostgresTasks.PasswordFailed => PasswordState.Failed,
        PostgresTasks.PasswordKept => PasswordState.Kept,
        _ => PasswordState.Untouched,
    };
}
