using Actors.Contracts.Link;
using Akka.Actor;
using Akka.Event;
using Google.Protobuf;

namespace Actors.Server.Usage;

/// <summary>
/// Shortly after the nodes have measured, it passes this server's reports to the other servers, and then closes the round.
/// Rounds and awaited services go to the event stream, where the leader's scaler listens.
/// </summary>
internal sealed class UsageActor(RegionUsage usage, IReplica replica, TimeProvider time) : UntypedActor, IWithTimers
{
    public const string ActorName = "usage";

    // Heartbeats between servers wait behind a large message.
    private const int BytesPerMessage = 64 * 1024;

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private Task _closing = Task.CompletedTask;

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Interval => usage.IntervalIn(replica.State);

    /// <summary>The time for reports to arrive.</summary>
    private TimeSpan Grace => Interval / 20;

    protected override void PreStart() => ScheduleRound();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ForwardDue:
                Forward();
                Timers.StartSingleTimer(nameof(CloseDue), new CloseDue(), Grace);
                break;
            case CloseDue:
                CloseRound();
                ScheduleRound();
                break;
            case UsageForwarded forwarded:
                foreach (var (node, report) in forwarded.Reports) usage.TakeFromServer(node, UsageReport.Parser.ParseFrom(report));
                break;
            case ServicesAwaited or GroupNeeded:
                Context.System.EventStream.Publish(message);
                break;
            case ScalingExplained explained:
                usage.Take(explained);
                break;
            case SchedulesExplained explained:
                usage.Take(explained);
                break;
            case AskHistory ask when HistoryRange.Find(ask.Range) is { } range:
                Task.Run(() => usage.History.Read(new UsageSeries(ask.Series), range, time.GetUtcNow()))
                    .PipeTo(Sender, success: HistoryFound.Of, failure: _ => new HistoryFound([]));
                break;
            case Status.Failure failure:
                _log.Error(failure.Cause, "Cannot record what the nodes use");
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void ScheduleRound() => Timers.StartSingleTimer(nameof(ForwardDue), new ForwardDue(), UsageClock.UntilNext(time.GetUtcNow(), Interval) + Grace);

    private void Forward()
    {
        var (reports, peers) = (usage.TakeUnforwarded(), usage.Peers());
        if (peers.Count == 0) return;

        var bytes = 0L;
        var packed = reports.Select(report => new ForwardedReport(report.Key, report.Value.ToByteArray()));
        foreach (var batch in packed.GroupBy(report => (bytes += report.Report.Length) / BytesPerMessage))
        {
            foreach (var peer in peers) peer.Tell(new UsageForwarded([.. batch]));
        }
    }

    private void CloseRound()
    {
        var events = Context.System.EventStream;
        if (_closing.IsCompleted) _closing = Task.Run(() => usage.CloseRound(replica.State, events.Publish)).PipeTo(Self);
    }

    private sealed record ForwardDue : INoSerializationVerificationNeeded;

    private sealed record CloseDue : INoSerializationVerificationNeeded;
}
