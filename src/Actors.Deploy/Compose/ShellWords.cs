using System.Text;

namespace Actors.Deploy.Compose;

/// <summary>Splits and joins commands with the quotes of a POSIX shell.</summary>
internal static class ShellWords
{
    /// <returns>The words, or null if a quote is never closed.</returns>
    public static List<string>? Split(string command)
    {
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

            var isEscape = character == '\\' && i + 1 < command.Length && (quote is null || (quote == '"' && command[i + 1] is '"' or '\\' or '$' or '`' or '\n'));
            if (isEscape && command[++i] == '\n')
                continue;
            word ??= new StringBuilder();
            if (isEscape)
                word.Append(command[i]);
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
