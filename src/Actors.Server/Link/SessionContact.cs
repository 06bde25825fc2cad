using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Ingress;
using Actors.Server.Usage;

namespace Actors.Server.Link;

/// <summary>
/// The contact with one client, as the thread that reads its stream and the session's actor share it. The reading thread notes every frame
/// as a sign of life and answers heartbeats itself: behind the session's other work, such as desired sets, answers took up to 3.4 s under load.
/// </summary>
/// <param name="link">What the sessions share.</param>
/// <param name="outgoing">The frames on their way to the client.</param>
/// <param name="hello">The client's place among those that are registered at the same time.</param>
internal sealed class SessionContact(LinkContext link, OutgoingFrames outgoing, IDisposable hello) : IDisposable
{
    /// <summary>How many frames may wait for the session's actor, before the next one is read: a fast client can't fill the actor's mailbox.</summary>
    private const int MostWaiting = 32;

    private readonly SemaphoreSlim _room = new(MostWaiting);
    private long _heardAt = link.Time.GetTimestamp();
    private volatile Registration? _registration;

    /// <summary>The only node for which the client's certificate is valid; null: any.</summary>
    public string? CertifiedNode { get; init; }

    /// <summary>Puts into the audit log that the client claimed to be a node which it is not, or to run what is another node's.</summary>
    public required Action<NodeId, string> AuditRefusal { get; init; }

    /// <summary>The frames on their way to the client.</summary>
    public OutgoingFrames Outgoing => outgoing;

    /// <summary>Completes when the client, as a registered node, asks for the certificates of the ingress.</summary>
    public TaskCompletionSource WantsCertificates { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the client, as a registered node, asks for the addresses of jobs.</summary>
    public TaskCompletionSource WantsClaims { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the frame is on the stream.</summary>
    /// <exception cref="IOException">The client does not read.</exception>
    public Task WriteAsync(ServerFrame frame, CancellationToken cancellationToken)
    {
        var written = new FrameWritten(new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        return outgoing.TryWrite(frame, written) ? written.Done.Task.WaitAsync(cancellationToken) : throw new IOException("the client does not read fast enough");
    }

    /// <summary>Completes when the client, as a registered node, asks for the addresses of the other nodes.</summary>
    public TaskCompletionSource WantsNodeAddresses { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>For how long the client has sent nothing.</summary>
    public TimeSpan Silence => link.Time.GetElapsedTime(Volatile.Read(ref _heardAt));

    /// <summary>The client has sent something within its TTL: if its node is marked down all the same, that was a mistake.</summary>
    public bool IsOnTime => _registration is { } registration && Silence < registration.Ttl;

    /// <summary>The silence after which the client counts as gone.</summary>
    public TimeSpan AllowedSilence => HeartbeatTtl.AllowedSilence(_registration?.Ttl ?? TimeSpan.Zero, link.Replica.State.Nodes.Count, link.Options);

    /// <summary>The node is registered: from now on, its heartbeats are answered without the session's actor.</summary>
    /// <returns>The time for the first heartbeat.</returns>
    public TimeSpan Register(NodeId node)
    {
        hello.Dispose();
        return Renew(node);
    }

    /// <summary>Notes a frame of the client.</summary>
    public void Heard()
    {
        Volatile.Write(ref _heardAt, link.Time.GetTimestamp());
        if (_registration is { } registration)
            link.Heard.Add(registration.Node, registration.Ttl);
    }

    /// <summary>Handles a frame that needs nothing of the session's actor. False for other frames.</summary>
    public bool TryHandle(ClientFrame frame)
    {
        if (frame.Heartbeat is { } heartbeat)
            return TryAnswer(heartbeat);
        if (frame.Usage is { } report && _registration is { } reporter)
            link.Usage.TakeFromClient(reporter.Node, report);
        if (frame.Wake is { } wake && _registration is { } holder)
            link.Usage.Broadcast(new ServicesAwaited(holder.Node, [.. wake.Services.Select(s => new JobService(s.Namespace, s.JobId, s.Name))]));
        return frame is not { Usage: null, Wake: null };
    }

    /// <summary>Answers a heartbeat. False when the session must look at the node first: it is not registered, or not ready.</summary>
    private bool TryAnswer(Heartbeat heartbeat) =>
        _registration is { } registration
        && link.Replica.State.FindNode(registration.Node) is { Status: NodeStatus.Ready }
        && Answer(heartbeat, registration.Node);

    /// <summary>Answers a heartbeat, ahead of all other frames.</summary>
    /// <returns>False when the client doesn't read.</returns>
    public bool Answer(Heartbeat heartbeat, NodeId node)
    {
        var ack = new HeartbeatAck { Sequence = heartbeat.Sequence, TtlMs = (long)Renew(node).TotalMilliseconds, ServerUnixMs = link.Time.GetUtcNow().ToUnixTimeMilliseconds() };
        ack.UsageIntervalMs = link.UsageIntervalMs;
        ack.Servers.Add(link.RpcAddresses());
        return outgoing.TryWrite(new ServerFrame { HeartbeatAck = ack }, isUrgent: true);
    }

    /// <summary>Waits until the session's actor may be given another frame.</summary>
    public Task WaitForRoomAsync(CancellationToken cancellationToken) => _room.WaitAsync(cancellationToken);

    /// <summary>The session's actor has taken a frame.</summary>
    public void Taken() => _room.Release();

    public void Dispose() => hello.Dispose();

    private TimeSpan Renew(NodeId node)
    {
        var ttl = HeartbeatTtl.For(link.Replica.State.Nodes.Count, link.Options, Random.Shared.NextDouble());
        _registration = new Registration(node, ttl);
        link.Heard.Add(node, ttl);
        return ttl;
    }

    private sealed record Registration(NodeId Node, TimeSpan Ttl);
}
