namespace Actors.Contracts.Volumes;

/// <summary>A word in a command of backups that stands for an item of the variable of the task or its group. The node replaces it.</summary>
internal static class BackupSecrets
{
    private const string Start = "${variable.";

    public static string Refer(string item) => $"{Start}{item}}}";

    /// <summary>Null: the word means itself.</summary>
    public static string? ItemOf(string word) => word.StartsWith(Start, StringComparison.Ordinal) && word.EndsWith('}') ? word[Start.Length..^1] : null;
}
