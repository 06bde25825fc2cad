using Actors.Machine;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Actors.Client.Tasks;

/// <summary>Reads what a program said last before it failed: mostly the reason.</summary>
internal static partial class ErrorOutput
{
    private const int MaxLength = 300;

    /// <summary>Frameworks write stack traces of hundreds of lines.</summary>
    private const int TailBytes = 64 * 1024;

    /// <summary>The exception of a final stack trace, or else the last line of stderr; null when there is neither.</summary>
    public static string? FindReason(string logs, string task)
    {
        var errors = ReadTail(logs, task + ".stderr");

        // Logging frameworks and containers with a terminal write their stack traces to stdout.
        var reason = errors.Length > 0
            ? StackTraces.FindException(errors) ?? errors.LastOrDefault(line => !PostgresDetail().IsMatch(line), errors[^1]).Trim()
            : StackTraces.FindException(ReadTail(logs, task + ".stdout"));
        return reason is not { Length: > MaxLength } ? reason : reason[..(char.IsHighSurrogate(reason[MaxLength - 2]) ? MaxLength - 2 : MaxLength - 1)] + "…";
    }

    private static string[] ReadTail(string logs, string name)
    {
        try
        {
            using var directory = HeldDirectory.Open(Path.GetDirectoryName(logs)!, logs, out _);
            if (directory is null || RotatedLog.Indexes(directory.Path, name) is not [.., var latest]) return [];
            using var file = PlainFiles.OpenToRead(directory.At(string.Create(CultureInfo.InvariantCulture, $"{name}.{latest}")));
            if (file is null) return [];
            var length = RandomAccess.GetLength(file);
            var tail = new byte[Math.Min(length, TailBytes)];
            var read = RandomAccess.Read(file, tail, length - tail.Length);
            var text = Escapes().Replace(Encoding.UTF8.GetString(tail, 0, read).Replace('\t', ' '), "");
            return [.. text.Split('\n').Select(line => line.TrimEnd()).Where(line => line.Length > 0)];
        }
        catch (IOException)
        {
            // The directory is being removed: the exit code has to do.
            return [];
        }
    }

    [GeneratedRegex(@"\x1b\[[0-9;?]*[A-Za-z]|[\x00-\x09\x0b-\x1f]")]
    private static partial Regex Escapes();

    // These lines follow an error of psql.
    [GeneratedRegex(@"^(LINE [0-9]+: |(DETAIL|HINT|QUERY|CONTEXT):  | +\^$)")]
    private static partial Regex PostgresDetail();
}
