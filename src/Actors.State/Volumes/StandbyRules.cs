using Actors.Contracts.Link;
using Actors.Contracts.Volumes;

namespace Actors.State.Volumes;

/// <summary>What the leader knows after it has given both nodes the orders of a stored <see cref="Standby"/>.</summary>
public sealed record StandbyFacts
{
    public bool IsWanted { get; init; }

    /// <summary>The job is stopped, or its database has no instance.</summary>
    public bool IsIdle { get; init; }

    /// <summary>Why this database cannot have a standby, or null.</summary>
    public string? Obstacle { get; init; }

    /// <summary>Null: its node did not answer.</summary>
    public PrimaryReport? Primary { get; init; }

    public TimeSpan PrimarySilence { get; init; }

    /// <summary>The region has given up the primary's node, and with it the allocation.</summary>
    public bool IsPrimaryDown { get; init; }

    /// <summary>Null: its node did not answer, or it has none.</summary>
    public FollowerReport? Follower { get; init; }

    public TimeSpan FollowerSilence { get; init; }

    /// <summary>The standby's node is drained or not eligible, so the database could not start there.</summary>
    public bool IsFollowerLeaving { get; init; }
}

/// <summary>
/// Decides the phases of a standby. No acknowledged commit is lost, because the primary hears of a phase only after the log has it: it commits alone only
/// after <see cref="StandbyPhase.Behind"/> is stored, and a standby takes over only from <see cref="StandbyPhase.InSync"/>.
/// </summary>
public static class StandbyRules
{
    /// <summary>The primary needs as long again to notice that the standby's machine has lost its power.</summary>
    private static readonly TimeSpan CommitsWait = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan LostAfter = TimeSpan.FromSeconds(15);

    /// <summary>If the standby has missed the primary for long enough, a new leader need not wait that long again.</summary>
    private static readonly TimeSpan ConfirmedAfter = TimeSpan.FromSeconds(5);

    /// <summary>A machine that only reboots is back sooner, and saves a whole copy.</summary>
    private static readonly TimeSpan ReplacedAfter = TimeSpan.FromMinutes(2);

    public static Standby Begin(DateTimeOffset now) => new(now.ToUnixTimeMilliseconds(), now);

    /// <returns>Null: the primary commits alone, and the volume needs no record any more.</returns>
    public static Standby? Next(Standby standby, StandbyFacts facts, DateTimeOffset now)
    {
        // The next epoch must also pass those of a later log, if this one was restored.
        var epoch = Math.Max(now.ToUnixTimeMilliseconds(), new[] { standby.Epoch, facts.Primary?.Epoch ?? 0, facts.Follower?.Epoch ?? 0 }.Max() + 1);
        var isInSync = standby.Phase is StandbyPhase.InSync or StandbyPhase.TakingOver;
        var behind = standby with { Phase = StandbyPhase.Behind, Epoch = epoch, Since = isInSync ? now : standby.Since };
        var dropped = behind with { Place = null };

        // The takeover has failed so far. Nothing else has started, so a primary that is back can go on.
        if (standby.Phase == StandbyPhase.TakingOver) return facts.Primary is null ? standby : dropped;
        if (facts.Follower?.Epoch > standby.Epoch || (facts.Primary is not null && facts.Primary.Epoch != standby.Epoch)) return behind;
        if (!facts.IsWanted && standby.Place is not null) return dropped;
        if (facts.Primary is not { } primary)
        {
            if (isInSync) return MustTakeOver(facts) ? standby with { Phase = StandbyPhase.TakingOver } : standby;

            // Its files become a copy, with which a person can continue.
            return facts.IsPrimaryDown && standby.Place is not null ? dropped : standby;
        }

        if (!facts.IsWanted) return null;
        if (standby.Place is null) return facts.Obstacle is null ? standby : standby with { Problem = facts.Obstacle };
        if (MustReplace(standby, facts)) return dropped;
        if (standby.Phase == StandbyPhase.Behind)
        {
            var isReady = primary is { IsCaughtUp: true, Problem: null } && facts.Follower is { HasFiles: true };
            return isReady
                ? standby with { Phase = StandbyPhase.Joining, Epoch = epoch, Problem = null }
                : standby with { Problem = primary.Problem ?? facts.Follower?.Problem };
        }

        if (primary.Problem is not null || primary.MissingFor >= CommitsWait) return behind;
        return !isInSync && primary.IsConfirmed ? standby with { Phase = StandbyPhase.InSync, Since = now } : standby;
    }

    /// <summary>Gives a node to a standby that has none.</summary>
    public static Standby At(Standby standby, StandbyPlace place) => standby with { Place = place, Epoch = standby.Epoch + 1, Problem = null };

    private static bool MustTakeOver(StandbyFacts facts)
    {
        if (facts.IsIdle || facts.Follower is not { HasFiles: true } follower) return false;
        if (facts.IsPrimaryDown) return true;
        return follower.LostFor is { } lost ? lost >= LostAfter && facts.PrimarySilence >= ConfirmedAfter : facts.PrimarySilence >= LostAfter;
    }

    private static bool MustReplace(Standby standby, StandbyFacts facts)
    {
        if (facts.Obstacle is not null || facts.IsFollowerLeaving || facts.FollowerSilence >= ReplacedAfter) return true;
        return facts.Follower is { } follower && (follower.IsOutdated || (!follower.HasFiles && standby.Phase != StandbyPhase.Behind));
    }
}
