using System.Runtime.CompilerServices;
using System.Text;
using System.Threading.Channels;
using Actors.Contracts;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Log;
using Actors.Contracts.Nodes;
using Actors.Contracts.Operators;
using Actors.Contracts.Scheduling;
using Actors.Server;
using Actors.Server.Admission;
using Actors.State;
using Actors.State.Evaluations;
using Actors.State.Nodes;

namespace Actors.Api.Fixtures;

/// <summary>A region in memory: the product's own state and decisions, without cluster, log and clients around them.</summary>
internal sealed class InMemoryRegion(JobAdmission admission, TimeProvider time) : IRegion, IReplica
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, long> _sequence = [];
    private readonly List<Action<ReplicaUpdate>> _followers = [];
    private readonly List<(WatchTarget Target, TaskCompletionSource Changed)> _waiting = [];
    private RegionState _state = RegionState.Empty;
    private int _ids;

    public string Name => "global";

    public string ServerName => "server-1";

    public RegionState State => IsStarting ? RegionState.Empty : Outdated ?? Volatile.Read(ref _state);

    /// <summary>This server has not read its log yet. It has once somebody waits for it.</summary>
    public bool IsStarting { get; set; }

    /// <summary>What this server shows until it has asked the leader or got an acknowledgement, or null if it does not lag.</summary>
    public RegionState? Outdated { get; set; }

    /// <summary>Runs once after the next command is stored, as if its reply were slow.</summary>
    public Func<Task>? BeforeNextReply { get; set; }

    public ServerMember? Leader { get; set; } = Me;

    public AdmissionStatus Admission { get; set; } = AdmissionStatus.Idle;

    /// <summary>What every command is refused with; null: commands are carried out.</summary>
    public CommandRefused? Refusal { get; set; }

    /// <summary>How many more commands are carried out, as by a server that dies then; negative once one was lost; null: all are.</summary>
    public int? WritesLeft { get; set; }

    /// <summary>Runs once before the next command is decided, as if that had been slow to arrive.</summary>
    public Func<Task>? BeforeNextCommand { get; set; }

    public bool HasBackupTarget { get; set; }

    public string? WriteProblem { get; set; }

    WriteProblem? IReplica.WriteProblem => null;

    public IReplica Replica => this;

    public Server.Usage.IRegionUsage? Usage { get; set; }

    public string? Warning { get; set; }

    public IReadOnlyList<string> RefusedAgents { get; set; } = [];

    public IReadOnlyList<ServerMember> Members { get; set; } = [Me];

    public int UnknownServers { get; set; }

    /// <summary>What clients answer, by method and arguments.</summary>
    public Func<NodeId, string, string, FakeCall> Client { get; set; } = (node, _, _) => throw new ClientUnreachableException(node);

    /// <summary>If set, no change wakes a caller, who waits out the whole time on this clock.</summary>
    public TimeProvider? PollClock { get; set; }

    /// <summary>How many callers wait for a change.</summary>
    public int Waiting
    {
        get
        {
            lock (_lock)
                return _waiting.Count;
        }
    }

    private static ServerMember Me => new("server-1", "127.0.0.1:4646", "127.0.0.1:4647", "127.0.0.1:4648", "alive", true)
    {
        Version = "0.1.0",
        Datacenter = "dc1",
    };

    /// <summary>Identities in order, so that answers are the same in every run.</summary>
    public Guid NewId() => new(Interlocked.Increment(ref _ids), 0x0bad, 0x4c0d, 0x80, 0, 0, 0, 0, 0, 0, 1);

    /// <summary>Forgets the events after an earlier state.</summary>
    public void ReturnTo(RegionState earlier)
    {
        lock (_lock)
        {
            _state = earlier;
            foreach (var owner in _sequence.Keys)
                _sequence[owner] = earlier.PositionOf(owner).SequenceNr;
        }
    }

    /// <summary>Writes events as their owners would.</summary>
    public void Append(params IRegionEvent[] events)
    {
        List<TaskCompletionSource> woken = [];
        lock (_lock)
        {
            var entries = new List<LogEntry>();
            foreach (var e in events)
            {
                var owner = PersistenceIds.OwnerOf(e);
                var number = _sequence[owner] = _sequence.GetValueOrDefault(owner) + 1;
                entries.Add(new LogEntry(_state.Index + (ulong)entries.Count + 1, owner, number, e));
            }

            _state = _state.Apply(entries, out var changes);
            foreach (var owner in changes.IsRestore ? _sequence.Keys.ToList() : []) _sequence[owner] = _state.PositionOf(owner).SequenceNr;
            var touched = changes.Targets.ToHashSet();
            foreach (var follower in _followers)
                follower(new ReplicaUpdate(_state, changes));
            foreach (var waiter in _waiting.Where(w => touched.Contains(w.Target)).ToList())
            {
                _waiting.Remove(waiter);
                woken.Add(waiter.Changed);
            }
        }

        foreach (var waiter in woken)
            waiter.SetResult();
    }

    public Task<RegionState> ReadConsistentAsync(CancellationToken cancellationToken)
    {
        if (Leader is null)
            throw new RegionUnavailableException("no server leads");
        IsStarting = false;
        Outdated = null;
        return Task.FromResult(State);
    }

    public Task<RegionState> WaitForIndexAsync(ulong index, CancellationToken cancellationToken) => State.Index >= index
        ? Task.FromResult(State)
        : throw new NotSupportedException("nothing in these tests waits for an index");

    public async Task<RegionState> WaitForChangeAsync(WatchTarget target, ulong afterIndex, TimeSpan wait, CancellationToken cancellationToken)
    {
        if (PollClock is { } clock)
        {
            await Task.Delay(wait, clock, cancellationToken);
            return State;
        }

        var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            if (_state.IndexOf(target) > afterIndex)
                return _state;
            _waiting.Add((target, changed));
        }

        try
        {
            await changed.Task.WaitAsync(wait, cancellationToken);
        }
        catch (TimeoutException)
        {
            // The time is up: the caller gets what there is.
        }
        finally
        {
            lock (_lock)
                _waiting.Remove((target, changed));
        }

        return State;
    }

    public IDisposable Subscribe(Action<ReplicaUpdate> subscriber)
    {
        lock (_lock)
        {
            _followers.Add(subscriber);
            subscriber(new ReplicaUpdate(_state, null));
        }

        return new Subscription(this, subscriber);
    }

    private sealed class Subscription(InMemoryRegion region, Action<ReplicaUpdate> subscriber) : IDisposable
    {
        public void Dispose()
        {
            lock (region._lock)
                region._followers.Remove(subscriber);
        }
    }

    public async Task<ICommandReply> SendAsync(IRegionCommand command, CancellationToken cancellationToken)
    {
        if (BeforeNextCommand is { } overtake)
        {
            BeforeNextCommand = null;
            await overtake();
        }

        WritesLeft--;
        if (Leader is null || WritesLeft < 0)
            return new CommandRefused(RefusalKind.Unavailable, "no server leads");
        if (Refusal is { } refusal)
            return refusal;

        var reply = Decide(command);
        if (reply is not CommandRefused) Outdated = null;
        if (BeforeNextReply is { } delay)
        {
            BeforeNextReply = null;
            await delay();
        }

        return reply;
    }

    private ICommandReply Decide(IRegionCommand command)
    {
        lock (_lock)
        {
            var context = new DecisionContext(time.GetUtcNow(), NewId);
            var decision = command switch
            {
                IJobCommand job => admission.Decide(_state, job.JobId, job, context),
                INodeCommand node => NodeDecisions.Decide(_state.FindNodeRecord(node.NodeId), _state, node, context),
                IEvaluationCommand evaluation => EvaluationDecisions.Decide(_state.FindEvaluation(evaluation.EvaluationId), _state, evaluation, context),
                IOperatorCommand choice => OperatorAdmission.Decide(_state, choice, context),
                _ => throw new NotSupportedException($"nobody owns {command.GetType().Name}"),
            };
            Append([.. decision.Events]);
            return decision.Reply(_state.Index);
        }
    }

    public Task<Server.Images.ResolvedJob> ResolveImagesAsync(JobId id, Job job, CancellationToken cancellationToken) => Task.FromResult(new Server.Images.ResolvedJob(job, []));

    public Task<PlaceResult> PlanAsync(PlaceRequest request, CancellationToken cancellationToken) => Leader is null
        ? throw new RegionUnavailableException("no server leads")
        : Task.FromResult(Scheduler(request));

    /// <summary>Where the scheduler puts things: nowhere unless a test says otherwise.</summary>
    public Func<PlaceRequest, PlaceResult> Scheduler { get; set; } = request =>
        new PlaceResult(request.EvaluationId, 1, request.AtIndex, [], [], new Dictionary<string, AllocationMetric>(), new Dictionary<string, bool>(), false);

    public Task<IClientCall> CallClientAsync(NodeId node, string method, ReadOnlyMemory<byte> argumentsJson, CancellationToken cancellationToken) =>
        Task.FromResult<IClientCall>(Client(node, method, Encoding.UTF8.GetString(argumentsJson.Span)));
}

/// <summary>A client's answer that a test writes while the request is under way.</summary>
internal sealed class FakeCall : IClientCall
{
    private readonly Channel<ReadOnlyMemory<byte>> _pieces = Channel.CreateUnbounded<ReadOnlyMemory<byte>>();
    private bool _isPrepared;

    /// <summary>The caller let go of the request.</summary>
    public TaskCompletionSource Disposed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static FakeCall Answering(params string[] pieces)
    {
        var call = new FakeCall { _isPrepared = true };
        foreach (var piece in pieces)
            call.Say(piece);
        call.End();
        return call;
    }

    public void Say(string piece) => _pieces.Writer.TryWrite(Encoding.UTF8.GetBytes(piece));

    public void End(Exception? error = null) => _pieces.Writer.Complete(error);

    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAllAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // A prepared answer is never late, even if a busy machine uses up the caller's time limit before the first read.
        while (await _pieces.Reader.WaitToReadAsync(_isPrepared ? CancellationToken.None : cancellationToken))
        {
            while (_pieces.Reader.TryRead(out var piece))
                yield return piece;
        }
    }

    /// <summary>What the caller sent into the request.</summary>
    public Channel<string> Input { get; } = Channel.CreateUnbounded<string>();

    /// <summary>The command has ended, but not all that it wrote has arrived.</summary>
    public bool IsOver { get; set; }

    public async Task WriteAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken)
    {
        await Input.Writer.WriteAsync(Encoding.UTF8.GetString(data.Span), cancellationToken);
        if (IsOver)
            throw new ClientCallException(409, "the request is over");
    }

    public Task CompleteAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public ValueTask DisposeAsync()
    {
        Disposed.TrySetResult();
        return ValueTask.CompletedTask;
    }
}
