using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands.Operators;

/// <summary><c>pbm operator raft …</c>.</summary>
internal static class RaftCommands
{
    private static readonly Flag[] PeerFlags =
    [
        Flag.Text("peer-id", "id", "Server ID, as shown by \"pbm operator raft list-peers\"."),
        Flag.Text("peer-address", "host:port", "Raft address of the server."),
    ];

    /// <summary>What a server knows by itself needs no leader.</summary>
    private static Flag Stale { get; } = Flag.Switch("stale", "No effect: every server answers, even without a leader.");

    public static Command MakeListPeers() => new(
        "operator raft list-peers",
        "",
        "List the servers that replicate the region's log.",
        [Stale],
        0,
        0,
        async invocation =>
        {
            using var api = new ApiClient(invocation);
            var peers = await api.Operator.ListPeersAsync(invocation.Cancellation).ConfigureAwait(false);
            await invocation.Cli.Out.WriteLineAsync(Columns.Table([
                ["Node", "ID", "Address", "State", "Voter", "RaftProtocol"],
                .. peers.Select(server => Output.Row(
                    server.Node, server.Id, server.Address, server.Leader ? "leader" : "follower", server.Voter ? "true" : "false", server.RaftProtocol)),
            ])).ConfigureAwait(false);
            return 0;
        });

    public static Command MakeRemovePeer() => new(
        "operator raft remove-peer",
        "",
        "Remove a permanently failed server from the Raft cluster. The majority is then counted without it. If the server returns, it joins as a new one.",
        PeerFlags,
        0,
        0,
        async invocation =>
        {
            using var api = new ApiClient(invocation);
            var peer = Peer(invocation) ?? throw new UsageException("-peer-id or -peer-address is required");
            await api.Operator.RemovePeerAsync(peer, invocation.Cancellation).ConfigureAwait(false);
            await invocation.Cli.Out.WriteLineAsync($"Removed peer {peer.Id ?? peer.Address}").ConfigureAwait(false);
            return 0;
        });

    public static Command MakeTransferLeadership() => new(
        "operator raft transfer-leadership",
        "",
        "Transfer leadership to another server. Default: any healthy server.",
        PeerFlags,
        0,
        0,
        async invocation =>
        {
            using var api = new ApiClient(invocation);
            var answer = await api.Operator.TransferLeadershipAsync(Peer(invocation), invocation.Cancellation).ConfigureAwait(false);
            await invocation.Cli.Out.WriteLineAsync($"Server {answer.To?.Id} is the new leader").ConfigureAwait(false);
            return 0;
        });

    private static RaftPeer? Peer(Invocation invocation)
    {
        if (invocation.Flags.Text("peer-id") is { } id)
            return new RaftPeer(id);
        return invocation.Flags.Text("peer-address") is { } address ? new RaftPeer(null, address) : null;
    }
}
