using System.Security.Cryptography;
using System.Text;
using Actors.Server.Following;

namespace Actors.Api.Alerts;

/// <summary>Decides which findings are new, and when they are sent. However many there are, a message has a limited size and follows the last one after the interval.</summary>
internal static class AlertQueue
{
    public const int MaxListed = 100;

    private const int MaxReason = 1000;

    /// <summary>How often the pause doubles while alerts have no new topic.</summary>
    private const int MaxDoublings = 4;

    /// <summary>Failures come together. The first one waits for the others.</summary>
    private static readonly TimeSpan Gather = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan KeepLocal = TimeSpan.FromDays(90);

    /// <summary>Queues what was not reported yet, and forgets what is over.</summary>
    /// <param name="ended">The result of <see cref="AlertRules.Ended"/>.</param>
    /// <param name="lasted">How long this leader has seen a finding.</param>
    public static AlertLedger Record(AlertLedger ledger, IEnumerable<Finding> findings, IEnumerable<string> ended, Func<Finding, TimeSpan> lasted, DateTimeOffset now)
    {
        var reported = new SortedDictionary<string, long>(ledger.Reported.Where(known => known.Value > now.ToUnixTimeSeconds()).ToDictionary(), StringComparer.Ordinal);
        foreach (var key in ended) reported.Remove(Hash(key));
        var waiting = ledger.Waiting.ToList();
        foreach (var finding in findings.DistinctBy(finding => finding.Key))
        {
            var key = Hash(finding.Key);
            if (ledger.Reported.TryGetValue(key, out var until))
            {
                reported[key] = until;
            }
            else if (lasted(finding) >= finding.Delay)
            {
                reported[key] = finding.IsLocal ? (now + KeepLocal).ToUnixTimeSeconds() : 0;
                var alert = finding.Describe();
                Add(waiting, alert with { Reason = ForeignText.Cut(alert.Reason, MaxReason), Time = now });
            }
        }

        return ledger with { Reported = reported, Waiting = waiting };
    }

    /// <summary>The ledger with an attempt to send <see cref="AlertLedger.Sending"/> now; null: none is due.</summary>
    public static AlertLedger? Attempt(AlertLedger ledger, AlertSettings settings, DateTimeOffset now, Func<string> newId)
    {
        // The clock of an earlier leader may have been far ahead.
        bool HasPassed(DateTimeOffset? since, TimeSpan time) => since is not { } at || (now - at).Duration() >= time;

        if (!HasPassed(ledger.AttemptedAt, settings.Interval)) return null;
        if (ledger.Sending is not null) return ledger with { AttemptedAt = now };
        if (ledger.Waiting is not [{ Listed: [var first, ..] }, ..] || !HasPassed(first.Time, Gather < settings.Interval ? Gather : settings.Interval)) return null;

        // Nodes that fall silent together are marked down one by one, about nine a minute of 100, and a periodic job can fail every minute.
        var topics = ledger.Waiting.SelectMany(group => group.Listed).Select(alert => alert.Kind == AlertKind.NodeLost ? "nodes" : Hash($"{alert.Kind.Name} {alert.Namespace} {alert.Subject}")).Distinct().ToList();
        var pause = settings.Interval * (2 << Math.Min(ledger.Repeats, MaxDoublings - 1));
        var isRepeat = !topics.Except(ledger.Topics).Any() && first.Time - ledger.AttemptedAt < pause;
        return isRepeat && !HasPassed(ledger.AttemptedAt, pause)
            ? null
            : ledger with { Sending = new AlertMessage(newId(), ledger.Waiting), Waiting = [], Topics = isRepeat ? ledger.Topics : topics, Repeats = isRepeat ? ledger.Repeats + 1 : 0, AttemptedAt = now };
    }

    /// <param name="problem">Null: the receiver accepted the message.</param>
    public static AlertLedger Attempted(AlertLedger ledger, string messageId, string? problem, DateTimeOffset now) => ledger.Sending?.Id != messageId ? ledger
        : problem is null ? ledger with { Sending = null, DeliveredAt = now, Problem = "" }
        : ledger with { Problem = problem };

    private static void Add(List<AlertGroup> groups, Alert alert)
    {
        var at = groups.FindIndex(group => group.Kind.Name == alert.Kind.Name);
        if (at < 0) groups.Add(new AlertGroup(alert.Kind, 1, [alert]));
        else groups[at] = groups[at] with { Count = groups[at].Count + 1, Listed = groups[at].Listed.Count < MaxListed ? [.. groups[at].Listed, alert] : groups[at].Listed };
    }

    // 10,000 lost nodes must fit into one record.
    private static string Hash(string key) => Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(key)).AsSpan(0, 9));
}
