using System.Diagnostics;
using System.Diagnostics.Metrics;
using Actors.Contracts;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Tracing;
using Actors.Server.Admission;
using Actors.Server.Csi;
using Actors.Server.Telemetry;

namespace Actors.Server.Entities;

/// <summary>Traces and figures of the server. An actor's mailbox drops the current activity, so a command carries its trace and each shell goes on with it here.</summary>
internal static class Traced
{
    /// <summary>The name of the activity source and of the meter.</summary>
    public const string Name = "Actors.Server";

    private static readonly Tracer Tracer = new(Name);

    /// <summary>The figures of this assembly.</summary>
    public static readonly Meter Meter = new(Name);

    private static readonly Histogram<double> Writing = Meter.CreateHistogram<double>("actors.log.write.duration", "s", "Duration of one write to the leader's storage. It contains all events that arrived in the meantime.", advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10] });

    private static readonly Counter<long> Written = Meter.CreateCounter<long>("actors.log.events", "{event}", "Events written to the region's log by this server.");

    private static readonly Counter<long> DeadLetters = Meter.CreateCounter<long>("akka.dead_letters", "{message}", "Undelivered actor messages, by reason.");

    private static readonly Counter<long> Dropped = Meter.CreateCounter<long>("actors.commands.expired", description: "Commands that expired before they were processed.");

    private static readonly Histogram<double> Duration = Meter.CreateHistogram<double>("actors.commands.duration", "ms", "Duration from an entity's decision to the reply, by command and outcome.");

    // Nomad's names, for dashboards that were made for it. Its counters have no "_total" at their end, which Prometheus' exporter appends to those of a Counter.
    private static readonly Histogram<double> Planning = Meter.CreateHistogram<double>("nomad.nomad.plan.evaluate", description: "Duration of the search for nodes, in milliseconds.");

    private static readonly Histogram<double> Submitting = Meter.CreateHistogram<double>("nomad.nomad.plan.submit", description: "Duration of writing a plan to the region's log, in milliseconds.");

    private static readonly Dictionary<string, Histogram<double>> Scheduling = ((string[])[JobTypes.Service, JobTypes.Batch, JobTypes.System, JobTypes.SysBatch]).ToDictionary(
        type => type,
        type => Meter.CreateHistogram<double>($"nomad.nomad.worker.invoke_scheduler.{type}", description: "Duration of processing an evaluation, in milliseconds."));

    private static readonly UpDownCounter<long> Applied = Meter.CreateUpDownCounter<long>("nomad.raft.apply", description: "Events written to the region's log.");

    private static readonly Histogram<double> Committing = Meter.CreateHistogram<double>("nomad.raft.commitTime", description: "Duration of a write to the region's log, in milliseconds.");

    /// <summary>Evaluations that are at some point of their way, by where: ready, waiting, delayed, in-flight, blocked. Zero on servers that don't lead.</summary>
    public static EvaluationCounts Evaluations { get; } = new(Meter);

    /// <summary>How busy the admission control is.</summary>
    public static AdmissionMetrics Admission { get; } = new(Meter);

    private static readonly Histogram<double> Placing = Meter.CreateHistogram<double>("actors.scheduler.place", "ms", "Duration of one scheduling request.");

    private static readonly Counter<long> Placed = Meter.CreateCounter<long>("actors.scheduler.placements", description: "Allocations that the scheduler placed.");

    /// <summary>The number of clients that hold a stream to this server.</summary>
    public static readonly UpDownCounter<int> Sessions = Meter.CreateUpDownCounter<int>("actors.client.sessions", description: "Clients connected to this server.");

    /// <summary>The number of clients whose reports wait for their turn at this server.</summary>
    public static readonly UpDownCounter<int> ReportsWaiting = Meter.CreateUpDownCounter<int>("actors.client.reports.waiting", description: "Clients whose reports are waiting to be accepted.");

    public static readonly Histogram<double> MessageDuration = Meter.CreateHistogram(
        "akka.messages.duration",
        "s",
        $"Time that an actor spent on a message, by type. One of {MessageMetrics.SampleInterval} messages is measured.",
        advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.00001, 0.00005, 0.00025, 0.001, 0.005, 0.025, 0.1, 1] });

    public static readonly Counter<long> ActorFailures =
        Meter.CreateCounter<long>("akka.actor.failures", "{failure}", "Actors that were restarted or stopped after an exception, by its type.");

    static Traced()
    {
        ActorMetrics.Observe(Meter);
        MessageMetrics.Observe(Meter);
        ClusterMetrics.Observe(Meter);
        AttachmentMetrics.Observe(Meter);
    }

    /// <summary>The storage took a write.</summary>
    public static void LogWritten(TimeSpan took, int events)
    {
        Writing.Record(took.TotalSeconds);
        Written.Add(events);
        Committing.Record(took.TotalMilliseconds);
        Applied.Add(events);
    }

    /// <summary>A message found no actor that takes it.</summary>
    public static void Lost(object message, string reason) =>
        DeadLetters.Add(1, new KeyValuePair<string, object?>("reason", reason), new KeyValuePair<string, object?>("message", message.GetType().Name.Split('`')[0]));

    /// <summary>The scheduler answered.</summary>
    public static void PlacementDone(int count, TimeSpan took)
    {
        Placing.Record(took.TotalMilliseconds);
        Placed.Add(count);
        Planning.Record(took.TotalMilliseconds);
    }

    /// <summary>An evaluation's plan is in the log.</summary>
    /// <param name="type">The type of the job.</param>
    /// <param name="turn">The time since the turn began.</param>
    /// <param name="writing">Of that, the time for the log.</param>
    public static void PlanCommitted(string type, TimeSpan turn, TimeSpan writing)
    {
        Submitting.Record(writing.TotalMilliseconds);
        if (Scheduling.TryGetValue(type, out var scheduling))
            scheduling.Record(turn.TotalMilliseconds);
    }

    /// <inheritdoc cref="Tracer.Begin"/>
    public static Activity? Begin(string operation, string? traceparent) => Tracer.Begin(operation, traceparent);

    /// <summary>Records what an evaluation waited for before its turn.</summary>
    public static void Waited(Evaluation evaluation, DateTimeOffset now)
    {
        if (evaluation.Traceparent is not { } traceparent)
            return;

        var ready = evaluation.WaitUntil ?? evaluation.CreateTime;
        if (evaluation.TriggeredBy == EvaluationTriggers.QueuedAllocs)
        {
            ready = evaluation.ModifyTime;
            Tracer.Record("wait for room", traceparent, evaluation.CreateTime, ready);
        }

        Tracer.Record("wait for turn", traceparent, ready, now);
    }

    /// <summary>A command came too late.</summary>
    public static void Expired(IRegionCommand command) => Dropped.Add(1, new KeyValuePair<string, object?>("command", command.GetType().Name));

    public static void Answered(IRegionCommand command, ICommandReply reply, TimeSpan took) => Duration.Record(
        took.TotalMilliseconds,
        new KeyValuePair<string, object?>("command", command.GetType().Name),
        new KeyValuePair<string, object?>("outcome", reply is CommandRefused refused ? refused.Kind.ToString() : "accepted"));
}
