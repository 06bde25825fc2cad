namespace Actors.Contracts.Serialization;

/// <summary>
/// Carries deadlines from one machine to another as the time that is left, because their clocks may differ. Within the scope of <see cref="By"/>, messages are
/// written with the time left by the sender's clock, and read with a deadline by the receiver's.
/// </summary>
public static class WireClock
{
    [ThreadStatic]
    private static TimeProvider? _time;

    /// <summary>Writes and reads deadlines by this clock until the scope is disposed, on this thread.</summary>
    public static Scope By(TimeProvider time)
    {
        var scope = new Scope(_time);
        _time = time;
        return scope;
    }

    /// <summary>The time left until a deadline; null when nothing is sent.</summary>
    public static TimeSpan? Left(DateTimeOffset deadline) => _time is { } time ? deadline - time.GetUtcNow() : null;

    /// <summary>The deadline by the clock of this machine.</summary>
    /// <param name="left">What the sender wrote; null if it wrote none, so that its clock must be trusted.</param>
    /// <param name="sent">The deadline by the sender's clock.</param>
    public static DateTimeOffset Deadline(TimeSpan? left, DateTimeOffset sent)
    {
        if (left is not { } span || _time is not { } time)
            return sent;
        var now = time.GetUtcNow();
        return span < DateTimeOffset.MaxValue - now ? now + span : DateTimeOffset.MaxValue;
    }

    /// <summary>Ends the use of a clock.</summary>
    public readonly ref struct Scope
    {
        private readonly TimeProvider? _before;

        internal Scope(TimeProvider? before) => _before = before;

        /// <summary>Returns to the clock before.</summary>
        public void Dispose() => _time = _before;
    }
}
