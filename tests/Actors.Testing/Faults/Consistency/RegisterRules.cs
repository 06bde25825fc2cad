namespace Actors.Testing.Faults.Consistency;

/// <summary>A read or write of a variable or a job.</summary>
/// <param name="Value">What was written or read.</param>
/// <param name="Index">The modify index in the answer, or 0 if the request was not done.</param>
public sealed record RegisterAccess(Attempt Attempt, bool IsWrite, string Value, ulong Index)
{
    /// <summary>The index that a check-and-set expects, or null for other requests.</summary>
    public ulong? Expected { get; init; }
}

/// <summary>Checks that the history of one register is linearizable. The modify indexes claim an order, so no search for one is needed.</summary>
public static class RegisterRules
{
    public static IEnumerable<string> FindProblems(IReadOnlyList<RegisterAccess> history)
    {
        var done = history.Where(access => access.Attempt.IsDone).ToList();
        var versions = done.ToLookup(access => access.Index);
        return
        [
            .. FindAmbiguousVersions(versions),
            .. FindOutdatedAnswers(done),
            .. FindVersionsWithoutWrite(history, versions),
            .. FindSkippedVersions(done, versions),
            .. FindFalseConflicts(history, versions),
        ];
    }

    private static IEnumerable<string> FindAmbiguousVersions(ILookup<ulong, RegisterAccess> versions) =>
        from version in versions
        let values = version.DistinctBy(access => access.Value).ToList()
        where values.Count > 1
        select $"One index has two values: {values[0]} and {values[1]}";

    private static IEnumerable<string> FindOutdatedAnswers(List<RegisterAccess> done)
    {
        var ending = new Queue<RegisterAccess>(done.OrderBy(access => access.Attempt.Ended));
        RegisterAccess? newest = null;
        foreach (var access in done.OrderBy(access => access.Attempt.Began))
        {
            while (ending.Count > 0 && ending.Peek().Attempt.Ended < access.Attempt.Began)
            {
                var earlier = ending.Dequeue();
                if (newest is null || earlier.Index > newest.Index) newest = earlier;
            }

            if (access.Index < newest?.Index) yield return $"An answer is outdated: {access} began after {newest}";
        }
    }

    // Each version needs a write of its own, which began before anybody saw it and was not refused.
    private static IEnumerable<string> FindVersionsWithoutWrite(IReadOnlyList<RegisterAccess> history, ILookup<ulong, RegisterAccess> versions)
    {
        var writes = history.Where(access => access.IsWrite).OrderBy(access => access.Attempt.Began).ToLookup(access => access.Value);
        var firstSightings = versions.Select(version => version.MinBy(access => access.Attempt.Ended)!);
        foreach (var sightings in firstSightings.OrderBy(access => access.Attempt.Ended).GroupBy(access => access.Value))
        {
            var sources = new Queue<RegisterAccess>(writes[sightings.Key].Where(write => write.Attempt.MayHaveEffect));
            foreach (var sighting in sightings)
            {
                if (!sources.TryDequeue(out var source) || source.Attempt.Began > sighting.Attempt.Ended)
                    yield return $"A write took effect twice, or although it was refused: {sighting} follows {writes[sightings.Key].LastOrDefault()}";
            }
        }
    }

    private static IEnumerable<string> FindSkippedVersions(List<RegisterAccess> done, ILookup<ulong, RegisterAccess> versions)
    {
        var indexes = versions.Select(version => version.Key).Order().ToList();
        foreach (var access in done)
        {
            if (access.Expected is not { } expected) continue;
            var steps = indexes.BinarySearch(access.Index) - indexes.BinarySearch(expected);
            if (steps is not (0 or 1)) yield return $"A check-and-set replaced another version than it expected: {access}";
        }
    }

    private static IEnumerable<string> FindFalseConflicts(IReadOnlyList<RegisterAccess> history, ILookup<ulong, RegisterAccess> versions) =>
        from access in history
        where access is { Attempt.Outcome: Outcome.Conflict, Expected: not null }
        let later = versions[access.Expected!.Value].FirstOrDefault(other => other.Attempt.Began > access.Attempt.Ended)
        where later is not null
        select $"A check-and-set was refused although its version was current: {access} came before {later}";
}
