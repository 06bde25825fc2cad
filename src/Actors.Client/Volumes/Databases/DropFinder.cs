using System.Globalization;
using System.Text.RegularExpressions;

namespace Actors.Client.Volumes.Databases;

/// <summary>
/// A recovery to a time applies all records before the first later commit. Those of <c>DROP DATABASE</c> destroy the database before their commit.
/// This reads the output of <c>pg_waldump</c>, and finds where such a statement begins.
/// </summary>
internal sealed partial class DropFinder(DateTimeOffset to)
{
    /// <summary>For <c>grep -E</c>: the ends of transactions, and changes of <c>pg_database</c>.</summary>
    public const string Filter = "desc: (COMMIT|ABORT|(INPLACE|DELETE) .* rel 1664/0/1262 )";

    private string? _invalidation;
    private bool _isAfterTime;

    /// <summary>The position of the first record that must not be applied, or null if the time is a safe target.</summary>
    public string? Position { get; private set; }

    public void Read(string line)
    {
        if (_isAfterTime || Record().Match(line) is not { Success: true, Groups: var record }) return;
        switch (record["kind"].Value)
        {
            case "INPLACE":
                _invalidation = record["position"].Value;
                break;
            case "DELETE":
                Position ??= _invalidation ?? record["position"].Value;
                break;
            case var _ when DateTimeOffset.TryParse(record["time"].Value, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time):
                _isAfterTime = time > to;
                if (!_isAfterTime) Position = _invalidation = null;
                break;
        }
    }

    [GeneratedRegex(
        "lsn: (?<position>[0-9A-F]+/[0-9A-F]+), .*?desc: (?<kind>[A-Z]+)(.*?(?<time>[0-9-]{10} [0-9:.]{8,15}))?", RegexOptions.ExplicitCapture)]
    private static partial Regex Record();
}
