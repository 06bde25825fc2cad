using Actors.Contracts.Nodes;
using Actors.Server.Entities;
using Actors.Server.Hosting;
using Actors.Server.Usage;
using Akka.Actor;

namespace Actors.Server.Link;

/// <summary>What every session of this server shares.</summary>
/// <param name="Options">The server's options.</param>
/// <param name="Replica">The server's replica.</param>
/// <param name="Commands">The way to the entities.</param>
/// <param name="RpcAddresses">The client links of all servers, <c>host:port</c>.</param>
/// <param name="Losses">Notices that the region lost what clients know.</param>
/// <param name="Time">The clock.</param>
internal sealed record LinkContext(ServerOptions Options, IReplica Replica, CommandRouter Commands, Func<IReadOnlyList<string>> RpcAddresses, LostHistory Losses, TimeProvider Time)
{
    /// <summary>The jobs that clients are sent.</summary>
    public DesiredJobs Jobs { get; } = new();

    /// <summary>Tells clients of the region's services.</summary>
    public required IActorRef Services { get; init; }

    public required RegionUsage Usage { get; init; }

    public int UsageIntervalMs => (int)Usage.IntervalIn(Replica.State).TotalMilliseconds;

    public NodeAddressBook NodeAddresses { get; } = new(Replica, Time);

    /// <summary>The clients that were heard since the leader was last told.</summary>
    public HeardClients Heard { get; } = new();

    /// <summary>Limits how many clients are registered at the same time.</summary>
    public HelloGate Hellos { get; } = new(MostHellos, Time);

    /// <summary>When what is desired is sent.</summary>
    public SendingPace Pace { get; } = new(500 * Environment.ProcessorCount, atOnce: 1_000, Time);

    private const int MostHellos = 64;

    private static readonly TimeSpan RefusedClientTtl = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan RefusalTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Counts the attempt of a refused client as a heartbeat, because a node that is marked down gets a second copy of each task elsewhere.
    /// The scheduler and the problems learn of the refusal from the node's attributes, which its next registration replaces.
    /// </summary>
    /// <param name="writeCause">Changes the attributes so that <see cref="NodeRefusal.IsRefused"/> holds.</param>
    public void RecordRefusal(Node node, Action<Dictionary<string, string>> writeCause)
    {
        if (Replica.State.FindNode(node.Id) is not { } known || known.SecretId != node.SecretId) return;

        // A new leader marks a node as initializing if its next attempt comes late.
        if (known.Status is NodeStatus.Ready or NodeStatus.Initializing)
            Heard.Add(node.Id, RefusedClientTtl);

        // If a command fails, the client's next attempt repeats it. The refusal is stored first, because a ready node would get work.
        var context = Commands.ContextFor(Guid.NewGuid().ToString(), RefusalTimeout);
        if (!known.IsRefused())
        {
            var attributes = known.Attributes.ToDictionary();
            writeCause(attributes);
            _ = Commands.SendAsync(new RegisterNode(context, known with { Attributes = attributes }), CancellationToken.None);
        }
        else if (known.Status == NodeStatus.Initializing)
        {
            _ = Commands.SendAsync(new UpdateNodeStatus(context, node.Id, NodeStatus.Ready, "the client runs, but is refused"), CancellationToken.None);
        }
    }
}
