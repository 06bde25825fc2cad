using System.Text;

namespace Actors.Deploy.Compose;

/// <summary>Splits commands as Docker Compose does, and joins them for a POSIX shell.</summary>
public static class ShellWords
{
    /// <param name="isCut">An operator of shells ends the command early.</param>
    /// <returns>The words, or null if a quote is never closed.</returns>
    public static List<string>? Split(string command, out bool isCut)
    {
        isCut = false;
        var words = new List<string>();
        StringBuilder? word = null;
        char? quote = null;
        for (var i = 0; i < command.Length; i++)
        {
            var character = command[i];
            if (quote is null && char.IsWhiteSpace(character))
            {
                if (word is not null)
                    words.Add(word.ToString());
                word = null;
                continue;
            }

            isCut = quote is null && character is ';' or '&' or '|' or '<' or '>';
            if (isCut)
            {
                // The 2 of 2>&1.
                word = character == '>' && word is { Length: 1 } && char.IsAsciiDigit(word[0]) ? null : word;
                break;
            }

            var isEscape = character == '\\' && i + 1 < command.Length && quote != '\'';
            word ??= new StringBuilder();
            if (isEscape)
                word.Append(command[++i] switch { 'n' => '\n', 't' => '\t', var other => other });
            else if (character == quote)
                quote = null;
            else if (quote is null && character is '"' or '\'')
                quote = character;
            else
                word.Append(character);
        }

        return quote is not null ? null : word is null ? words : [.. words, word.ToString()];
    }

    public static string Join(IEnumerable<string> words) => string.Join(' ', words.Select(word => $"'{word.Replace("'", "'\\''", StringComparison.Ordinal)}'"));
}
