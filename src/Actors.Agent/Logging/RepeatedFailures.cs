namespace Actors.Agent.Logging;

/// <summary>Limits how often the log shows the same exception: a full disk or a missing server makes some libraries log one with every request.</summary>
internal sealed class RepeatedFailures(TimeProvider time)
{
    /// <summary>Of exceptions that are remembered, each with a few kilobytes.</summary>
    private const int Limit = 100;

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Failure> _failures = new(StringComparer.Ordinal);

    /// <param name="category">The logger that reports the exception.</param>
    /// <param name="exception">Same as an earlier one if type, message and stack trace are equal.</param>
    /// <param name="omitted">How often it was left out since it was last shown.</param>
    /// <returns>Whether to show it: at most once a minute.</returns>
    public bool ShouldShow(string category, Exception exception, out int omitted)
    {
        var key = $"{category}\n{exception}";
        var now = time.GetUtcNow();
        lock (_gate)
        {
            if (_failures.TryGetValue(key, out var known) && now - known.Shown < Interval)
            {
                known.Omitted++;
                omitted = 0;
                return false;
            }

            omitted = known?.Omitted ?? 0;
            if (_failures.Count >= Limit)
                _failures.Clear();
            _failures[key] = new Failure(now);
            return true;
        }
    }

    private sealed class Failure(DateTimeOffset shown)
    {
        public DateTimeOffset Shown { get; } = shown;

        public int Omitted { get; set; }
    }
}
