using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Queries;
using Akka.Actor;
using Microsoft.Extensions.Options;

namespace Actors.Sdk;

/// <summary>
/// Stands for a region in the actor system of a service. It takes <see cref="SubmitJob"/>, <see cref="WatchJob"/>, <see cref="UnwatchJob"/>, and every
/// command and query of <see cref="IRegionClient"/>, with the same token, retries and failover. A refusal or a timeout is answered with
/// <see cref="CommandRefused"/>. Requests run concurrently. The actor has its own connections, so the system needs no settings for it.
/// </summary>
public sealed class RegionActor : ReceiveActor
{
    private readonly RegionClient _client;
    private readonly CancellationTokenSource _stopped = new();
    private readonly Dictionary<WatchJob, CancellationTokenSource> _watches = [];

    /// <summary>Called by Akka. Use <see cref="Props"/>.</summary>
    /// <param name="options">Valid options.</param>
    public RegionActor(ActorsOptions options)
    {
        _client = new RegionClient(options, TimeProvider.System, log: null);
        Receive<SubmitJob>(submit => Answer(cancellation => SubmitAsync(submit, cancellation)));
        Receive<IRegionCommand>(command => Answer(cancellation => _client.AskAsync(command, cancellation)));
        Receive<RegionQuery>(query => Answer(cancellation => _client.AskAsync(query, cancellation)));
        Receive<WatchJob>(StartWatch);
        Receive<UnwatchJob>(unwatch => StopWatch(new WatchJob(unwatch.JobId, unwatch.Subscriber)));
        Receive<WatchEvent>(Publish);
        Receive<Terminated>(ended => _watches.Keys.Where(watch => watch.Subscriber.Equals(ended.ActorRef)).ToList().ForEach(StopWatch));
    }

    /// <summary>Creates the props of the actor. It connects with its first request.</summary>
    /// <param name="configure">Sets at least <see cref="ActorsOptions.Servers"/>. A task of the region needs no settings.</param>
    /// <exception cref="OptionsValidationException">The options are not valid.</exception>
    public static Props Props(Action<ActorsOptions>? configure = null)
    {
        var factory = new OptionsFactory<ActorsOptions>([new ConfigureOptions<ActorsOptions>(configure)], [], [new ActorsOptionsValidator()]);
        var options = factory.Create(Options.DefaultName);
        return Akka.Actor.Props.Create(() => new RegionActor(options)).WithDeploy(Deploy.Local);
    }

    /// <inheritdoc/>
    protected override void PostStop()
    {
        _watches.Keys.ToList().ForEach(StopWatch);
        _stopped.Cancel();
        _stopped.Dispose();
        _ = _client.DisposeAsync().AsTask();
    }

    private static object DescribeFailure(Exception failure) =>
        failure is RegionException refusal ? new CommandRefused(refusal.Kind, refusal.Message) : new Status.Failure(failure);

    // The first request starts the transport, which must not block the actor.
    private void Answer(Func<CancellationToken, Task<object>> request)
    {
        var sender = Sender;
        var cancellation = _stopped.Token;
        _ = Task.Run(() => request(cancellation), cancellation).PipeTo(sender, Self, failure: DescribeFailure);
    }

    private async Task<object> SubmitAsync(SubmitJob submit, CancellationToken cancellation) =>
        (await _client.SubmitAsync(submit.Source, submit.Options, cancellation).ConfigureAwait(false)).Submitted;

    private void StartWatch(WatchJob watch)
    {
        // A subscriber that has restarted asks again, and needs the current state.
        StopWatch(watch);
        Context.Watch(watch.Subscriber);
        _watches[watch] = new CancellationTokenSource();
        var self = Self;
        var cancellation = _watches[watch].Token;
        _ = Task.Run(() => FollowAsync(watch, self, cancellation), cancellation)
            .PipeTo(self, failure: failure => new WatchEvent(watch, DescribeFailure(failure), cancellation));
    }

    private async Task FollowAsync(WatchJob watch, IActorRef self, CancellationToken cancellation)
    {
        await foreach (var found in _client.WatchAsync(new FindJob(watch.JobId), cancellation).ConfigureAwait(false))
            self.Tell(new WatchEvent(watch, found, cancellation));
    }

    private void Publish(WatchEvent change)
    {
        if (change.Cancellation.IsCancellationRequested)
            return;
        change.Watch.Subscriber.Tell(change.Message);
        if (change.Message is not JobFound)
            StopWatch(change.Watch);
    }

    private void StopWatch(WatchJob watch)
    {
        if (!_watches.Remove(watch, out var source))
            return;
        source.Cancel();
        source.Dispose();
    }

    private sealed record WatchEvent(WatchJob Watch, object Message, CancellationToken Cancellation)
        : INoSerializationVerificationNeeded, Akka.Event.IDeadLetterSuppression;
}

/// <summary>Asks a <see cref="RegionActor"/> to register a job. The answer is <see cref="JobSubmitted"/>.</summary>
/// <param name="Source">The text of the job file (HCL2).</param>
/// <param name="Options">Values of its variables, and how it replaces a running version; null: the defaults.</param>
public sealed record SubmitJob(string Source, RunJobOptions? Options = null);

/// <summary>The region has stored the job. Its allocations may not run yet.</summary>
/// <param name="JobId">The job.</param>
/// <param name="Change">The region's reply, with its warnings.</param>
public sealed record JobSubmitted(JobId JobId, JobChanged Change);

/// <summary>Asks a <see cref="RegionActor"/> for a <see cref="JobFound"/> now and after each change. A <see cref="CommandRefused"/> ends the watch.</summary>
/// <param name="JobId">A job in the region of the actor.</param>
/// <param name="Subscriber">Gets the messages until it stops.</param>
public sealed record WatchJob(JobId JobId, IActorRef Subscriber);

/// <summary>Ends a <see cref="WatchJob"/>. It has no answer.</summary>
/// <param name="JobId">The job.</param>
/// <param name="Subscriber">The actor that watched it.</param>
public sealed record UnwatchJob(JobId JobId, IActorRef Subscriber);
