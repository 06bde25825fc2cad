namespace Actors.Server.Hosting;

internal static class LeaveRules
{
    /// <summary>Why the region would take no changes after a server has left, or null.</summary>
    /// <param name="others">The other servers that run, each with its address in the replicated log or null.</param>
    /// <param name="voters">The members of the replicated log: none before the region has begun, and null with another storage.</param>
    public static string? FindProblem(string name, IReadOnlyCollection<string?> others, IReadOnlyCollection<string>? voters)
    {
        if (voters is null)
            return others.Count == 0 ? $"{name} is the last server that runs." : null;
        if (voters.Count == 0)
            return null;

        // The others remove a server after it has stopped, so they need a majority of the present members.
        var remaining = voters.Count(others.Contains);
        return remaining > voters.Count / 2 ? null : $"Without {name}, {remaining} of {voters.Count} servers would run, which is no majority.";
    }
}
