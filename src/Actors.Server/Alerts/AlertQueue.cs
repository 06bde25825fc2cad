using System.Security.Cryptography;
using System.Text;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Server.Following;
using Actors.Tls;

namespace Actors.Server.Alerts;

/// <summary>Decides which findings are new, and when they are sent. However many there are, a message has a limited size and follows the last one after the interval.</summary>
public static class AlertQueue
{
    public const int MaxListed = 100;

    private const int MaxReason = 1000;

    /// <summary>The ledger is one record, so the end of further problems is not reported.</summary>
    private const int MaxOpen = 500;

    /// <summary>How many reported causes of one incident are remembered.</summary>
    private const int MaxKeys = 20;

    /// <summary>How many parts of an outage are listed, and how many are remembered.</summary>
    private const int MaxParts = 20;

    private const int MaxCovers = 500;

    private const int RefusalsBeforeShort = 3;

    /// <summary>The limit of the pause, which doubles while alerts have no new topic.</summary>
    private const int MaxPauseIntervals = 16;

    /// <summary>Failures come together. The first one waits for the others.</summary>
    private static readonly TimeSpan Gather = TimeSpan.FromSeconds(5);

    /// <summary>A new outage of a service follows the last message after this time instead of the interval.</summary>
    private static readonly TimeSpan OutageInterval = TimeSpan.FromSeconds(10);

    /// <summary>A service that still fails so long after the cause of its outage has ended has another cause.</summary>
    private static readonly TimeSpan LongestRecovery = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan KeepLocal = TimeSpan.FromDays(90);

    /// <summary>Queues what was not reported yet, and what is over.</summary>
    /// <param name="ended">The result of <see cref="AlertRules.Ended"/>.</param>
    /// <param name="lasted">How long this leader has seen a finding.</param>
    public static AlertLedger Record(AlertLedger ledger, IEnumerable<Finding> findings, IEnumerable<string> ended, Func<Finding, TimeSpan> lasted, DateTimeOffset now)
    {
        var found = findings.SelectMany(finding => finding.Parts.Prepend(finding)).DistinctBy(finding => finding.Key).ToList();
        var over = ended.Select(Hash).ToHashSet();
        var covered = ledger.Open.Values.SelectMany(known => known.Covers).Concat(found.SelectMany(CoversOf)).ToHashSet();
        var kept = ledger.Reported.Where(known => known.Value > now.ToUnixTimeSeconds() && !over.Contains(known.Key));
        var reported = new SortedDictionary<string, long>(kept.ToDictionary(), StringComparer.Ordinal);
        var open = new SortedDictionary<string, OpenIncident>(ledger.Open.ToDictionary(), StringComparer.Ordinal);
        var waiting = ledger.Waiting.ToList();
        foreach (var finding in found)
        {
            var (key, incident) = (Hash(finding.Key), finding.Incident is null ? null : Hash(finding.Incident));
            var known = incident is null ? null : open.GetValueOrDefault(incident);
            if (ledger.Reported.TryGetValue(key, out var until))
            {
                reported[key] = until;
            }
            else if (finding.ExplainedBy.Select(Hash).Any(covered.Contains))
            {
                reported[key] = 0;
            }
            else if (known?.Keys.Contains(key) != true && lasted(finding) >= finding.Delay && !covered.Contains(incident ?? ""))
            {
                reported[key] = finding.IsLocal ? (now + KeepLocal).ToUnixTimeSeconds() : 0;
                var alert = AlertOf(finding, now);
                Add(waiting, alert);
                if (incident is null) continue;
                WithdrawResolution(waiting, incident);
                string[] keys = [.. (known?.Keys ?? []).TakeLast(MaxKeys - 1), key];
                if (known is not null || open.Count < MaxOpen)
                    open[incident] = new OpenIncident(WithoutReason(alert), known?.Since ?? now, keys, finding.Settle);
            }

            // A node can stay lost for long. A service that it no longer explains must get its alerts again.
            if (incident is not null && open.TryGetValue(incident, out var outage))
                open[incident] = outage with { Covers = [.. CoversOf(finding).Take(MaxCovers)], Settle = finding.Settle };
        }

        var lasting = found.Select(finding => finding.Incident).OfType<string>().Select(Hash).ToHashSet();
        var failing = found.Where(finding => finding.IsService).Select(finding => Hash(finding.Incident!)).ToHashSet();
        foreach (var (incident, known) in open.ToList())
        {
            // A local finding may be missing only because this leader does not know it.
            var lasts = lasting.Contains(incident) || (!over.Contains(incident) && known.Keys.Any(reported.ContainsKey));
            var goneSince = lasts ? (DateTimeOffset?)null : known.GoneSince ?? now;
            open[incident] = known with { GoneSince = goneSince };
            var settle = known.Covers.Any(failing.Contains) ? LongestRecovery : known.Settle;
            if (goneSince is not { } gone || (now - gone).Duration() < settle) continue;
            open.Remove(incident);
            var parts = known.Latest.Parts.Where(part => !lasting.Contains(part.Incident!));
            Add(waiting, ResolutionOf(known.Latest) with { Parts = [.. parts.Select(ResolutionOf)] });

            Alert ResolutionOf(Alert alert) => Resolve(alert, (gone - known.Since).Duration(), now);
        }

        return ledger with { Reported = reported, Open = open, Waiting = waiting };
    }

    /// <summary>The ledger with an attempt to send <see cref="AlertLedger.Sending"/> now; null: none is due.</summary>
    public static AlertLedger? Attempt(AlertLedger ledger, AlertSettings settings, DateTimeOffset now, Func<string> newId)
    {
        // The clock of an earlier leader may have been far ahead.
        bool HasPassed(DateTimeOffset? since, TimeSpan time) => since is not { } at || (now - at).Duration() >= time;
        TimeSpan AtMostInterval(TimeSpan time) => time < settings.Interval ? time : settings.Interval;

        if (ledger.Sending is { } unsent)
            return HasPassed(ledger.AttemptedAt, unsent is { IsShort: true, Refusals: 1 } ? AtMostInterval(Gather) : settings.Interval) ? ledger with { AttemptedAt = now } : null;
        var listed = ledger.Waiting.SelectMany(group => group.Listed).ToList();
        var isUrgent = listed.Exists(alert => IsOutage(alert.Kind) && !ledger.Topics.Contains(TopicOf(alert)));
        if (!HasPassed(ledger.AttemptedAt, isUrgent ? AtMostInterval(OutageInterval) : settings.Interval)) return null;
        if (listed is not [var first, ..] || !HasPassed(first.Time, AtMostInterval(Gather))) return null;

        // Nodes that fall silent together are marked down one by one, about nine a minute of 100, and a periodic job can fail every minute.
        var topics = listed.Select(TopicOf).Distinct().ToList();
        var pause = new Backoff(settings.Interval * 2, settings.Interval * MaxPauseIntervals).Delay(ledger.Repeats);
        var isRepeat = !topics.Except(ledger.Topics).Any() && first.Time - ledger.AttemptedAt < pause;
        return isRepeat && !HasPassed(ledger.AttemptedAt, pause)
            ? null
            : ledger with { Sending = new AlertMessage(newId(), ledger.Waiting), Waiting = [], Topics = isRepeat ? ledger.Topics : topics, Repeats = isRepeat ? ledger.Repeats + 1 : 0, AttemptedAt = now };
    }

    /// <summary>Notes the result of an attempt. A message whose content is refused is sent shorter, and then given up, so that later ones arrive.</summary>
    /// <param name="failure">Null: the receiver accepted the message.</param>
    public static AlertLedger Attempted(AlertLedger ledger, string messageId, PostFailure? failure, DateTimeOffset now)
    {
        if (ledger.Sending is not { } message || message.Id != messageId) return ledger;
        if (failure is null) return ledger with { Sending = null, DeliveredAt = now, Problem = "" };

        var isAboutContent = failure.Status is 400 or 413 or 422;
        if (isAboutContent && message.IsShort)
        {
            var (first, more) = (message.Groups[0].Listed[0].Title, message.Groups.Sum(group => group.Count) - 1);
            var note = $"{first}{(more > 0 ? $", and {more} more" : "")} ({PeerCheck.Show(now)}: {failure.Text})";
            return ledger with { Sending = null, Problem = failure.Text, GivenUp = note };
        }

        // Filters and faulty receivers refuse a text with other statuses, too.
        var refusals = message.Refusals + (failure.Status > 0 ? 1 : 0);
        var isShort = message.IsShort || isAboutContent || (refusals >= RefusalsBeforeShort && failure.Status is 403 or 500);
        return ledger with { Sending = message with { Refusals = refusals, IsShort = isShort }, Problem = failure.Text };
    }

    private static bool IsOutage(AlertKind kind) => kind == AlertKind.ServiceDown || kind == AlertKind.ServiceDegraded;

    private static string TopicOf(Alert alert) => alert.Topic ?? (alert.Kind == AlertKind.NodeLost ? "nodes" : Hash($"{alert.Kind.Name} {alert.Namespace} {alert.Subject}"));

    private static IEnumerable<string> CoversOf(Finding finding) => finding.Parts.Select(part => Hash(part.Incident!));

    private static Alert AlertOf(Finding finding, DateTimeOffset now)
    {
        var alert = finding.Describe();
        return alert with
        {
            Reason = ForeignText.Cut(alert.Reason, MaxReason),
            Time = now,
            Incident = finding.Incident is null ? null : Hash(finding.Incident),
            Topic = IsOutage(alert.Kind) ? Hash(finding.Key) : null,
            Parts = [.. finding.Parts.Where(part => part.Delay != TimeSpan.MaxValue).Take(MaxParts).Select(part => AlertOf(part, now))],
        };
    }

    private static Alert WithoutReason(Alert alert) => alert with { Reason = "", Parts = [.. alert.Parts.Select(WithoutReason)] };

    private static Alert Resolve(Alert alert, TimeSpan duration, DateTimeOffset now) => alert with
    {
        Kind = AlertKind.Resolved,
        Title = $"Resolved: {alert.Title}",
        Reason = $"It ended {GoDuration.Format(TimeSpan.FromSeconds(Math.Round(duration.TotalSeconds)))} after the first alert.",
        Time = now,
        Topic = null,
    };

    // A message must not say that a problem is over which has come back.
    private static void WithdrawResolution(List<AlertGroup> groups, string incident)
    {
        var at = groups.FindIndex(group => group.Kind == AlertKind.Resolved && group.Listed.Any(alert => alert.Incident == incident));
        if (at < 0) return;
        groups[at] = groups[at] with { Count = groups[at].Count - 1, Listed = [.. groups[at].Listed.Where(alert => alert.Incident != incident)] };
        if (groups[at].Listed.Count == 0) groups.RemoveAt(at);
    }

    private static void Add(List<AlertGroup> groups, Alert alert)
    {
        var at = groups.FindIndex(group => group.Kind.Name == alert.Kind.Name);

        // Ends come last, because one message can have the beginning and the end of a problem.
        var ends = groups.FindIndex(group => group.Kind == AlertKind.Resolved);
        if (at < 0) groups.Insert(ends < 0 ? groups.Count : ends, new AlertGroup(alert.Kind, 1, [alert]));
        else groups[at] = groups[at] with { Count = groups[at].Count + 1, Listed = groups[at].Listed.Count < MaxListed ? [.. groups[at].Listed, alert] : groups[at].Listed };
    }

    // 10,000 lost nodes must fit into one record.
    private static string Hash(string key) => Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(key)).AsSpan(0, 9));
}
