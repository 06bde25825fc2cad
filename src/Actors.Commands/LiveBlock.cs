using System.Text;
using System.Text.RegularExpressions;
using Actors.Commands.Terminal;

namespace Actors.Commands;

/// <summary>Lines at the end of a terminal's output that are replaced in place.</summary>
internal sealed partial class LiveBlock(CliContext cli)
{
    private IReadOnlyList<string> _shown = [];

    /// <summary>Replaces the lines by these, cut to the terminal's size: a line that wraps could not be replaced exactly.</summary>
    public void Show(IEnumerable<string> lines)
    {
        var (width, height) = cli.TerminalSize();
        var text = Erase(width);
        _shown = [.. lines.Take(Math.Max(1, height - 1)).Select(line => Cut(Printable.Of(line, keepsColors: true), width - 1))];
        foreach (var line in _shown)
            text.Append(line).Append('\n');
        cli.Screen.Write(text);
        cli.Screen.Flush();
    }

    /// <summary>Removes the lines.</summary>
    public void Clear() => Show([]);

    // A terminal that became narrower has wrapped the lines that it shows.
    private StringBuilder Erase(int width)
    {
        var rows = _shown.Sum(line => Math.Max(1, (Escapes().Replace(line, "").Length + width - 1) / width));
        return new StringBuilder(rows == 0 ? "" : $"\r\e[{rows}A\e[J");
    }

    private static string Cut(string line, int width)
    {
        var text = new StringBuilder();
        var room = width;
        var position = 0;
        foreach (var escape in Escapes().EnumerateMatches(line))
        {
            Append(line.AsSpan(position, escape.Index - position));
            text.Append(line, escape.Index, escape.Length);
            position = escape.Index + escape.Length;
        }

        Append(line.AsSpan(position));
        return text.ToString();

        void Append(ReadOnlySpan<char> part)
        {
            if (room <= 0)
                return;
            if (part.Length <= room)
                text.Append(part);
            else
                text.Append(part[..(room - 1)]).Append('…');
            room -= part.Length;
        }
    }

    [GeneratedRegex(@"\e\[[0-9;]*m")]
    private static partial Regex Escapes();
}
