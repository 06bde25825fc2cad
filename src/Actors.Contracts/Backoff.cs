namespace Actors.Contracts;

/// <summary>A delay that doubles up to a limit.</summary>
/// <param name="First">The delay before the first retry.</param>
/// <param name="Longest">The limit.</param>
public readonly record struct Backoff(TimeSpan First, TimeSpan Longest)
{
    /// <summary>The delay after a number of earlier retries.</summary>
    public TimeSpan Delay(int retries) => TimeSpan.FromTicks((long)Math.Min(Math.ScaleB(First.Ticks, retries), Longest.Ticks));

    /// <summary>The delay that follows another one.</summary>
    public TimeSpan After(TimeSpan previous) => (this with { First = previous }).Delay(1);
}
