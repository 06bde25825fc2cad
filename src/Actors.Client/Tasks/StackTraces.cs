using System.Text.RegularExpressions;

namespace Actors.Client.Tasks;

/// <summary>Finds the exception in the stack trace with which a program of .NET, Java, Python, Node or Go has ended.</summary>
internal static partial class StackTraces
{
    /// <summary>Python writes the exception last, and its message may have several lines.</summary>
    private const int MaxPythonLines = 6;

    /// <summary>The exception and its message, with its innermost cause; null: the lines do not end with a stack trace.</summary>
    /// <param name="lines">With their indentation, and without empty ones.</param>
    public static string? FindException(string[] lines)
    {
        var header = Array.FindLastIndex(lines, Header().IsMatch);
        var python = Array.FindLastIndex(lines, line => line.EndsWith("Traceback (most recent call last):", StringComparison.Ordinal));
        var raised = python < 0 ? -1 : Array.FindIndex(lines, python + 1, line => !char.IsWhiteSpace(line[0]));
        if (raised >= 0 && raised >= header && lines.Length - raised <= MaxPythonLines) return lines[raised];
        if (header < 0 || !Trace().IsMatch(lines[^1])) return null;

        var exception = Header().Match(lines[header]).Groups["text"].Value;

        // Since .NET 10, the message of a failure that ends the process has a line of its own.
        if (exception == "Process terminated." && lines.ElementAtOrDefault(header + 1) is { } message && !Trace().IsMatch(message)) exception += $" {message}";
        var cause = lines.Skip(header + 1).Select(line => Cause().Match(line)).LastOrDefault(match => match.Success);
        return cause is null ? exception : $"{exception.TrimEnd('.')}. Caused by {cause.Groups["text"].Value}";
    }

    [GeneratedRegex("""
        ^(?:
          (?:Unhandled[ ][Ee]xception[.:]|Exception[ ]in[ ]thread[ ]"[^"]*")[ ](?<text>.+)
          | (?<text>(?:panic:[ ]|fatal[ ]error:[ ]|Process[ ]terminated\.|Stack[ ]overflow\.|Out[ ]of[ ]memory\.).*)
          | (?<text>[\w.$]*(?:Exception|Error)(?:[ ]\[\w+\]|[ ]\(0x\w+\))?(?::[ ].*)?)
        )$
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Header();

    [GeneratedRegex(@"^(?:Caused by:|\s*--->) (?<text>.+)$")]
    private static partial Regex Cause();

    // Frames, and what runtimes, shells, launchers, Npgsql and SqlClient write after them.
    [GeneratedRegex(@"^(?:\s+(?:at |\.\.\. |--- |\S+\.(?:go|s):\d+)|\}$|Node\.js v|exit status \d+$|npm (?:ERR!|error) )|Aborted(?: \(core dumped\))?$"
        + @"|^(?:\s+Routine: |ClientConnectionId|Error Number:|Routing Destination:)")]
    private static partial Regex Trace();
}
