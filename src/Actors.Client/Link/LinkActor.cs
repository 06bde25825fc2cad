using System.Diagnostics;
using Actors.Client.Agent;
using Actors.Client.Hosting;
using Actors.Client.Streams;
using Actors.Client.Usage;
using Actors.Contracts.Link;
using Akka.Actor;
using Akka.Event;

namespace Actors.Client.Link;

/// <summary>Keeps one connection to any server: finds another when it ends, sends heartbeats within the TTL that the servers give, answers their questions about allocations.</summary>
internal sealed class LinkActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan StartTogether = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan StartInterval = TimeSpan.FromMilliseconds(150);

    // A server that is suspended or starved for 20 s keeps its clients: finding another one costs all of them more.
    private static readonly TimeSpan ServerSilence = TimeSpan.FromSeconds(30);

    private readonly ClientOptions _options;
    private readonly StreamService _streams;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly List<string> _learned = [];
    private readonly ClockComparison _clock;
    private LinkBackoff _backoff = LinkBackoff.Fresh;
    private LinkConnection? _connection;
    private StreamHub? _hub;
    private TimeSpan _ttl = TimeSpan.FromSeconds(10);
    private int _usageIntervalMs;
    private long _heartbeats;
    private int _turn;
    private readonly long _begun = Stopwatch.GetTimestamp();
    private string? _lastProblem;
    private bool _everWelcomed;

    public LinkActor(ClientOptions options, StreamService streams, TimeProvider time)
    {
        (_options, _streams, _clock) = (options, streams, new ClockComparison(time));
        Receive<ConnectLink>(_ => Connect());
        Receive<SendFrame>(send => Send(send.Frame));
        Receive<FrameReceived>(received => { if (received.Connection == _connection) Received(received.Frame); });
        Receive<ConnectionLost>(lost => { if (lost.Connection == _connection) Lost(lost.Reason); });
        Receive<LinkSilent>(silent => { if (silent.Connection == _connection) Lost($"{silent.Connection.Server} sent no {silent.Expected} in time"); });
        Receive<HeartbeatDue>(_ => Beat());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PostStop() => Close();

    /// <summary>Usage and wake-ups are sent only after the server's welcome, which sets the interval.</summary>
    private void Send(ClientFrame frame)
    {
        if (_usageIntervalMs > 0 || frame is { Usage: null, Wake: null }) _connection?.Send(frame);
    }

    private void SetUsageInterval(int milliseconds)
    {
        if (milliseconds == _usageIntervalMs) return;
        _usageIntervalMs = milliseconds;
        Context.Parent.Tell(new UsageWanted(TimeSpan.FromMilliseconds(milliseconds)));
    }

    private void Connect()
    {
        if (_connection is not null) return;
        var servers = (_options.ServerSource?.Invoke() ?? []).Concat(_options.Servers).Concat(_learned).Distinct().ToList();
        if (servers.Count == 0)
        {
            Retry("no server is known yet");
            return;
        }

        var connection = new LinkConnection(servers[_turn++ % servers.Count], _options.Tls);
        _connection = connection;
        var self = Self;
        _hub = new StreamHub(_streams, connection.Send, connection.Ended);
        connection.Run(
            frame => self.Tell(new FrameReceived(connection, frame)),
            reason => self.Tell(new ConnectionLost(connection, reason)));
        ExpectAnswer("welcome");
        Context.Parent.Tell(new LinkUp());
    }

    private void Received(ServerFrame frame)
    {
        if (Timers.IsTimerActive(nameof(LinkSilent))) ExpectAnswer("answer to a heartbeat");
        switch (frame.BodyCase)
        {
            case ServerFrame.BodyOneofCase.Welcome:
                Welcomed(frame.Welcome);
                Context.Parent.Tell(new LinkFrame(frame));
                break;
            case ServerFrame.BodyOneofCase.HeartbeatAck:
                Timers.Cancel(nameof(LinkSilent));
                _backoff = LinkBackoff.Fresh;
                Learn(frame.HeartbeatAck.Servers);
                SetUsageInterval(frame.HeartbeatAck.UsageIntervalMs);
                if (_clock.Answered(frame.HeartbeatAck.Sequence, frame.HeartbeatAck.ServerUnixMs)) ClockChanged();
                ScheduleHeartbeat(frame.HeartbeatAck.TtlMs);
                break;
            case ServerFrame.BodyOneofCase.Rejected:
                if (frame.Rejected.IsCopy) Context.Parent.Tell(new RejectedAsCopy());
                Lost($"{_connection!.Server} rejected this node: {frame.Rejected.Reason}", TimeSpan.FromMilliseconds(frame.Rejected.RetryAfterMs));
                break;
            case ServerFrame.BodyOneofCase.StreamOpen or ServerFrame.BodyOneofCase.StreamData
                or ServerFrame.BodyOneofCase.StreamEnd or ServerFrame.BodyOneofCase.StreamCredit:
                _hub!.Handle(frame);
                break;
            default:
                Context.Parent.Tell(new LinkFrame(frame));
                break;
        }
    }

    private void Welcomed(Welcome welcome)
    {
        Timers.Cancel(nameof(LinkSilent));
        if (_lastProblem is not null || _backoff.Failures > 0) _log.Info("Connected to server {ServerName} at {Address}", welcome.ServerName, _connection!.Server);
        (_lastProblem, _everWelcomed) = (null, true);
        Learn(welcome.Servers);
        SetUsageInterval(welcome.UsageIntervalMs);
        ScheduleHeartbeat(welcome.TtlMs);
    }

    private void ScheduleHeartbeat(long ttlMs)
    {
        if (ttlMs > 0) _ttl = TimeSpan.FromMilliseconds(ttlMs);
        Timers.StartSingleTimer(nameof(HeartbeatDue), new HeartbeatDue(), HeartbeatInterval.Of(_ttl));
    }

    private void Beat()
    {
        if (_connection is null) return;
        _clock.Sent(++_heartbeats);
        _connection.Send(new ClientFrame { Heartbeat = new Heartbeat { Sequence = _heartbeats } });
        ExpectAnswer("answer to a heartbeat");
    }

    private void ClockChanged()
    {
        if (_clock.Offset != TimeSpan.Zero) _log.Warning("This machine's clock differs from the servers' by {Offset} s. Synchronize it (NTP)", _clock.Offset.TotalSeconds);
        Context.Parent.Tell(new ClockCompared(_clock.Offset));
    }

    /// <summary>Whatever the server sends until then shows that it is alive.</summary>
    private void ExpectAnswer(string expected) => Timers.StartSingleTimer(nameof(LinkSilent), new LinkSilent(_connection!, expected), ServerSilence);

    private void Learn(IEnumerable<string> servers)
    {
        var known = servers.Where(s => s.Length > 0).ToList();
        if (known.Count == 0) return;
        _learned.Clear();
        _learned.AddRange(known);
    }

    private void Lost(string reason, TimeSpan retryAfter = default)
    {
        Close();
        SetUsageInterval(0);
        Context.Parent.Tell(new LinkDown(reason));
        Retry(reason, retryAfter);
    }

    private void Retry(string reason, TimeSpan retryAfter = default)
    {
        // A server that starts together with this client is ready within seconds: it is asked often, and its absence is not worth a warning.
        var starting = !_everWelcomed && retryAfter == TimeSpan.Zero && Stopwatch.GetElapsedTime(_begun) < StartTogether;
        var wait = StartInterval;
        if (!starting)
        {
            (_backoff, wait) = _backoff.Fail(Random.Shared.NextDouble(), retryAfter);
            if (reason != _lastProblem) _log.Warning("No connection to a server: {Problem}. Retrying in {Delay:0.0} s", reason, wait.TotalSeconds);
            _lastProblem = reason;
        }

        Timers.StartSingleTimer(nameof(ConnectLink), new ConnectLink(), wait);
    }

    private void Close()
    {
        Timers.Cancel(nameof(LinkSilent));
        Timers.Cancel(nameof(HeartbeatDue));
        _hub?.Dispose();
        if (_connection is { } connection) _ = connection.DisposeAsync().AsTask();
        (_connection, _hub) = (null, null);
    }
}
