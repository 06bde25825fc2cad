namespace Actors.JobSpec.Syntax;

/// <summary>Conflicts that git leaves in files.</summary>
public static class MergeConflict
{
    private const string Ours = "<<<<<<< ";
    private const string Border = "=======";
    private const string Theirs = ">>>>>>> ";

    /// <returns>The position of the first one, or -1.</returns>
    public static int Find(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return FindLine(text, Ours, 0) is >= 0 and var start && FindLine(text, Border, start) is >= 0 and var border && FindLine(text, Theirs, border) >= 0 ? start : -1;
    }

    private static int FindLine(string text, string mark, int from)
    {
        for (var at = text.IndexOf(mark, from, StringComparison.Ordinal); at >= 0; at = text.IndexOf(mark, at + 1, StringComparison.Ordinal))
            if (at == 0 || text[at - 1] == '\n') return at;
        return -1;
    }
}
