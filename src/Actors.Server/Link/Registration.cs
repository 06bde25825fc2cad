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

    /// <summary>The latest changes of the client's allocations and of the variables that they have read.</summary>
    public IReadOnlyList<LogPoint> Points { get; init; } = [];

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
            Points = [.. FindPoints(known, hello)],
        };
    }

    private static IEnumerable<LogPoint> FindPoints(Dictionary<AllocationId, ulong> known, Hello hello)
    {
        // A client without allocations fits any history, unless the region has recorded it as newer.
        if (known.Count == 0)
        {
            yield return new LogPoint(0, TermStartedAt: null);
            yield break;
        }

        var lastIndex = known.Values.Max();
        var marked = HistoryMark.Read(hello.HistoryMark);
        yield return marked?.Index >= lastIndex ? marked : new LogPoint(lastIndex, TermStartedAt: null);
        if (HistoryMark.Read(hello.VariablesMark) is { } ofVariables) yield return ofVariables;
    }
}

/// <summary>Makes a client's node known and ready.</summary>
internal static class Registration
{
    /// <summary>Registers the node, then marks it as ready. A node that is ready already and has not changed costs no command: thousands may come back at once.</summary>
    /// <param name="link">What the sessions share.</param>
    /// <param name="points">What the region must know before the client gets orders.</param>
    /// <param name="request">The id of the commands.</param>
    /// <param name="within">How long they may take.</param>
    /// <returns>The answer to the first of the two that was refused, or else to the second.</returns>
    public static async Task<ICommandReply> RunAsync(LinkContext link, Node node, IReadOnlyList<LogPoint> points, string request, TimeSpan within)
    {
        // A server that lags would tell the client to remove what was placed a moment ago.
        foreach (var point in points)
        {
            if (await link.Losses.FindRefusalAsync(new NewerNode(node.Id, node.Name, point)).ConfigureAwait(false) is not { } loss) continue;

            // Unless the loss is recorded, only the missed heartbeats lead to an alert.
            if (link.Replica.State.Operator.NewerNodes.ContainsKey(node.Id.ToString()))
                link.RecordRefusal(node, attributes => NodeKeys.KnowsLostChanges.Write(attributes, true));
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
