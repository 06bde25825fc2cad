using Actors.Contracts.Link;
using Actors.State;

namespace Actors.Server.Link;

/// <summary>
/// Sends clients the addresses of the region's nodes, for their firewalls and tunnels: all at first, then the changes.
/// Each change is computed once for all clients of this server.
/// </summary>
internal sealed class NodeAddressBook(IReplica replica, TimeProvider time)
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(10);

    private readonly Lock _gate = new();
    private Dictionary<string, bool> _addresses = [];
    private Dictionary<string, NodePeer> _peers = [];
    private Change _last = new();
    private ulong _index;
    private long? _readAt;

    // Every comparison reads all nodes, so a region of 10,000 nodes is compared once a second.
    private TimeSpan Pause => TimeSpan.FromMilliseconds(100 + (replica.State.Nodes.Count / 10));

    /// <summary>Runs until the client's stream ends.</summary>
    /// <exception cref="IOException">The client does not read.</exception>
    public async Task FeedAsync(SessionContact contact, CancellationToken cancellationToken)
    {
        await contact.WantsNodeAddresses.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        Change sent;
        NodeAddresses whole;
        lock (_gate)
        {
            Compare();
            (sent, whole) = (_last, new NodeAddresses { Whole = true, Added = { _addresses }, Peers = { _peers.Values } });
        }

        await contact.WriteAsync(new ServerFrame { NodeAddresses = whole }, cancellationToken).ConfigureAwait(false);
        while (true)
        {
            Change last;
            ulong compared;
            lock (_gate)
            {
                Compare();
                (last, compared) = (_last, _index);
            }

            while (sent != last)
            {
                sent = sent.Next!;
                await contact.WriteAsync(new ServerFrame { NodeAddresses = sent.Frame }, cancellationToken).ConfigureAwait(false);
            }

            await replica.WaitForChangeAsync(WatchTarget.Nodes, compared, LongestWait, cancellationToken).ConfigureAwait(false);
            await Task.Delay(Pause, time, cancellationToken).ConfigureAwait(false);
        }
    }

    private void Compare()
    {
        var state = replica.State;
        var index = state.TableIndex(StateTable.Nodes);
        if (index == _index || (_readAt is { } readAt && time.GetElapsedTime(readAt) < Pause)) return;

        var addresses = new Dictionary<string, bool>();
        foreach (var node in state.Nodes)
        {
            var isProbed = NodeAddressList.IsReal(node);
            foreach (var address in NodeAddressList.Of(node)) addresses[address] = isProbed || addresses.GetValueOrDefault(address);
        }

        var peers = NodeAddressList.PeersOf(state);
        var frame = new NodeAddresses
        {
            Added = { addresses.Except(_addresses).ToDictionary() },
            Removed = { _addresses.Keys.Except(addresses.Keys) },
            Peers = { peers.Values.Except(_peers.Values) },
            RemovedPeers = { _peers.Keys.Except(peers.Keys) },
        };
        (_addresses, _peers) = (addresses, peers);
        (_index, _readAt) = (index, time.GetTimestamp());
        if (frame.CalculateSize() > 0) _last = _last.Next = new Change { Frame = frame };
    }

    /// <summary>Changes link forwards only, so those that all clients have are garbage.</summary>
    private sealed class Change
    {
        public NodeAddresses Frame { get; init; } = new();

        public Change? Next { get; set; }
    }
}
