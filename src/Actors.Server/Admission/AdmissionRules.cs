namespace Actors.Server.Admission;

/// <summary>How many submissions a server accepts at once.</summary>
internal static class AdmissionRules
{
    /// <summary>A server that is slow to answer accepts this many times fewer submissions at once.</summary>
    private const int StrainedShare = 8;

    /// <summary>How many accepted submissions may wait for their placement. Never zero, so that a busy region still makes progress.</summary>
    /// <param name="options">The limits of an idle server.</param>
    /// <param name="delay">How long work waits for a thread now.</param>
    public static int MaxUnplaced(AdmissionOptions options, TimeSpan delay) =>
        delay < options.MaxDelay ? options.MaxUnplaced : Math.Max(1, options.MaxUnplaced / StrainedShare);

    /// <summary>Whether a submission would wait in vain: it is better rejected at once than after a long time.</summary>
    /// <param name="waiting">How many wait before it.</param>
    /// <param name="pace">The average time from one placement to the next.</param>
    /// <param name="patience">How long it may wait.</param>
    public static bool IsHopeless(int waiting, TimeSpan pace, TimeSpan patience) => waiting * pace > patience * 2;

    /// <summary>When a rejected caller should try again: once those before it had their turns. Whole seconds, as HTTP has it.</summary>
    /// <param name="options">The longest time.</param>
    /// <param name="waiting">How many submissions wait.</param>
    /// <param name="pace">The average time from one placement to the next.</param>
    public static TimeSpan RetryAfter(AdmissionOptions options, int waiting, TimeSpan pace) =>
        TimeSpan.FromSeconds(Math.Clamp(Math.Ceiling(waiting * pace.TotalSeconds), 1, options.MaxRetryAfter.TotalSeconds));
}
