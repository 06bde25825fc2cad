using DotNext.Net.Cluster.Consensus.Raft;

namespace Actors.Server.Storage.Raft;

/// <summary>
/// Sends the commit index to the followers when no further entry is pending. A follower answers a write only after it has applied it.
/// Waiting for the next heartbeat limited a single caller to five writes a second.
/// </summary>
internal sealed class CommitAnnouncer : IDisposable
{
    /// <summary>An entry that follows within this time includes the commit index, so no extra replication is needed.</summary>
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(2);

    private readonly RaftCluster _cluster;
    private readonly ITimer _timer;

    public CommitAnnouncer(RaftCluster cluster, TimeProvider time)
    {
        _cluster = cluster;
        _timer = time.CreateTimer(state => _ = AnnounceAsync(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public void Schedule() => _timer.Change(Delay, Timeout.InfiniteTimeSpan);

    public void Cancel() => _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    public void Dispose() => _timer.Dispose();

    private async Task AnnounceAsync()
    {
        try
        {
            await _cluster.ForceReplicationAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception e) when (e is NotLeaderException or ObjectDisposedException or OperationCanceledException)
        {
            // The next leader sends the commit index.
        }
    }
}
