using System.Text.Json;
using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Contracts.Operators;
using Actors.Contracts.Serialization;
using Actors.State.Nodes;

namespace Actors.Server.Link;

/// <summary>What a client says when it opens its stream, read.</summary>
/// <param name="Node">Its facts.</param>
/// <param name="Known">The allocations that it has, with their AllocModifyIndex.</param>
/// <param name="Resumes">It needs only what differs from them.</param>
internal sealed record ReadHello(Node Node, IReadOnlyDictionary<AllocationId, ulong> Known, bool Resumes)
{
    public bool FollowsNodeAddresses { get; init; }

    public bool AsksForFirewallDefault { get; init; }

    /// <summary>The latest change of the client's allocations, or null if it has none.</summary>
    public LogPoint? Point { get; init; }

    /// <summary>Reads it.</summary>
    /// <exception cref="JsonException">It can't be read: the message says where, and what was expected.</exception>
    public static ReadHello From(Hello hello)
    {
        var node = JsonSerializer.Deserialize(hello.NodeJson.Span, ContractsJson.Default.Node) ?? throw new JsonException("node_json is null");
        var known = new Dictionary<AllocationId, ulong>();
        foreach (var (text, index) in hello.KnownAllocations)
            known[AllocationId.TryParse(text, out var id) ? id : throw new JsonException($"known_allocations: expected an allocation's id, found \"{text}\"")] = index;
        return new ReadHello(NodeCompletion.Complete(node), known, hello.Resumes)
        {
            FollowsNodeAddresses = hello.FollowsNodeAddresses,
            AsksForFirewallDefault = hello.AsksForFirewallDefault,
            Point = known.Count == 0 ? null : FindPoint(known.Values.Max(), hello.HistoryMark),
        };
    }

    private static LogPoint FindPoint(ulong lastIndex, string mark) =>
        HistoryMark.Read(mark) is { } marked && marked.Index >= lastIndex ? marked : new LogPoint(lastIndex, TermStartedAt: null);
}

/// <summary>Makes a client's node known and ready.</summary>
internal static class Registration
{
    /// <summary>Registers the node, then marks it as ready. A node that is ready already and has not changed costs no command: thousands may come back at once.</summary>
    /// <param name="link">What the sessions share.</param>
    /// <param name="point">What the region must know before the client gets orders, or null.</param>
    /// <param name="request">The id of the commands.</param>
    /// <param name="within">How long they may take.</param>
    /// <returns>The answer to the first of the two that was refused, or else to the second.</returns>
    public static async Task<ICommandReply> RunAsync(LinkContext link, Node node, LogPoint? point, string request, TimeSpan within)
    {
        // A server that lags would tell the client to remove what was placed a moment ago.
        if (point is not null && await link.Losses.FindRefusalAsync(new NewerNode(node.Id, node.Name, point)).ConfigureAwait(false) is { } loss)
        {
            // Unless the loss is recorded, only the missed heartbeats lead to an alert.
            if (link.Replica.State.Operator.NewerNodes.ContainsKey(node.Id.ToString()))
                link.KeepRefusedNodeAlive(node);
            return new CommandRefused(RefusalKind.Conflict, loss);
        }

        var state = link.Replica.State;
        if (state.FindNode(node.Id) is { Status: NodeStatus.Ready } known && NodeComparison.SameRegistration(known, node))
            return new CommandAccepted(state.Index);

        var reply = await link.Commands.SendAsync(new RegisterNode(link.Commands.ContextFor(request, within), node), CancellationToken.None).ConfigureAwait(false);
        if (reply is CommandRefused)
            return reply;

        var ready = new UpdateNodeStatus(link.Commands.ContextFor(request + "-ready", within), node.Id, NodeStatus.Ready, "the client is connected");
        return await link.Commands.SendAsync(ready, CancellationToken.None).ConfigureAwait(false);
    }
}
