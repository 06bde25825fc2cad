using System.Collections.Concurrent;
using System.Net.Sockets;
using Actors.Contracts;
using Actors.Contracts.Nodes;
using Actors.Ingress;
using Actors.Operations.Entrance;
using Actors.Server.Ingress;
using Actors.Server.Link;

namespace Actors.Server.Entrance;

/// <summary>Asks the ingress of nodes whether it works. The status of a node would be minutes late after a change of the leader.</summary>
internal sealed class EntranceWatch(IRegion region, TimeProvider time)
{
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(2);

    /// <summary>A proxy outlives its agent, but then learns of no change.</summary>
    private static readonly TimeSpan LongestWithoutAgent = TimeSpan.FromMinutes(2);

    /// <summary>A node that a new leader does not reach was mostly silent during the election too.</summary>
    private static readonly TimeSpan Election = TimeSpan.FromSeconds(7);

    private readonly ConcurrentDictionary<NodeId, Seen> _seen = new();

    public bool HasHeard(IEnumerable<string> nodeIds) => nodeIds.Any(id => _seen.GetValueOrDefault(NodeId.Parse(id))?.HasAnswered == true);

    /// <param name="ports">Addresses of jobs, one for each port. Without any, no node runs a proxy.</param>
    public Task<EntranceHealth[]> AskAsync(IEnumerable<Node> nodes, IReadOnlyList<PublicAddress> ports, CancellationToken cancellationToken) =>
        Task.WhenAll(nodes.Select(node => AskAsync(node, [.. ports.Select(address => address.On(IngressPorts.Of(node)).Port)], cancellationToken)));

    private async Task<EntranceHealth> AskAsync(Node node, List<int> ports, CancellationToken cancellationToken)
    {
        var seen = _seen.GetOrAdd(node.Id, _ => new Seen { AgentAt = time.GetTimestamp(), WorkedAt = time.GetTimestamp() });
        var status = await FindStatusAsync(node, cancellationToken).ConfigureAwait(false);
        var works = status is null
            ? time.GetElapsedTime(seen.AgentAt) < LongestWithoutAgent && await ServesAloneAsync(node, ports, cancellationToken).ConfigureAwait(false)
            : ports.Count == 0 || status.Ports?.Any(port => port is { Problem: "", Address.Network: "" } && ports.Contains(port.Address.Port)) == true;
        var now = time.GetTimestamp();
        if (status is not null) seen.AgentAt = now;
        if (works) seen.WorkedAt = now;
        seen.HasAnswered |= status is not null;
        seen.WorksSince = works ? seen.WorksSince ?? now : null;
        var silence = time.GetElapsedTime(seen.WorkedAt, now) + (seen.HasAnswered ? TimeSpan.Zero : Election);
        return new EntranceHealth(node, seen.WorksSince is { } since ? time.GetElapsedTime(since, now) : null, silence);
    }

    // A machine that is cut off from the others may still answer its visitors, with errors.
    private static async Task<bool> ServesAloneAsync(Node node, List<int> ports, CancellationToken cancellationToken) =>
        await MachineProbe.IsUpAsync(node, cancellationToken).ConfigureAwait(false) && (ports.Count == 0
            || await MachineProbe.ConnectAsync(EntranceRules.RecordOf(node), ports[0], cancellationToken).ConfigureAwait(false) == SocketError.Success);

    private async Task<ProxyStatus?> FindStatusAsync(Node node, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(AnswerTimeout);
        try
        {
            return await region.FindProxyStatusAsync(node.Id, deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Timestamps.</summary>
    private sealed class Seen
    {
        public bool HasAnswered { get; set; }

        public long AgentAt { get; set; }

        public long WorkedAt { get; set; }

        public long? WorksSince { get; set; }
    }
}
