using Actors.Contracts;

namespace Actors.Client.Link;

/// <summary>
/// How long to wait before connecting again. The waits are random, up to a limit that doubles from 3 s to 30 s: thousands of clients that
/// lost their server at once come back spread over seconds. (After 50 to 100 ms, they once kept the servers so busy that nobody got in.)
/// </summary>
/// <param name="Failures">In a row.</param>
internal sealed record LinkBackoff(int Failures)
{
    private static readonly Backoff Limit = new(TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(30));
    private static readonly TimeSpan Least = TimeSpan.FromMilliseconds(100);

    /// <summary>Nothing failed yet, or the last connection proved stable.</summary>
    public static LinkBackoff Fresh { get; } = new(0);

    /// <summary>One more failure, and the wait after it.</summary>
    /// <param name="random">0 to 1.</param>
    /// <param name="retryAfter">The wait that the server asked for; zero: none.</param>
    public (LinkBackoff Next, TimeSpan Wait) Fail(double random, TimeSpan retryAfter = default)
    {
        // The server spreads its clients itself.
        if (retryAfter > TimeSpan.Zero) return (this, retryAfter * (1 + (0.2 * random)));

        return (new LinkBackoff(Failures + 1), Least + ((Limit.Delay(Failures) - Least) * random));
    }
}
