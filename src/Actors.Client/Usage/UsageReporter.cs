using Actors.Client.Hosting;
using Actors.Client.Link;
using Actors.Contracts.Link;
using Actors.Ingress;
using Akka.Actor;
using Akka.Event;

namespace Actors.Client.Usage;

/// <summary>How often the connected server wants reports; zero: never.</summary>
internal sealed record UsageWanted(TimeSpan Interval);

/// <summary>Reports what the node uses, and for which services its ingress holds requests.</summary>
internal sealed class UsageReporter : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan AskProxyAgain = TimeSpan.FromMilliseconds(250);

    private readonly ClientContext _context;
    private readonly IActorRef _link;
    private readonly UsageSampler _sampler;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly CancellationTokenSource _life = new();
    private TimeSpan _interval;
    private Task _measuring = Task.CompletedTask;
    private Task _asking = Task.CompletedTask;

    public UsageReporter(ClientContext context, ClientStatus status, IActorRef link)
    {
        (_context, _link, _sampler) = (context, link, new UsageSampler(context, status));
        Receive<UsageWanted>(wanted => { _interval = wanted.Interval; Schedule(); AskForAwaited(); });
        Receive<MeasureDue>(_ => { Measure(); Schedule(); });
        Receive<UsageReport>(report => _link.Tell(new SendFrame(new ClientFrame { Usage = report })));
        Receive<IngressClaims>(_ => AskForAwaited());
        Receive<AskDue>(_ => AskForAwaited());
        Receive<Awaited>(OnAwaited);
        Receive<Status.Failure>(failure => _log.Warning("Cannot measure this node: {Problem}", failure.Cause.Message));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PostStop() => _life.Cancel();

    private void Schedule()
    {
        if (_interval == TimeSpan.Zero) Timers.Cancel(nameof(MeasureDue));
        else Timers.StartSingleTimer(nameof(MeasureDue), new MeasureDue(), UsageClock.UntilNext(_context.Time.GetUtcNow(), _interval));
    }

    private void Measure()
    {
        if (_measuring.IsCompleted) _measuring = Task.Run(() => _sampler.MeasureAsync(_life.Token)).PipeTo(Self);
    }

    private void AskForAwaited()
    {
        if (!_asking.IsCompleted || _context.Proxy is not { HasOnDemandServices: true } proxy) return;
        var asking = proxy.AskAsync(new ProxyRequest { Awaited = true }, _life.Token);
        _asking = asking;
        asking.PipeTo(Self, success: reply => new Awaited(reply?.Awaited), failure: _ => new Awaited(null));
    }

    private void OnAwaited(Awaited awaited)
    {
        if (awaited.Services is { Count: > 0 } services)
            _link.Tell(new SendFrame(new ClientFrame { Wake = new Wake { Services = { services.Select(UsageFrames.NameOf) } } }));
        if (awaited.Services is null) Timers.StartSingleTimer(nameof(AskDue), new AskDue(), AskProxyAgain);
        else AskForAwaited();
    }

    private sealed record MeasureDue;

    private sealed record AskDue;

    /// <param name="Services">Null: no proxy answered.</param>
    private sealed record Awaited(IReadOnlyList<JobService>? Services);
}
