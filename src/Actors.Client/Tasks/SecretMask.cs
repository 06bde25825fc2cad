using System.Collections.Concurrent;

namespace Actors.Client.Tasks;

/// <summary>Keeps the values of a task's variables out of its events, which reach alerts and readers who may not see its logs.</summary>
/// <param name="shortestSecret">Shorter values are mostly settings such as <c>true</c> or a port, and occur in any text.</param>
internal sealed class SecretMask(int shortestSecret = 6)
{
    private readonly ConcurrentDictionary<string, bool> _values = new(StringComparer.Ordinal);

    // An event has one line, so each line of a value counts.
    public void Add(IEnumerable<string> values)
    {
        var lines = values.SelectMany(value => value.Split('\n', StringSplitOptions.TrimEntries));
        foreach (var line in lines.Where(line => line.Length >= shortestSecret)) _values[line] = true;
    }

    public string Apply(string text) =>
        _values.Keys.OrderByDescending(value => value.Length).Aggregate(text, (masked, value) => masked.Replace(value, "***", StringComparison.Ordinal));
}
