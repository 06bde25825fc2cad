using System.Text.Json.Serialization;
using Actors.Contracts;
using Actors.Ingress;
using Actors.Server.Entrance;
using Actors.State;
using Actors.State.Previews;

namespace Actors.Server.Certificates;

/// <summary>What the region keeps about the certificate of a host.</summary>
internal sealed record HostRecord(string Host)
{
    /// <summary>The private key and the chain; "": there is no certificate yet.</summary>
    public string Pem { get; init; } = "";

    public DateTimeOffset? Expires { get; init; }

    /// <summary>The directory of the last attempt.</summary>
    public string Directory { get; init; } = "";

    /// <summary>When the certificate is renewed, or the next attempt is made.</summary>
    public DateTimeOffset NextAttempt { get; init; }

    /// <summary>When the authority of <see cref="Directory"/> wants the certificate renewed; null: it has not said so.</summary>
    public RenewalWindow? Window { get; init; }

    public DateTimeOffset LastAttempt { get; init; }

    /// <summary>Attempts since the last success.</summary>
    public int Attempts { get; init; }

    /// <summary>Failed validations of all time. They select the kind of challenge, so the one that worked is used again.</summary>
    public int FailedValidations { get; init; }

    /// <summary>Until then the authority asked not to be called for any host.</summary>
    public DateTimeOffset? HeldUntil { get; init; }

    /// <summary>Why the last attempt failed; "": it did not.</summary>
    public string Problem { get; init; } = "";

    /// <summary>The key authorization that nodes answer a validation with; "": none is under way.</summary>
    public string Challenge { get; init; } = "";

    // A record would print its key.
    public override string ToString() => Host;
}

[JsonSerializable(typeof(HostRecord))]
internal sealed partial class HostRecordJson : JsonSerializerContext;

/// <summary>Decides which certificates are ordered, and when.</summary>
internal static class CertificateRules
{
    // 128 minutes by default. Let's Encrypt pauses accounts that fail for a host much more often.
    private const int MostDoublings = 6;

    // One answer must not keep all hosts from renewing for days.
    private static readonly TimeSpan LongestPauseOfAll = TimeSpan.FromHours(1);

    // No known limit lasts longer. A wrong header must not end renewals for good.
    private static readonly TimeSpan LongestHold = TimeSpan.FromDays(8);

    // The intervals that RFC 9773 suggests for renewal information, in section 4.3.
    private static readonly TimeSpan ShortestAsk = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan UsualAsk = TimeSpan.FromHours(6);
    private static readonly TimeSpan LongestAsk = TimeSpan.FromDays(1);

    // Stopping and starting a job does not reset its pauses.
    private static readonly TimeSpan KeptUnused = TimeSpan.FromDays(1);

    /// <summary>The hosts of all <c>https</c> addresses.</summary>
    public static IReadOnlySet<string> HostsOf(RouteTable routes) => routes.Routes
        .Where(route => route is { Conflict.Length: 0, Address: { Protocol: IngressProtocol.Https, Host.Length: > 0 } })
        .Select(route => route.Address.Host)
        .ToHashSet(StringComparer.Ordinal);

    /// <summary>Adds the wildcards that preview namespaces ask for, so that a new preview needs no order of its own.</summary>
    public static IReadOnlySet<string> WithPreviewWildcards(IEnumerable<string> hosts, RegionState state) =>
        hosts.Concat(PreviewNamespaces.All(state).SelectMany(home => PreviewAddresses.WildcardsOf(home.Previews!))).ToHashSet(StringComparer.Ordinal);

    /// <summary>The name whose certificate a host uses: its wildcard if an address asks for that, unless its order fails.</summary>
    public static string OrderedFor(
        string host, IReadOnlySet<string> hosts, IReadOnlyDictionary<string, HostRecord> records, AcmeOptions options, ManagedDns? dns)
    {
        var wildcard = HostNames.WildcardOf(host);
        var isCovered = hosts.Contains(wildcard) && WhyNot(wildcard, options, dns) is null && records.GetValueOrDefault(wildcard) is null or { Problem: "" };
        return isCovered ? wildcard : host;
    }

    /// <summary>Why no certificate is ordered for a host; null: one is.</summary>
    public static string? WhyNot(string host, AcmeOptions options, ManagedDns? dns = null)
    {
        if (host.StartsWith('*') && dns?.Covers(host) != true)
            return "Certificates for patterns of hosts need \"pbm ingress dns\" for their domain, or a file in client.ingress.certificates.";
        if (!AcmeFiles.IsHostOrWildcard(host)) return "Certificates are only ordered for host names with a dot.";
        var isAllowed = options.Hosts.Count == 0 || options.Hosts.Select(HostNames.Normalize).Any(allowed => Covers(allowed, host));
        return isAllowed ? null : "The host is not in server.acme.hosts.";
    }

    /// <summary>Until when the authority's limits stop the orders of all hosts.</summary>
    public static DateTimeOffset PausedUntil(IEnumerable<HostRecord> records, AcmeOptions options) => records
        .Where(record => record.HeldUntil is not null && IsCurrent(record, options))
        .Select(record => Earlier(record.HeldUntil!.Value, record.LastAttempt + LongestPauseOfAll))
        .DefaultIfEmpty()
        .Max();

    /// <summary>When the next order for a host begins. Another directory, such as production after staging, is asked at once.</summary>
    public static DateTimeOffset DueAt(HostRecord record, AcmeOptions options, DateTimeOffset pausedUntil) =>
        IsCurrent(record, options) ? Later(record.NextAttempt, pausedUntil) : pausedUntil;

    /// <summary>An attempt begins. It counts as failed until it succeeds, so a server that ends in between leaves the pause behind.</summary>
    public static HostRecord Begin(HostRecord record, AcmeOptions options, DateTimeOffset now)
    {
        var attempts = IsCurrent(record, options) ? record.Attempts + 1 : 1;
        return record with
        {
            Directory = options.Directory!.AbsoluteUri,
            Window = IsCurrent(record, options) ? record.Window : null,
            Attempts = attempts,
            LastAttempt = now,
            NextAttempt = now + Pause(attempts, options),
            HeldUntil = null,
        };
    }

    /// <summary>The attempt failed. The certificate that the host has stays.</summary>
    public static HostRecord Fail(HostRecord record, AcmeException failure, AcmeOptions options, DateTimeOffset now)
    {
        var next = now + Pause(record.Attempts, options);
        DateTimeOffset? held = failure.RetryAfter is { } wait ? now + (wait < LongestHold ? wait : LongestHold) : failure.IsRateLimit ? next : null;
        return record with
        {
            Problem = failure.Message,
            Challenge = "",
            HeldUntil = failure.IsAboutOrder ? null : held,
            NextAttempt = Later(next, held ?? next),
            FailedValidations = record.FailedValidations + (failure.IsValidation ? 1 : 0),
        };
    }

    /// <summary>The host has a new certificate. It is renewed when a third of its time is left, unless the authority suggests another time.</summary>
    public static HostRecord Succeed(HostRecord record, string pem, DateTimeOffset expires, AcmeOptions options, DateTimeOffset now)
    {
        var next = Later(now + ((expires - now) * 2 / 3), now + options.Retry);
        return record with { Pem = pem, Expires = expires, Window = null, Attempts = 0, Problem = "", Challenge = "", NextAttempt = next };
    }

    /// <summary>Whether the authority is asked when to renew: the certificate is its own and valid, and no renewal is under way.</summary>
    public static bool TakesAdvice(HostRecord record, AcmeOptions options, DateTimeOffset now) =>
        record.Attempts == 0 && record.Expires > now && IsCurrent(record, options);

    /// <summary>Moves the renewal into the authority's window. A wrong window causes neither an expiry nor one order after the other.</summary>
    /// <param name="random">From 0 to 1.</param>
    public static HostRecord Advise(HostRecord record, RenewalWindow window, double random, AcmeOptions options)
    {
        var life = record.Expires!.Value - record.LastAttempt;
        var (earliest, latest) = (record.LastAttempt + (options.Retry * 8), record.Expires.Value - (life / 10));
        var chosen = window.Start + ((window.End - window.Start) * random);
        return record with { Window = window, NextAttempt = Earlier(Later(chosen, earliest), latest) };
    }

    /// <summary>The time until renewal information is fetched again.</summary>
    /// <param name="outages">How often in a row the authority was unavailable.</param>
    public static TimeSpan AskAgainAfter(TimeSpan? retryAfter, int outages, AcmeOptions options)
    {
        var wait = retryAfter ?? (outages is > 0 and <= MostDoublings ? Pause(outages, options) : UsualAsk);
        return wait < ShortestAsk ? ShortestAsk : wait > LongestAsk ? LongestAsk : wait;
    }

    /// <summary>The kinds of challenge in the order in which this attempt prefers them.</summary>
    public static IReadOnlyList<string> Challenges(HostRecord record, AcmeOptions options, ManagedDns? dns = null)
    {
        var kinds = options.Challenges;
        if (dns?.Covers(record.Host) == true) kinds = record.Host.StartsWith('*') || dns.CertificatesOnly ? [AcmeOptions.Dns] : [.. kinds, AcmeOptions.Dns];
        return [.. kinds.Select((_, i) => kinds[(record.FailedValidations + i) % kinds.Count])];
    }

    /// <summary>Whether the record of a host that no service has can go. A valid certificate is kept, because the host may come back.</summary>
    public static bool IsGarbage(HostRecord record, DateTimeOffset now) => Later(record.Expires ?? default, record.NextAttempt) + KeptUnused < now;

    private static bool Covers(string allowed, string host) => allowed.StartsWith("*.", StringComparison.Ordinal) ? host.EndsWith(allowed[1..], StringComparison.Ordinal) : host == allowed;

    private static bool IsCurrent(HostRecord record, AcmeOptions options) => record.Directory == options.Directory?.AbsoluteUri;

    private static TimeSpan Pause(int attempts, AcmeOptions options) =>
        new Backoff(options.Retry, options.Retry * (1 << MostDoublings)).Delay(Math.Max(attempts - 1, 0));

    private static DateTimeOffset Later(DateTimeOffset one, DateTimeOffset other) => one > other ? one : other;

    private static DateTimeOffset Earlier(DateTimeOffset one, DateTimeOffset other) => one < other ? one : other;
}
