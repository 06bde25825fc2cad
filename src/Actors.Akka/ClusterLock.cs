using Akka.Actor;

namespace Actors.Clustering;

/// <summary>Another instance of the service.</summary>
/// <param name="ClusterId">The cluster of which it says it is a member; null: of none, or it did not answer.</param>
internal sealed record Peer(Address Address, string? ClusterId);

/// <summary>
/// Decides which cluster a node joins. All members renew one lock, whose ID is that of their cluster.
/// So the lock is free only when no member is left, and only the node that then takes it founds a cluster.
/// </summary>
internal sealed class ClusterLock(IRegion region, string path, Address self, TimeSpan ttl, TimeProvider time)
{
    private readonly string _ownId = Guid.NewGuid().ToString("D");
    private long? _reachableSince;

    /// <summary>The cluster that this node joins. It never changes, because a request to join cannot be taken back.</summary>
    public string? ClusterId { get; private set; }

    /// <returns>The member to join, the node's own address to found a cluster, or null to try again later.</returns>
    public async Task<Address?> ChooseSeedAsync(IReadOnlyList<Peer> peers)
    {
        foreach (var peer in peers.Where(peer => peer.ClusterId is not null && (ClusterId ?? peer.ClusterId) == peer.ClusterId))
        {
            if (await TakeAsync(peer.ClusterId!).ConfigureAwait(false))
                return peer.Address;
        }

        // After an outage of the region the lock has expired. Members that this node cannot reach get the time to take it again.
        _reachableSince ??= time.GetTimestamp();
        var mayFound = ClusterId is null && (peers.Count == 0 || time.GetElapsedTime(_reachableSince.Value) >= ttl * 0.7);
        return mayFound && await TakeAsync(_ownId).ConfigureAwait(false) ? self : null;
    }

    public void RegionFailed() => _reachableSince = null;

    /// <returns>False if another cluster has the lock.</returns>
    public Task<bool> RenewAsync() => region.LockAsync(path, ClusterId!, ttl);

    /// <summary>Lets the next node found a cluster at once. Only for the last member.</summary>
    public Task ReleaseAsync() => ClusterId is { } id ? region.UnlockAsync(path, id) : Task.CompletedTask;

    private async Task<bool> TakeAsync(string id)
    {
        if (!await region.LockAsync(path, id, ttl).ConfigureAwait(false))
            return false;
        ClusterId = id;
        return true;
    }
}
