using System.Text.Json.Serialization;
using Actors.Ingress;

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

    public DateTimeOffset LastAttempt { get; init; }

    /// <summary>Attempts since the last success.</summary>
    public int Attempts { get; init; }

    /// <summary>Failed validations of all time. They select the kind of challenge, so the one that worked is used again.</summary>
    public int FailedValidations { get; init; }

    /// <summary>Until then the authority asked not to be called.</summary>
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

    // A limit may be the account's or one domain's. A domain that is held for days must not keep the others from renewing.
    private static readonly TimeSpan LongestPauseOfAll = TimeSpan.FromHours(1);

    // No known limit lasts longer. A wrong header must not end renewals for good.
    private static readonly TimeSpan LongestHold = TimeSpan.FromDays(8);

    // Stopping and starting a job does not reset its pauses.
    private static readonly TimeSpan KeptUnused = TimeSpan.FromDays(1);

    /// <summary>The hosts of all <c>https</c> addresses that can get a certificate.</summary>
    public static IReadOnlySet<string> Wanted(RouteTable routes, AcmeOptions options) => routes.Routes
        .Where(route => route is { Conflict.Length: 0, Address.Protocol: IngressProtocol.Https } && WhyNot(route.Address.Host, options) is null)
        .Select(route => route.Address.Host)
        .ToHashSet(StringComparer.Ordinal);

    /// <summary>Why no certificate is ordered for a host; null: one is.</summary>
    public static string? WhyNot(string host, AcmeOptions options) =>
        host.StartsWith('*') ? "Certificates for patterns of hosts are not ordered. List each host, or put a certificate into client.ingress.certificates."
        : !AcmeFiles.IsHost(host) ? "Certificates are only ordered for host names with a dot, in ASCII."
        : options.Hosts.Count > 0 && !options.Hosts.Any(allowed => allowed.StartsWith("*.", StringComparison.Ordinal) ? host.EndsWith(allowed[1..], StringComparison.OrdinalIgnoreCase) : host.Equals(allowed, StringComparison.OrdinalIgnoreCase))
            ? "The host is not in server.acme.hosts."
        : null;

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
        return record with { Directory = options.Directory!.AbsoluteUri, Attempts = attempts, LastAttempt = now, NextAttempt = now + Pause(attempts, options), HeldUntil = null };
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
            HeldUntil = held,
            NextAttempt = Later(next, held ?? next),
            FailedValidations = record.FailedValidations + (failure.IsValidation ? 1 : 0),
        };
    }

    /// <summary>The host has a new certificate. It is renewed when a third of its time is left.</summary>
    public static HostRecord Succeed(HostRecord record, string pem, DateTimeOffset expires, AcmeOptions options, DateTimeOffset now) =>
        record with { Pem = pem, Expires = expires, Attempts = 0, Problem = "", Challenge = "", NextAttempt = Later(now + ((expires - now) * 2 / 3), now + options.Retry) };

    /// <summary>The kinds of challenge in the order in which this attempt prefers them.</summary>
    public static IReadOnlyList<string> Challenges(HostRecord record, AcmeOptions options) =>
        [.. options.Challenges.Select((_, i) => options.Challenges[(record.FailedValidations + i) % options.Challenges.Count])];

    /// <summary>Whether the record of a host that no service has can go. A valid certificate is kept, because the host may come back.</summary>
    public static bool IsGarbage(HostRecord record, DateTimeOffset now) => Later(record.Expires ?? default, record.NextAttempt) + KeptUnused < now;

    private static bool IsCurrent(HostRecord record, AcmeOptions options) => record.Directory == options.Directory?.AbsoluteUri;

    private static TimeSpan Pause(int attempts, AcmeOptions options) => options.Retry * (1 << Math.Clamp(attempts - 1, 0, MostDoublings));

    private static DateTimeOffset Later(DateTimeOffset one, DateTimeOffset other) => one > other ? one : other;

    private static DateTimeOffset Earlier(DateTimeOffset one, DateTimeOffset other) => one < other ? one : other;
}
