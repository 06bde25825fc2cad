using System.Text;
using System.Text.RegularExpressions;

namespace Actors.Machine;

/// <summary>Finds the comments of HCL and HOCON. What looks like one inside a string or a heredoc is data.</summary>
internal static partial class Comments
{
    /// <summary>A copy of a file with blanks in place of its comments. Line breaks stay.</summary>
    public static byte[] Blank(ReadOnlySpan<byte> file)
    {
        // Latin-1 has a character for every byte, and all syntax is ASCII.
        var text = Encoding.Latin1.GetString(file);
        var blanked = file.ToArray();

        // The strings and braces that are open. A string may contain ${…}, and that again strings.
        var open = new Stack<char>();
        for (var at = 0; at < text.Length;)
        {
            if (open.TryPeek(out var inner) && inner == '"')
            {
                at = ReadInString(text, at, open);
            }
            else if (FindEndOfComment(text, at) is { } end)
            {
                for (; at < end; at++)
                    if (text[at] != '\n') blanked[at] = (byte)' ';
            }
            else
            {
                at = ReadInCode(text, at, open);
            }
        }

        return blanked;
    }

    private static int? FindEndOfComment(string text, int at) => text.AsSpan(at) switch
    {
        ['#', ..] or ['/', '/', ..] => After(text, "\n", at),
        ['/', '*', ..] => After(text, "*/", at + 2),
        _ => null,
    };

    private static int ReadInString(string text, int at, Stack<char> open)
    {
        switch (text.AsSpan(at))
        {
            case ['\\', ..]:
                return at + 2;
            case ['$', '$', '{', ..] or ['%', '%', '{', ..]:
                return at + 3;
            case ['$' or '%', '{', ..]:
                open.Push('{');
                return at + 2;
            case ['"', ..]:
                open.Pop();
                break;
        }

        return at + 1;
    }

    private static int ReadInCode(string text, int at, Stack<char> open)
    {
        switch (text.AsSpan(at))
        {
            case ['"', '"', '"', ..]:
                return After(text, "\"\"\"", at + 3);
            case ['<', '<', ..] when Heredoc().Match(text, at) is { Success: true } heredoc:
                return at + heredoc.Length;
            case ['"' or '{', ..]:
                open.Push(text[at]);
                break;
            case ['}', ..]:
                open.TryPop(out _);
                break;
        }

        return at + 1;
    }

    private static int After(string text, string end, int from) =>
        text.IndexOf(end, from, StringComparison.Ordinal) is >= 0 and var found ? found + end.Length : text.Length;

    [GeneratedRegex(@"\G<<-?(?<mark>[^\s<]+)[ \t]*\r?\n.*?(^[ \t]*\k<mark>[ \t]*\r?$|\z)", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Heredoc();
}
