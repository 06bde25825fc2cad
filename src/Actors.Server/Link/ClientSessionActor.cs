using System.Text.Json;
using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Contracts.Serialization;
using Actors.Server.Entities;
using Actors.Server.Services;
using Actors.State.Nodes;
using Actors.State.Volumes;
using Akka.Actor;
using Akka.Event;

namespace Actors.Server.Link;

/// <summary>The server's end of one client's stream: registers the node, tells it what should be on it, takes its reports, carries calls to it. Heartbeats are answered before they get here (<see cref="SessionContact"/>).</summary>
internal sealed class ClientSessionActor : UntypedActor, IWithTimers
{
    private static readonly TimeSpan CommandWithin = TimeSpan.FromSeconds(30);

    // A stream that works is not ended because the log is busy.
    private static readonly TimeSpan RegisterAgainAfter = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan OldClientRetryDelay = TimeSpan.FromSeconds(20);

    // A client has one on its way at a time.
    private const int MostReports = 4;

    // A client that gets them together reports on all of them together.
    private const int DesiredFramesAtOnce = 4;

    private readonly LinkContext _link;
    private readonly SessionContact _contact;
    private readonly OutgoingFrames _outgoing;
    private readonly SessionCalls _calls;
    private readonly string _session;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Queue<Reports> _reports = new();
    private DesiredSet? _desired;
    private NodeId _node;
    private Node? _facts;
    private ulong _registeredAt;
    private bool _desiredUnderWay;
    private bool _waitsToSend;
    private string? _reporting;
    private long _turnAt;
    private long _hellos;
    private bool _registering;
    private bool _isRegistrationInFlight;
    private ReadHello? _nextHello;
    private bool _isRestored;
    private bool _suspected;
    private bool _asksForFirewallDefault;

    public ClientSessionActor(LinkContext link, SessionContact contact, string session)
    {
        _link = link;
        _contact = contact;
        _outgoing = contact.Outgoing;
        _session = session;
        _calls = new SessionCalls(frame => Send(frame), message => _outgoing.TryWrite(message.Frame, message.Written), Context.Watch, r => Context.Unwatch(r));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => CheckSilenceAfter(_contact.AllowedSilence);

    protected override void PostStop()
    {
        _contact.Dispose();
        _calls.EndAll(503, "the client's stream ended");
        _outgoing.Complete();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case FrameReceived { Frame: var frame }:
                OnFrame(frame);
                _contact.Taken();
                break;
            case CheckSilence:
                OnCheckSilence();
                break;
            case NodeNotReady:
                // A client that is late must send something before its node is ready again.
                if (_contact.IsOnTime)
                    EnsureReady();
                break;
            case RegisterAgain:
                Register(hello: null);
                break;
            case NodeTouched touched:
                _isRestored |= touched.Allocations is null;
                RenewFacts();
                _desired?.Changed(touched.Allocations);
                SendDesired();
                break;
            case ConfinementChanged:
                _desired?.CompareConfinement();
                SendDesired();
                break;
            case DesiredWritten:
                _desiredUnderWay = false;
                SendDesired();
                break;
            case ServicesWritten:
                _link.Services.Tell(message, Self);
                break;
            case FrameWritten written:
                written.Done.TrySetResult();
                break;
            case SendNow:
                _waitsToSend = false;
                SendNext();
                break;
            case Registered registered:
                _isRegistrationInFlight = false;
                OnRegistered(registered);
                if (_nextHello is not null)
                    Register(_nextHello);
                RenewFacts();
                break;
            case ReportTurn:
                OnTurn();
                break;
            case Reported reported:
                OnReported(reported);
                break;
            case LocateSession locate:
                Sender.Tell(_registeredAt > 0 ? new SessionHeld(_node, _registeredAt) : new SessionUnknown(locate.NodeId));
                break;
            case OpenCall or CallInput or CallCredit or CallEnd or Terminated or CallInputWritten:
                _calls.OnCallerMessage(message, Sender);
                break;
            case Replaced:
                Reject("the client opened a newer stream", retry: true);
                break;
            case StreamClosed closed:
                _log.Info("Stream of client {NodeName} ({Session}) ended: {Reason}", _facts?.Name ?? "unknown", _session, closed.Reason);
                Context.Stop(Self);
                break;
            case Status.Failure failure:
                Reject(failure.Cause.Message, retry: true);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void OnFrame(ClientFrame frame)
    {
        if (_registeredAt > 0)
            EnsureReady();
        switch (frame.BodyCase)
        {
            case ClientFrame.BodyOneofCase.Hello:
                OnHello(frame.Hello);
                break;
            case ClientFrame.BodyOneofCase.Heartbeat when _registeredAt > 0:
                OnHeartbeat(frame.Heartbeat);
                break;
            case ClientFrame.BodyOneofCase.Heartbeat:
                break;
            case ClientFrame.BodyOneofCase.Reports:
                OnReports(frame.Reports);
                break;
            case ClientFrame.BodyOneofCase.FollowServices:
                _link.Services.Tell(new FollowRegionServices(frame.FollowServices.Index, frame.FollowServices.Digest, _outgoing), Self);
                if (frame.FollowServices.WithCertificates && _desired is not null)
                    _contact.WantsCertificates.TrySetResult();
                if (frame.FollowServices.WithClaims && _desired is not null)
                    _contact.WantsClaims.TrySetResult();
                break;
            case ClientFrame.BodyOneofCase.StreamData or ClientFrame.BodyOneofCase.StreamEnd or ClientFrame.BodyOneofCase.StreamCredit:
                _calls.OnClientFrame(frame);
                break;
            default:
                Reject("found a frame without a body, or of a newer version", retry: false);
                break;
        }
    }

    private void OnHello(Hello hello)
    {
        ReadHello read;
        try
        {
            read = ReadHello.From(hello);
        }
        catch (JsonException e)
        {
            Reject($"the hello can't be read: {JsonPlace.Of(e)}: {e.Message}", retry: false);
            return;
        }

        if (_facts is not null && read.Node.Id != _node)
        {
            Reject($"this stream belongs to node {_node}, found a hello of node {read.Node.Id}", retry: false);
            return;
        }

        if (_contact.CertifiedNode is { } certified && certified != read.Node.Id.ToString())
        {
            _contact.AuditRefusal(read.Node.Id, $"the certificate belongs to node {certified}");
            _log.Warning("A client with the certificate of node {CertifiedNode} was rejected because it said that it is node {NodeId}", certified, read.Node.Id);
            Reject($"the certificate belongs to node {certified}, found a hello of node {read.Node.Id}", retry: false);
            return;
        }

        var version = NodeKeys.Version.Read(read.Node.Attributes);
        if (ReleaseRule.FindRefusal($"Node {read.Node.Name}", version, _link.Options.Version) is { } refusal)
        {
            RejectOldClient(read.Node, refusal);
            return;
        }

        (_node, _facts) = (read.Node.Id, read.Node);
        _asksForFirewallDefault = read.AsksForFirewallDefault;
        Register(read);
    }

    private void RejectOldClient(Node node, string reason)
    {
        _link.RecordRefusal(node, attributes => NodeKeys.Version.Write(attributes, NodeKeys.Version.Read(node.Attributes)));
        _facts = node;
        Reject(reason, retry: true, OldClientRetryDelay);
    }

    /// <param name="hello">What the client says it has; null: it said nothing new.</param>
    private void Register(ReadHello? hello)
    {
        // One at a time: a command that is sent again would replace the facts of a later one.
        if (_isRegistrationInFlight)
        {
            _nextHello = hello ?? _nextHello;
            return;
        }

        _registering = true;
        _isRegistrationInFlight = true;
        _nextHello = null;
        var points = _desired is null ? hello?.Points : null;
        Registration.RunAsync(_link, _facts!, points ?? [], $"{_session}-{++_hellos}", CommandWithin).PipeTo(Self, success: reply => new Registered(reply, hello));
    }

    /// <summary>A client that sends something is alive, whatever its node was marked as.</summary>
    private void EnsureReady()
    {
        if (!_registering && _link.Replica.State.FindNode(_node) is { Status: not NodeStatus.Ready })
            Register(hello: null);
    }

    /// <summary>A restored state has the node as it was, with the volumes, metadata and drivers of that time. The client has no reason to say them again.</summary>
    private void RenewFacts()
    {
        if (!_isRestored || _registering)
            return;

        _isRestored = false;
        if (_link.Replica.State.FindNode(_node) is { } known && !NodeComparison.SameRegistration(known, _facts!))
            Register(hello: null);
    }

    private void OnRegistered(Registered registered)
    {
        if (registered.Reply is CommandRefused refused)
        {
            if (refused.Kind == RefusalKind.Forbidden)
                _contact.AuditRefusal(_node, refused.Message);
            var isFinal = refused.Kind is RefusalKind.Invalid or RefusalKind.Forbidden;
            if (isFinal || _desired is null)
                Reject(refused.Message, retry: !isFinal);
            else
                Timers.StartSingleTimer("register", RegisterAgain.Instance, RegisterAgainAfter);
            return;
        }

        _registering = false;
        var index = Replies.IndexOf(registered.Reply);
        var ttl = _contact.Register(_node);
        var welcome = new Welcome { NodeId = _node.ToString(), TtlMs = (long)ttl.TotalMilliseconds, Index = index, ServerName = _link.Options.Name, Region = _link.Options.Region };
        welcome.SendsClaims = true;
        welcome.UsageIntervalMs = _link.UsageIntervalMs;
        welcome.Servers.Add(_link.RpcAddresses());
        welcome.DeletedVolumes.Add(_link.Replica.State.LeftVolumesOf(_facts!));
        welcome.FirewallIsDefault = _asksForFirewallDefault && ProtectionDefault.IsOn(_link.Replica.State, _node, NodeKeys.Firewall);
        welcome.StrictIsDefault = _asksForFirewallDefault && ProtectionDefault.IsOn(_link.Replica.State, _node, NodeKeys.StrictContainers);
        Send(new ServerFrame { Welcome = welcome });
        if (registered.Hello is not { } hello)
            return;

        if (hello.FollowsNodeAddresses)
            _contact.WantsNodeAddresses.TrySetResult();

        // A client that says again what it has: whatever message was lost, it is told what is missing and what must go.
        if (_desired is not null)
        {
            _desired.Reset(hello.Known, hello.Resumes);
            SendDesired();
            return;
        }

        _registeredAt = index;
        _desired = new DesiredSet(_node, _link.Jobs);
        _desired.Reset(hello.Known, hello.Resumes);
        var knowsLostChanges = hello.Points is [var ofAllocations, ..] && !_link.Replica.State.HasPassed(ofAllocations);
        if (knowsLostChanges || _link.Options.Storage.AcceptDataLoss)
            _desired.DoubtClient();
        Context.Parent.Tell(new SessionRegistered(_node, index));
        SendDesired();
    }

    /// <summary>Only those that the reading thread could not answer: something is wrong with the node.</summary>
    private void OnHeartbeat(Heartbeat heartbeat)
    {
        if (_link.Replica.State.FindNode(_node) is null)
            Reject("the node is not registered any more", retry: true);
        else if (!_contact.Answer(heartbeat, _node))
            Self.Tell(new StreamClosed("the client does not read fast enough"));
    }

    private void CheckSilenceAfter(TimeSpan wait) => Timers.StartSingleTimer("silence", CheckSilence.Instance, wait);

    /// <summary>
    /// Ends the session of a client whose stream died without a word. After the first time, there is another grace: when this server
    /// stood still itself, the client's frames are still unread.
    /// </summary>
    private void OnCheckSilence()
    {
        var left = _contact.AllowedSilence - _contact.Silence;
        if (left <= TimeSpan.Zero && _suspected)
        {
            Self.Tell(new StreamClosed($"the client sent nothing for {_contact.Silence.TotalSeconds:0} s"));
            return;
        }

        _suspected = left <= TimeSpan.Zero;
        CheckSilenceAfter(_suspected ? _link.Options.HeartbeatGrace : left);
    }

    /// <summary>Reports are taken in turns with other clients'; until then they are kept as they came.</summary>
    private void OnReports(Reports reports)
    {
        // The answer to it comes when it is there.
        if (reports.BatchId == _reporting || _reports.Any(waiting => waiting.BatchId == reports.BatchId))
            return;

        if (_reports.Count == MostReports)
        {
            Reject($"more than {MostReports} batches of reports wait for their answers", retry: true);
            return;
        }

        _reports.Enqueue(reports);
        AskForTurn();
    }

    private void AskForTurn()
    {
        if (_reporting is null && _reports.Count > 0)
            Context.Parent.Tell(new AskReportTurn(_reports.Any(reports => reports.Urgent)));
    }

    private void OnTurn()
    {
        if (!_reports.TryDequeue(out var reports))
        {
            Context.Parent.Tell(new ReportTurnOver(null));
            return;
        }

        try
        {
            var read = JsonSerializer.Deserialize(reports.ReportsJson.Span, ContractsJson.Default.IReadOnlyListAllocationReport) ?? [];
            var state = _link.Replica.State;
            if (read.FirstOrDefault(report => state.FindAllocation(report.AllocationId) is { } known && known.NodeId != _node) is { } foreign)
                _contact.AuditRefusal(_node, $"allocation {foreign.AllocationId} belongs to another node");
            var command = new ReportAllocations(_link.Commands.ContextFor(reports.BatchId, CommandWithin), _node, read);
            (_reporting, _turnAt) = (reports.BatchId, _link.Time.GetTimestamp());
            _link.Commands.SendAsync(command, CancellationToken.None).PipeTo(Self, success: reply => new Reported(reports.BatchId, reply));
        }
        catch (JsonException e)
        {
            Send(new ServerFrame { ReportsAck = new ReportsAck { BatchId = reports.BatchId, Error = $"the reports can't be read: {JsonPlace.Of(e)}: {e.Message}" } });
            Context.Parent.Tell(new ReportTurnOver(null));
            AskForTurn();
        }
    }

    private void OnReported(Reported reported)
    {
        _reporting = null;
        Context.Parent.Tell(new ReportTurnOver(_link.Time.GetElapsedTime(_turnAt)));
        var problem = reported.Reply is CommandRefused refused ? refused.Message : "";
        Send(new ServerFrame { ReportsAck = new ReportsAck { BatchId = reported.BatchId, Index = Replies.IndexOf(reported.Reply), Error = problem } }, isUrgent: true);
        AskForTurn();
    }

    /// <summary>
    /// A few frames with desired allocations at a time, and at the server's pace: while the client is slow or others are told, changes pile up in the
    /// replica, which costs nothing, and the next frames have them all.
    /// </summary>
    private void SendDesired()
    {
        if (_desiredUnderWay || _waitsToSend || _desired is not { HasNews: true })
            return;

        var wait = _link.Pace.Take();
        if (wait > TimeSpan.Zero)
        {
            _waitsToSend = true;
            Timers.StartSingleTimer("send", SendNow.Instance, wait);
            return;
        }

        SendNext();
    }

    private void SendNext()
    {
        var state = _link.Replica.State;
        var frame = _desired!.Next(state);
        for (var left = DesiredFramesAtOnce; frame is not null; left--)
        {
            var next = left == 1 ? null : _desired.Next(state);
            _desiredUnderWay = true;
            if (!_outgoing.TryWrite(new ServerFrame { Desired = frame }, next is null ? DesiredWritten.Instance : null))
                Self.Tell(new StreamClosed("the client does not read fast enough"));
            frame = next;
        }
    }

    private void Send(ServerFrame frame, bool isUrgent = false)
    {
        if (!_outgoing.TryWrite(frame, isUrgent: isUrgent))
            Self.Tell(new StreamClosed("the client does not read fast enough"));
    }

    private void Reject(string reason, bool retry, TimeSpan retryAfter = default)
    {
        _log.Warning("Closing the stream of client {NodeName} ({Session}): {Reason}", _facts?.Name ?? "unknown", _session, reason);
        _outgoing.TryWrite(new ServerFrame { Rejected = new Rejected { Reason = reason, Retry = retry, RetryAfterMs = (long)retryAfter.TotalMilliseconds } });
        Context.Stop(Self);
    }

    private sealed record Registered(ICommandReply Reply, ReadHello? Hello) : INoSerializationVerificationNeeded;

    private sealed record Reported(string BatchId, ICommandReply Reply) : INoSerializationVerificationNeeded;

    private sealed record RegisterAgain : INoSerializationVerificationNeeded
    {
        public static RegisterAgain Instance { get; } = new();
    }

    private sealed record SendNow : INoSerializationVerificationNeeded
    {
        public static SendNow Instance { get; } = new();
    }

    private sealed record CheckSilence : INoSerializationVerificationNeeded
    {
        public static CheckSilence Instance { get; } = new();
    }

    /// <summary>What confined tasks may reach has changed somewhere in the region.</summary>
    internal sealed record ConfinementChanged : INoSerializationVerificationNeeded;

    /// <summary>A newer session of the same client is there.</summary>
    internal sealed record Replaced : INoSerializationVerificationNeeded;
}
