using System.Globalization;

namespace Actors.Contracts.Text;

/// <summary>Writes names into commands that people copy to a shell.</summary>
public static class ShellWord
{
    /// <summary>The text as one word that the shell does not evaluate. Text without special characters stays as it is.</summary>
    public static string Quote(string text)
    {
        if (text.Length > 0 && text.All(character => char.IsLetterOrDigit(character) || "-_./:@=+,%".Contains(character)))
            return text;

        // A terminal acts on control characters, also between quotes.
        return text.Any(char.IsControl)
            ? $"$'{string.Concat(text.Select(Escape))}'"
            : $"'{text.Replace("'", "'\\''", StringComparison.Ordinal)}'";
    }

    /// <summary>The arguments of <c>pbm</c> that name a job or a variable.</summary>
    public static string InNamespace(string ofNamespace, string name) =>
        ofNamespace is "" or JobId.DefaultNamespace ? Quote(name) : $"-namespace {Quote(ofNamespace)} {Quote(name)}";

    private static string Escape(char character) => character switch
    {
        '\'' or '\\' => $"\\{character}",
        _ when char.IsControl(character) => string.Create(CultureInfo.InvariantCulture, $"\\u{(int)character:x4}"),
        _ => character.ToString(),
    };
}
