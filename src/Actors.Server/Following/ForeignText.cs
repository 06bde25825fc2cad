namespace Actors.Server.Following;

/// <summary>Prepares text from repositories, tasks and other servers for records, logs and terminals.</summary>
public static class ForeignText
{
    private const int MaxLength = 500;

    /// <summary>One line of at most 500 characters, without control characters.</summary>
    public static string Line(string text)
    {
        var line = string.Join(' ', string.Concat(text.Take(4 * MaxLength).Select(c => char.IsControl(c) ? ' ' : c)).Split(' ', StringSplitOptions.RemoveEmptyEntries));
        return Cut(line, MaxLength);
    }

    public static string Cut(string text, int length) => text.Length <= length ? text : $"{text[..(char.IsHighSurrogate(text[length - 2]) ? length - 2 : length - 1)]}…";
}
