namespace Actors.Contracts.Jobs;

/// <summary>In a template with <c>env = true</c>, quotes inside a value are removed, as in Nomad. Whoever writes <c>OPTIONS={"mode":"fast"}</c> does not expect that.</summary>
public static class VariableQuotes
{
    /// <summary>What keeps the quotes.</summary>
    public const string Advice = "put the whole value in quotes, such as NAME='{\"mode\":\"fast\"}', or pass it to toJSON";

    /// <summary>The names of the variables whose values begin without a quote and lose some.</summary>
    /// <param name="text">Lines of the form <c>NAME=value</c>.</param>
    public static IReadOnlyList<string> FindLosses(string text)
    {
        var names = new List<string>();
        foreach (var line in text.Split('\n', StringSplitOptions.TrimEntries).Where(line => !line.StartsWith('#')))
        {
            if (line.Split('=', 2, StringSplitOptions.TrimEntries) is [var name, [not ('"' or '\'' or '#'), ..] value] && HasQuotedPart(value))
                names.Add(name.Split(' ')[^1]);
        }

        return names;
    }

    private static bool HasQuotedPart(string value)
    {
        var comment = value.IndexOf(" #", StringComparison.Ordinal);
        return "\"'".Any(quote => value.IndexOf(quote) is var first and >= 0 && (comment < 0 || first < comment) && value.LastIndexOf(quote) > first);
    }
}
