using System.Text;

namespace Actors.Deploy.Jobs;

/// <summary>Reads <c>.env</c> files: <c>NAME=value</c> in each line, with or without quotes. Quoted values may have several lines.</summary>
public static class EnvFile
{
    /// <exception cref="DeployException">A line is no variable: the message names it.</exception>
    public static IReadOnlyDictionary<string, string> Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var variables = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value, _) in Entries(text, escapesDollars: false))
            variables[name] = value;
        return variables;
    }

    /// <summary>The variables in the order of the file.</summary>
    /// <param name="escapesDollars">A dollar sign in single quotes or after a backslash becomes <c>$$</c>, for a caller that replaces references.</param>
    internal static IEnumerable<(string Name, string Value, int Line)> Entries(string text, bool escapesDollars)
    {
        text = text.TrimStart('\uFEFF').ReplaceLineEndings("\n");
        var line = 1;
        for (var position = 0; position < text.Length;)
        {
            var end = text.IndexOf('\n', position) is >= 0 and var found ? found : text.Length;
            var content = text[position..end].Trim();
            if (content.Length == 0 || content[0] == '#')
            {
                (position, line) = (end + 1, line + 1);
                continue;
            }

            var equals = text.IndexOf('=', position, end - position);
            var name = equals < 0 ? "" : text[position..equals].Trim();
            if (name.StartsWith("export ", StringComparison.Ordinal))
                name = name["export ".Length..].TrimStart();
            if (name.Length == 0 || name.Any(char.IsWhiteSpace))
                throw new DeployException($"Line {line}: expected NAME=value, found \"{(content.Length > 20 ? content[..20] + "…" : content)}\".");
            var start = equals + 1;
            while (start < end && text[start] is ' ' or '\t')
                start++;
            if (start < end && text[start] is '"' or '\'')
            {
                var (value, after) = Quoted(text, start, line, escapesDollars);
                yield return (name, value, line);
                end = text.IndexOf('\n', after) is >= 0 and var next ? next : text.Length;
            }
            else
            {
                var comment = text.IndexOf(" #", start, end - start, StringComparison.Ordinal);
                yield return (name, text[start..(comment < 0 ? end : comment)].Trim(), line);
            }

            line += text.AsSpan(position, end - position).Count('\n') + 1;
            position = end + 1;
        }
    }

    private static (string Value, int After) Quoted(string text, int start, int line, bool escapesDollars)
    {
        var quote = text[start];
        var value = new StringBuilder();
        for (var i = start + 1; i < text.Length; i++)
        {
            if (text[i] == quote)
                return (value.ToString(), i + 1);
            if (escapesDollars && (quote == '\'' ? text[i] == '$' : text.AsSpan(i).StartsWith("\\$")))
                value.Append('$');
            if (quote == '\'' || text[i] != '\\' || i + 1 == text.Length)
                value.Append(text[i]);
            else
                value.Append(text[++i] switch { 'n' => '\n', 'r' => '\r', 't' => '\t', var other => other });
        }

        throw new DeployException($"Line {line}: a quote is opened and never closed.");
    }
}
