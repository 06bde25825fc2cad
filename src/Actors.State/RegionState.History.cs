using Actors.Contracts.Collections;
using Actors.Contracts.Operators;

namespace Actors.State;

/// <content>The identity of the history that led to this state.</content>
public sealed partial class RegionState
{
    /// <summary>
    /// The latest terms without a gap, the oldest first. Servers may differ in how far back they know them, so applying an event must not depend on it.
    /// </summary>
    internal EquatableList<TermStart> Terms { get; init; } = [];

    public LogPoint PointAt(ulong index) => new(index, Terms.LastOrDefault(term => term.FirstIndex <= index)?.At);

    /// <summary>The first events of the latest terms. A state that has reached one of their indexes without passing that point has another history.</summary>
    public IReadOnlyList<LogPoint> ListTermStarts(int count) => [.. Terms.TakeLast(count).Select(term => new LogPoint(term.FirstIndex, term.At))];

    /// <summary>Whether a point is in the past of this state. Only its index counts if either side does not know its term.</summary>
    public bool HasPassed(LogPoint point)
    {
        if (point.Index > Index) return false;
        var own = PointAt(point.Index);
        return own.TermStartedAt is null || point.TermStartedAt is null || own == point;
    }
}

/// <param name="At">Identifies the term. Its number does not, because a restored server counts on from an earlier one.</param>
internal sealed record TermStart(ulong FirstIndex, DateTimeOffset At)
{
    internal const int Remembered = 1000;
}
