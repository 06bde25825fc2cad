using Actors.Contracts;
using Actors.Contracts.Nodes;
using Actors.Contracts.Scheduling;
using Actors.Server.Admission;
using Actors.Server.Usage;
using Actors.State;

namespace Actors.Server;

/// <summary>The region as this server sees it: what the HTTP API and .NET services hosted beside it read, wait for and change.</summary>
public interface IRegion
{
    /// <summary>The region's name, such as <c>global</c>.</summary>
    string Name { get; }

    /// <summary>This server's name.</summary>
    string ServerName { get; }

    /// <summary>This server's copy of the region's state, for all that is read.</summary>
    IReplica Replica { get; }

    /// <summary>The state that the replica has now.</summary>
    RegionState State => Replica.State;

    /// <summary>Sends a command to the aggregate that owns what it changes, and waits for the answer and until this server's replica shows it.</summary>
    /// <returns>The aggregate's own reply, or a <see cref="CommandRefused"/> (also for no leader and for a passed deadline).</returns>
    Task<ICommandReply> SendAsync(IRegionCommand command, CancellationToken cancellationToken);

    /// <summary>Asks other registries for the digests of a job's images, as <see cref="SendAsync"/> does for a job to register.</summary>
    Task<Images.ResolvedJob> ResolveImagesAsync(JobId id, Contracts.Jobs.Job job, CancellationToken cancellationToken);

    /// <summary>Asks the scheduler where it would put something, reserving nothing.</summary>
    /// <exception cref="RegionUnavailableException">There is no leader.</exception>
    /// <exception cref="RegionBusyException">Too much is to be placed already.</exception>
    Task<PlaceResult> PlanAsync(PlaceRequest request, CancellationToken cancellationToken);

    /// <summary>How busy this server is with new work. Submissions that it has no time for are refused as <see cref="RefusalKind.Overloaded"/>.</summary>
    AdmissionStatus Admission { get; }

    /// <summary>The server that leads (log, scheduler), or null when there is none.</summary>
    ServerMember? Leader { get; }

    /// <summary>Why the region takes no changes now, such as a database that can't be reached; null when nothing is known to be wrong.</summary>
    string? WriteProblem { get; }

    /// <summary>What operators should look at although the region works, such as many nodes that are silent at once; null: nothing.</summary>
    string? Warning { get; }

    /// <summary>The region has lost changes, and the nodes that know them have not all connected yet.</summary>
    bool IsOlderThanNodes => false;

    /// <summary>The IP addresses of the agents whose certificates this server has recently refused.</summary>
    IReadOnlyList<string> RefusedAgents => [];

    /// <summary>Whether this server has started with an incomplete log, and has not marked the CSI volumes as unconfirmed yet.</summary>
    bool HasUnmarkedLoss => false;

    /// <summary>Whether all servers of the region have a feature. Commands that need one that is missing are refused.</summary>
    bool Supports(string feature) => true;

    /// <summary>What jobs and nodes use; null where nothing is measured.</summary>
    IRegionUsage? Usage => null;

    /// <summary>Whether this server knows where to store backups.</summary>
    bool HasBackupTarget => false;

    /// <summary>A new ID for a request, an operation or a change. The simulation derives them from its seed.</summary>
    Guid CreateId() => Guid.NewGuid();

    /// <summary>Whether a node's machine answers on the network, even if its agent does not run.</summary>
    Task<bool> IsMachineUpAsync(Node node, CancellationToken cancellationToken) => Link.MachineProbe.IsUpAsync(node, cancellationToken);

    /// <summary>All servers of the region that this one knows, itself included.</summary>
    IReadOnlyList<ServerMember> Members { get; }

    /// <summary>How many servers the configuration expects beyond <see cref="Members"/>. Zero with Raft, whose voters say who belongs to the region.</summary>
    int UnknownServers => 0;

    /// <summary>Asks a client about one of its allocations (or itself), over the stream it holds to whichever server.</summary>
    /// <param name="method">As in the client link: <c>fs.logs</c>, <c>fs.ls</c> …</param>
    /// <param name="argumentsJson">The method's arguments, as a JSON object.</param>
    /// <param name="cancellationToken">The caller is gone: the client is told.</param>
    /// <exception cref="ClientUnreachableException">No server holds a stream of that client.</exception>
    Task<IClientCall> CallClientAsync(NodeId node, string method, ReadOnlyMemory<byte> argumentsJson, CancellationToken cancellationToken);
}

/// <param name="HttpAddress">Its HTTP API, <c>host:port</c>.</param>
/// <param name="RpcAddress">Its client link, <c>host:port</c>.</param>
/// <param name="ClusterAddress">Its Akka cluster address.</param>
/// <param name="Status">alive, leaving or failed, as in Nomad, or stopped for a Raft voter that was shut down.</param>
/// <param name="ClockOffset">How far its clock is ahead of the answering server's; zero while they agree within a second.</param>
/// <param name="Log">How it stands in the replicated log; null where the log is in a database, or nothing was heard of it.</param>
/// <param name="CertificateExpires">Until then the others accept its certificate; null: it has none.</param>
public sealed record ServerMember(string Name, string HttpAddress, string RpcAddress, string ClusterAddress, string Status, bool IsLeader, TimeSpan ClockOffset = default, ServerLog? Log = null, DateTimeOffset? CertificateExpires = null)
{
    /// <summary>How many percent of the disk of its data directory are at least used; null: less than 90.</summary>
    public int? DiskFill { get; init; }

    /// <summary>The version of its agent, or only the release if it does not tell more.</summary>
    public string Version { get; init; } = Unknown;

    public string Datacenter { get; init; } = Unknown;

    internal const string Unknown = "unknown";
}

/// <summary>A request under way to a client: its answer arrives in pieces.</summary>
public interface IClientCall : IAsyncDisposable
{
    /// <summary>The pieces of the answer, as they arrive.</summary>
    /// <exception cref="ClientCallException">The client refused or failed; thrown when the pieces before it were read.</exception>
    IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAllAsync(CancellationToken cancellationToken);

    /// <summary>Sends something into the request (the standard input of an exec, for example).</summary>
    /// <exception cref="ClientCallException">The request is over. The rest of the answer may still be under way.</exception>
    Task WriteAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken);

    /// <summary>Nothing more will be sent into the request.</summary>
    Task CompleteAsync(CancellationToken cancellationToken);
}

/// <summary>The region has no leader that answers in time.</summary>
public sealed class RegionUnavailableException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>Whether a command was sent, and may still take effect.</summary>
    public bool IsOutcomeUnknown { get; private init; }

    /// <param name="subject">What the command was for, if the refusal does not say it.</param>
    public static RegionUnavailableException Of(CommandRefused refusal, string? subject = null) =>
        new(subject is null ? refusal.Message : $"{subject}: {refusal.Message}") { IsOutcomeUnknown = refusal.Kind == RefusalKind.Timeout };
}

/// <summary>The region has too much to do to accept this request now.</summary>
public sealed class RegionBusyException(string message) : Exception(message);

/// <summary>No server holds a stream of the client.</summary>
public sealed class ClientUnreachableException(NodeId node) : Exception($"node {node} is not connected to any server")
{
    /// <summary>The client.</summary>
    public NodeId Node { get; } = node;
}

/// <summary>The client answered with an error.</summary>
public sealed class ClientCallException(int status, string message) : Exception(message)
{
    /// <summary>HTTP's code for it: 400, 404, 500 …</summary>
    public int Status { get; } = status;
}
