namespace Actors.Testing.Faults.Consistency;

/// <param name="AskedId">The lock ID that the client chose.</param>
/// <param name="AnsweredId">The lock ID in the answer.</param>
/// <param name="ReleasedAt">When the client first tried to release it.</param>
public sealed record LockGrant(Attempt Attempt, string AskedId, string AnsweredId, ulong Index, TimeSpan ReleasedAt);

/// <summary>Checks that a lock never had two holders.</summary>
public static class LockRules
{
    public static TimeSpan Ttl { get; } = TimeSpan.FromSeconds(10);

    /// <param name="hadWrongClock">Whether the clock of a server was wrong between two times. A lock may then expire early.</param>
    public static IEnumerable<string> FindProblems(IEnumerable<LockGrant> grants, Func<TimeSpan, TimeSpan, bool> hadWrongClock)
    {
        var ordered = grants.OrderBy(grant => grant.Index).ToList();
        foreach (var grant in ordered.Where(grant => grant.AnsweredId != grant.AskedId))
            yield return $"An answer names another holder: {grant}";

        foreach (var (first, next) in ordered.Zip(ordered.Skip(1)))
        {
            var isReleased = first.ReleasedAt < next.Attempt.Ended;
            var isExpired = next.Attempt.Ended - first.Attempt.Began >= Ttl;
            if (!isReleased && !isExpired && !hadWrongClock(first.Attempt.Began, next.Attempt.Ended))
                yield return $"A lock had two holders: {first} and {next}";
        }
    }
}
