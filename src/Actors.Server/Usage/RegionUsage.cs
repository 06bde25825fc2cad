using System.Collections.Concurrent;
using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Operations.Scaling;
using Actors.Server.Hosting;
using Actors.State;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Usage;

/// <summary>Keeps the latest report of each node, and makes rounds and the history of them. It outlives the server's actor systems.</summary>
internal sealed class RegionUsage(ServerOptions options, TimeProvider time, ILogger<RegionUsage> log) : IRegionUsage, IDisposable
{
    private const int NodesPerInterval = 2_000;

    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(1);

    private readonly Lock _rounds = new();
    private readonly Dictionary<NodeId, KeptReport> _kept = [];
    private readonly ConcurrentDictionary<NodeId, UsageReport> _arrived = new();
    private readonly ConcurrentDictionary<NodeId, UsageReport> _unforwarded = new();
    private readonly ConcurrentQueue<IUsageObserver> _observers = new();

    // Open pages reload several times a second while their job changes.
    private readonly ConcurrentDictionary<(UsageSeries Series, HistoryRange Range), Task<IReadOnlyList<HistoryPoint>>> _readThisRound = new();
    private volatile IReadOnlyList<ScalingNote> _notes = [];

    public UsageHistory History { get; } = new(Path.Combine(options.DataDir, "usage.db"), log);

    public UsageRound? Latest { get; private set; }

    public IReadOnlyList<GroupProblem> ScalingProblems { get; private set; } = [];

    public IReadOnlyList<GroupProblem> ScheduleProblems { get; private set; } = [];

    public IReadOnlyList<AllocationId> RunningCommands { get; private set; } = [];

    /// <summary>The <see cref="UsageActor"/> of this server's current actor system.</summary>
    public IActorRef Actor { get; set; } = ActorRefs.Nobody;

    /// <summary>Its counterparts on the other servers.</summary>
    public Func<IReadOnlyList<ActorSelection>> Peers { get; set; } = () => [];

    /// <summary>Nodes of large regions report less often, so that servers get at most 200 reports per second by default.</summary>
    public TimeSpan IntervalIn(RegionState state) => options.Scaling.Interval * (1 + ((state.Nodes.Count - 1) / NodesPerInterval));

    public void Subscribe(IUsageObserver observer) => _observers.Enqueue(observer);

    public void TakeFromClient(NodeId node, UsageReport report)
    {
        Keep(_arrived, node, report);
        Keep(_unforwarded, node, report);
    }

    public void TakeFromServer(NodeId node, UsageReport report) => Keep(_arrived, node, report);

    public List<KeyValuePair<NodeId, UsageReport>> TakeUnforwarded() => Drain(_unforwarded);

    public void Broadcast(IServerMessage message)
    {
        Actor.Tell(message, ActorRefs.NoSender);
        foreach (var peer in Peers()) peer.Tell(message, ActorRefs.NoSender);
    }

    public void KeepAwake(GroupNeed need) => Broadcast(new GroupNeeded(need));

    public void Take(ScalingExplained explained) => (_notes, ScalingProblems) = (explained.Notes, explained.Problems);

    public void Take(SchedulesExplained explained)
    {
        ScheduleProblems = explained.Problems;
        RunningCommands = explained.Running;
    }

    public IEnumerable<ScalingNote> ScalingNotesOf(JobId job) => _notes.Where(note => note.Job == job.Id && note.Namespace == job.Namespace);

    /// <summary>Blocks while it adds up all samples and writes the history.</summary>
    /// <param name="publish">Gets the round before the disk is touched.</param>
    public void CloseRound(RegionState state, Action<UsageRound> publish)
    {
        lock (_rounds)
        {
            foreach (var (node, kept) in _kept.ToList())
            {
                if (state.FindNode(node) is null) _kept.Remove(node);
                else _kept[node] = kept with { Rounds = Math.Min(kept.Rounds + 1, RoundBuilder.RoundsPerReport) };
            }

            foreach (var (node, report) in Drain(_arrived)) _kept[node] = new KeptReport(report, Rounds: 0);
            var round = Latest = RoundBuilder.Build(state, _kept, Latest, time.GetUtcNow(), IntervalIn(state));
            publish(round);
            History.Add(round);
            _readThisRound.Clear();
            foreach (var observer in _observers) observer.Observe(round, state);
        }
    }

    public Task<IReadOnlyList<HistoryPoint>> ReadHistoryAsync(UsageSeries series, HistoryRange range) =>
        _readThisRound.GetOrAdd((series, range), key => Task.Run(() => ReadFromAllAsync(key.Series, key.Range)));

    public void Dispose() => History.Dispose();

    private static void Keep(ConcurrentDictionary<NodeId, UsageReport> reports, NodeId node, UsageReport report) =>
        reports.AddOrUpdate(node, report, (_, late) => LateReports.Merge(late, report));

    private static List<KeyValuePair<NodeId, UsageReport>> Drain(ConcurrentDictionary<NodeId, UsageReport> reports) => [.. reports.Where(reports.TryRemove)];

    /// <summary>The other servers have the steps during which this one did not run.</summary>
    private async Task<IReadOnlyList<HistoryPoint>> ReadFromAllAsync(UsageSeries series, HistoryRange range)
    {
        var own = History.Read(series, range, time.GetUtcNow());
        if (own.Count >= range.Steps) return own;

        var answers = Peers().Select(peer => peer.Ask<HistoryFound>(new AskHistory(series.Key, range.Name), AnswerWithin)).ToList();
        await ((Task)Task.WhenAll(answers)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var found = await Task.WhenAll(answers.Where(answer => answer.IsCompletedSuccessfully)).ConfigureAwait(false);
        return [.. own.Concat(found.SelectMany(answer => answer.ToPoints())).DistinctBy(point => point.At).OrderBy(point => point.At)];
    }
}
