namespace Actors.Contracts.Link;

/// <summary>All nodes measure at the same moments, so that servers can act on fresh samples of all of them.</summary>
public static class UsageClock
{
    /// <summary>The time until the clock shows a multiple of the interval. A timer that fires early does not get the same moment again.</summary>
    public static TimeSpan UntilNext(DateTimeOffset now, TimeSpan interval)
    {
        var left = TimeSpan.FromTicks(interval.Ticks - (now.UtcTicks % interval.Ticks));
        return left < interval / 4 ? left + interval : left;
    }
}
