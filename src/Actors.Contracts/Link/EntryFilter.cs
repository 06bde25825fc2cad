namespace Actors.Contracts.Link;

/// <summary>Finds the entries of one log that contain a text, in any case. An entry is a line with the indented lines that follow it.</summary>
/// <typeparam name="T">A line.</typeparam>
/// <param name="search">The text; null: every entry matches.</param>
/// <param name="accept">Receives each line of an entry that matches.</param>
public sealed class EntryFilter<T>(string? search, Action<T> accept)
{
    /// <summary>The most lines of an entry that are kept before its match.</summary>
    private const int MaxLines = 200;

    private readonly List<T> _pending = [];
    private bool _matches;

    /// <summary>Reads the next line of the log.</summary>
    public void Add(T line, string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        if (text is not [' ' or '\t', ..])
        {
            _pending.Clear();
            _matches = false;
        }

        _matches = _matches || text.Contains(search ?? "", StringComparison.OrdinalIgnoreCase);
        if (_matches)
        {
            _pending.ForEach(accept);
            _pending.Clear();
            accept(line);
        }
        else if (_pending.Count < MaxLines)
        {
            _pending.Add(line);
        }
    }
}
