using Actors.Contracts.Variables;

namespace Actors.State.Variables;

/// <summary>The folder of variables that the tasks of a job may write without a policy, for locks and leases.</summary>
public static class JobLocks
{
    private const string Jobs = "nomad/jobs/";
    private const string Folder = "/~locks/";

    // No task may use up the space of the region's variables.
    private const int MaxCount = 5_000;
    private const int MaxCharacters = 1024;

    public static string FolderOf(string job) => Jobs + job + Folder;

    /// <summary>Why a variable in such a folder cannot be written; null: it can, or it is in none.</summary>
    internal static string? ProblemOf(VariableState variables, StoredVariable said)
    {
        var end = said.Path.IndexOf(Folder, StringComparison.Ordinal);
        if (end < 0 || !said.Path.StartsWith(Jobs, StringComparison.Ordinal)) return null;
        var folder = said.Path[..(end + Folder.Length)];
        if (said.Data.Length + (said.Lock?.Id.Length ?? 0) > MaxCharacters)
            return $"a variable in {folder} is limited to {MaxCharacters} encrypted characters: store data elsewhere";
        if (variables.Find(said.Namespace, said.Path) is not null) return null;
        var count = variables.Variables.Values.Count(known => known.Namespace == said.Namespace && known.Path.StartsWith(folder, StringComparison.Ordinal));
        return count < MaxCount ? null : $"{folder} has {MaxCount} variables: use fewer locks, or delete some";
    }
}
