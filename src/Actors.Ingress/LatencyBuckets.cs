namespace Actors.Ingress;

/// <summary>A histogram of durations. The first bucket ends at 0.5 ms, and each further one 41 % later than the one before.</summary>
public static class LatencyBuckets
{
    public const int Count = 40;

    private const double FirstLimitMs = 0.5;

    public static int IndexOf(TimeSpan duration) =>
        (int)Math.Clamp(Math.Ceiling(2 * Math.Log2(duration.TotalMilliseconds / FirstLimitMs)), 0, Count - 1);

    /// <summary>The time in milliseconds within which 95 % of the requests were answered; null without requests.</summary>
    public static double? Percentile95(IReadOnlyList<float> buckets)
    {
        ArgumentNullException.ThrowIfNull(buckets);
        var left = 0.95 * buckets.Sum();
        for (var i = 0; i < buckets.Count; i++)
        {
            if (buckets[i] > 0 && buckets[i] >= left) return FirstLimitMs * Math.Pow(2, (i - 1 + (left / buckets[i])) / 2);
            left -= buckets[i];
        }

        return null;
    }
}
