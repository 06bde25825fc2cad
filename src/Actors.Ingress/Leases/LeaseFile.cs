using Actors.Contracts.Volumes;

namespace Actors.Ingress.Leases;

/// <summary>The standby at which a primary's machine renews its lease.</summary>
/// <param name="Standby">The name of the standby's folder.</param>
/// <param name="Key">Signs the messages of both machines.</param>
public sealed record LeasePeer(string Endpoint, string Standby, string Key);

/// <summary>The right of a volume's writers to run. Times are seconds of the primary's uptime.</summary>
/// <param name="Until">The end of the lease, or null if the writers need none.</param>
public sealed record LeaseState(long Epoch, long? Until)
{
    private const int ProbeAfterSeconds = 3;

    public static long Seconds { get; } = (long)MirroredFiles.Lease.TotalSeconds;

    /// <summary>The last time at which a renewal keeps a failover within the allowed loss.</summary>
    public long FreshUntil { get; init; }

    /// <summary>When the standby's machine last answered directly.</summary>
    public long AnsweredAt { get; init; }

    /// <summary>Null if only the leader can renew the lease.</summary>
    public LeasePeer? Peer { get; init; }

    public LeaseMessage CreateRequest(long now)
    {
        if (now - AnsweredAt > ProbeAfterSeconds) return new LeaseMessage(LeaseVerb.Probe, Peer!.Standby, Epoch, now);
        var isCopyTooOld = Until is not null && now > FreshUntil;
        return new LeaseMessage(isCopyTooOld ? LeaseVerb.Resign : LeaseVerb.Renew, Peer!.Standby, Epoch, now);
    }

    /// <summary>A lease counts from the request, so a late reply cannot extend it beyond what the standby waits for.</summary>
    public LeaseState Accept(LeaseMessage reply, long now)
    {
        if (reply.Standby != Peer?.Standby || reply.Epoch != Epoch || reply.Stamp > now) return this;
        var answered = this with { AnsweredAt = now };
        if (reply.Verb == LeaseVerb.Resigned) return answered with { Until = null };
        var extends = reply.Verb == LeaseVerb.Renewed && reply.Stamp + Seconds > Until;
        return extends ? answered with { Until = reply.Stamp + Seconds } : answered;
    }
}

/// <summary>Stores a <see cref="LeaseState"/> on the primary's machine. The guards of the writers read the first word. All methods block.</summary>
public sealed class LeaseFile(string folder, BootClock clock)
{
    /// <summary>The folder beside the volumes that has a folder for each primary.</summary>
    public const string Parent = "primaries";

    /// <summary>The first word if the writers need no lease.</summary>
    public const string Unbound = "-1";

    /// <summary>The size of stored leases. They have three words, so the renewals have a second file.</summary>
    private const int LeaseBytes = 100;

    public string FilePath { get; } = Path.Combine(folder, "lease");

    /// <summary>Lists directories that exist while the agent or a writer runs.</summary>
    public string UsersPath { get; } = Path.Combine(folder, "lease-users");

    /// <summary>Without an agent and a writer, a renewal would only prevent the failover.</summary>
    public bool IsAbandoned() => File.Exists(UsersPath) && !File.ReadLines(UsersPath).Any(Directory.Exists);

    public LeaseState Read() => File.Exists(FilePath) ? Update(lease => lease) : new LeaseState(0, Until: null);

    public LeaseState Update(Func<LeaseState, LeaseState> change)
    {
        using var lease = new SharedLine(FilePath, LeaseBytes);
        using var renewals = new SharedLine(Path.Combine(folder, "renewals"), mode: FileMode.OpenOrCreate);
        var stored = WithRenewals(Parse(lease.Read()), renewals.Read());
        var next = change(stored);
        if (next == stored) return next;

        // A renewal need not outlive the machine.
        var until = (object?)next.Until ?? Unbound;
        var peer = $"{next.Peer?.Endpoint} {next.Peer?.Standby} {next.Peer?.Key}";
        lease.Write($"{until} {next.Epoch} {clock.BootId}", isDurable: next.Epoch != stored.Epoch);
        renewals.Write($"{next.Epoch} {clock.BootId} {next.FreshUntil} {next.AnsweredAt} {peer}", isDurable: false);
        return next;
    }

    private LeaseState Parse(string[] words)
    {
        if (words is not [var until, var epoch, var boot]) return new LeaseState(0, Until: null);
        var end = boot == clock.BootId ? SharedLine.ParseNumber(until) : 0;
        return new LeaseState(SharedLine.ParseNumber(epoch), until == Unbound ? null : end);
    }

    private LeaseState WithRenewals(LeaseState lease, string[] words)
    {
        if (words is not [var epoch, var boot, var freshUntil, var answeredAt, .. var peer]) return lease;
        if (SharedLine.ParseNumber(epoch) != lease.Epoch || boot != clock.BootId) return lease;
        return lease with
        {
            FreshUntil = SharedLine.ParseNumber(freshUntil),
            AnsweredAt = SharedLine.ParseNumber(answeredAt),
            Peer = peer is [var endpoint, var standby, var key] ? new LeasePeer(endpoint, standby, key) : null,
        };
    }
}
