using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Actors.State;
using Akka.Actor;

namespace Actors.Server;

/// <summary>
/// This server's copy of the region's state: all that is read comes from here. A <see cref="RegionState"/> never changes and carries its index,
/// so taking one costs nothing. The copy follows the region's log a moment behind its writer.
/// </summary>
public interface IReplica
{
    /// <summary>The state that this server has now.</summary>
    RegionState State { get; }

    /// <summary>Why the region takes no changes now, as its leader says; null when it does, or when no leader was heard lately.</summary>
    WriteProblem? WriteProblem { get; }

    /// <summary>How long ago the leader was heard last: the state may lack what was committed since.</summary>
    TimeSpan LastContact => TimeSpan.Zero;

    /// <summary>The state, no older than what was committed when this was called.</summary>
    /// <param name="cancellationToken">The caller doesn't wait any longer.</param>
    /// <exception cref="RegionUnavailableException">There is no leader that answers, or the replica can't follow the log any more.</exception>
    Task<RegionState> ReadConsistentAsync(CancellationToken cancellationToken = default);

    /// <summary>The state with all changes of which anybody was told when this was called. What is committed otherwise (placements, reports of clients) may follow a moment later.</summary>
    /// <inheritdoc cref="ReadConsistentAsync"/>
    Task<RegionState> ReadAcknowledgedAsync(CancellationToken cancellationToken = default) => ReadConsistentAsync(cancellationToken);

    /// <summary>A state with all that was acknowledged at most so long ago. A busy server asks the leader only once in that time.</summary>
    /// <exception cref="RegionUnavailableException">There is no leader that answers.</exception>
    Task<RegionState> ReadRecentAsync(TimeSpan maxAge, CancellationToken cancellationToken) => ReadAcknowledgedAsync(cancellationToken);

    /// <summary>The state at an index or later.</summary>
    /// <param name="cancellationToken">The caller doesn't wait any longer.</param>
    /// <exception cref="RegionUnavailableException">The replica can't follow the log any more.</exception>
    Task<RegionState> WaitForIndexAsync(ulong index, CancellationToken cancellationToken = default);

    /// <summary>Waits until the target changed after an index, or the time is up: the latest state either way.</summary>
    /// <param name="afterIndex">Changes up to here are known to the caller.</param>
    /// <param name="wait">How long at most.</param>
    /// <param name="cancellationToken">The caller is gone.</param>
    Task<RegionState> WaitForChangeAsync(WatchTarget target, ulong afterIndex, TimeSpan wait, CancellationToken cancellationToken = default);

    /// <summary>Tells a callback of every change, in order. The first call is made before this returns, with the state as it is.</summary>
    /// <param name="subscriber">Must be quick, and must not block or throw: the replica waits for it.</param>
    /// <returns>Ends the subscription.</returns>
    IDisposable Subscribe(Action<ReplicaUpdate> subscriber);
}

/// <summary>What a replica tells its subscribers.</summary>
/// <param name="State">The state from now on.</param>
/// <param name="Changes">What changed since the last update; null: anything may have changed (the first update, and after a snapshot was loaded): begin anew from <paramref name="State"/>.</param>
public sealed record ReplicaUpdate(RegionState State, StateChanges? Changes) : INoSerializationVerificationNeeded;

/// <summary>Why a region takes no changes.</summary>
/// <param name="Reason">For people: what failed.</param>
/// <param name="HeardAt">When the leader said so: a timestamp of this server's clock.</param>
public sealed record WriteProblem(string Reason, long HeardAt);

/// <summary>Other ways to use a replica.</summary>
public static class ReplicaExtensions
{
    /// <summary>One who follows more slowly than the region changes is left behind: updates are kept in memory.</summary>
    private const int MostUpdatesBehind = 1000;

    /// <summary>Sends every change to an actor, as a <see cref="ReplicaUpdate"/>, in order. The first has the state as it is.</summary>
    /// <returns>Ends the subscription: to be disposed when the actor stops.</returns>
    public static IDisposable Subscribe(this IReplica replica, IActorRef subscriber) => replica.Subscribe(update => subscriber.Tell(update, ActorRefs.NoSender));

    /// <summary>First the state as it is, then every change, in order.</summary>
    /// <param name="cancellationToken">The caller is gone.</param>
    /// <exception cref="RegionUnavailableException">The caller is too slow.</exception>
    public static async IAsyncEnumerable<ReplicaUpdate> FollowAsync(this IReplica replica, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var updates = Channel.CreateBounded<ReplicaUpdate>(MostUpdatesBehind);
        using var subscription = replica.Subscribe(update =>
        {
            if (!updates.Writer.TryWrite(update))
                updates.Writer.TryComplete(new RegionUnavailableException($"the follower is more than {MostUpdatesBehind} updates behind: follow again"));
        });
        await foreach (var update in updates.Reader.ReadAllAsync(cancellationToken).ConfigureAwait(false))
            yield return update;
    }

    /// <summary>Waits until one of several targets changed after an index, or the time is up. Without targets it answers at once.</summary>
    /// <inheritdoc cref="IReplica.WaitForChangeAsync"/>
    public static async Task<RegionState> WaitForAnyChangeAsync(this IReplica replica, IReadOnlyList<WatchTarget> targets, ulong afterIndex, TimeSpan wait, CancellationToken cancellationToken)
    {
        if (targets is [])
            return replica.State;
        if (targets is [var only])
            return await replica.WaitForChangeAsync(only, afterIndex, wait, cancellationToken).ConfigureAwait(false);

        using var first = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var waits = targets.Select(target => replica.WaitForChangeAsync(target, afterIndex, wait, first.Token)).ToList();
        var state = await (await Task.WhenAny(waits).ConfigureAwait(false)).ConfigureAwait(false);
        await first.CancelAsync().ConfigureAwait(false);
        return state;
    }
}
