namespace Actors.Commands.Allocations;

/// <summary>Recognizes log entries of several lines, such as exceptions with their stack traces.</summary>
internal static class LogEntries
{
    /// <summary>The longest exception message that is recognized without indentation.</summary>
    private const int MaxMessageLines = 10;

    /// <summary>The index of the first line of the entry that contains a line.</summary>
    public static int FindStart(IReadOnlyList<string> lines, int index)
    {
        var start = index;
        while (true)
        {
            var last = start;
            while (start > 0 && IsContinuation(lines[start]))
                start--;
            var precedesStackTrace = start < last && IsFrame(lines[start + 1]);
            if (!precedesStackTrace)
                return start;

            // An inner exception is indented, so the search goes on from there.
            start = FindExceptionName(lines, start);
        }
    }

    // A message can have several lines, as those of Npgsql do.
    private static int FindExceptionName(IReadOnlyList<string> lines, int endOfMessage)
    {
        var earliest = Math.Max(0, endOfMessage - MaxMessageLines);
        for (var index = endOfMessage; index >= earliest && !IsFrame(lines[index]); index--)
        {
            if (lines[index].Contains("Exception", StringComparison.Ordinal))
                return index;
        }

        return endOfMessage;
    }

    private static bool IsContinuation(string line) => line is [' ' or '\t', ..] || line.StartsWith("--- End of ", StringComparison.Ordinal);

    private static bool IsFrame(string line) => line.TrimStart().StartsWith("at ", StringComparison.Ordinal);
}
