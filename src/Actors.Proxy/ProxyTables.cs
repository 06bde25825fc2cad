using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using Actors.Contracts.Services;
using Actors.Ingress;

namespace Actors.Proxy;

/// <summary>What the proxy knows at one moment.</summary>
/// <param name="targets">The ready instances of each service, of all jobs.</param>
internal sealed class ProxyView(
    RouteTable routes, IReadOnlyDictionary<ServiceId, Target[]> targets, IReadOnlyDictionary<(ServiceId Service, string Job), ServiceMeter> meters, ProxySettings settings)
{
    private readonly IPNetwork[] _trusted = [.. settings.TrustedProxies.Select(RuleReader.Network)];

    // Each change of any service makes a new view, and most addresses get no request until the next one.
    private readonly ConcurrentDictionary<Destination, Backend> _backends = new();

    public static ProxyView Empty { get; } = new(RouteTable.Empty, new Dictionary<ServiceId, Target[]>(), new Dictionary<(ServiceId, string), ServiceMeter>(), new ProxySettings());

    public RouteTable Routes => routes;

    public ProxySettings Settings => settings;

    public IReadOnlyDictionary<(ServiceId Service, string Job), ServiceMeter> Meters => meters;

    public IReadOnlyDictionary<JobService, OnDemandService> OnDemand { get; init; } = new Dictionary<JobService, OnDemandService>();

    /// <summary>The services of <see cref="JobClaim.Held"/> that have been ready, with the timestamp since which they are not; null: they are.</summary>
    public IReadOnlyDictionary<JobService, long?> Held { get; init; } = new Dictionary<JobService, long?>();

    public IReadOnlyDictionary<(string Namespace, string Job), DateTimeOffset> Pauses { get; init; } = new Dictionary<(string, string), DateTimeOffset>();

    /// <summary>How long the HTTP requests of a job must still wait; zero or less: not at all.</summary>
    public TimeSpan PauseOf(JobService service) =>
        Pauses.Count > 0 && Pauses.TryGetValue((service.Namespace, service.Job), out var until) ? until - TimeProvider.System.GetUtcNow() : TimeSpan.Zero;

    /// <summary>Whether a job's service has a ready instance, whatever address that asks for.</summary>
    public bool HasReadyInstance(JobService service) =>
        Array.Exists(TargetsOf(new ServiceId(service.Namespace, service.Name)), target => target.Registration.JobId.Id == service.Job);

    /// <summary>The instances behind a destination of an earlier view; null: it is gone.</summary>
    public Backend? FindBackend(Destination earlier)
    {
        var rule = earlier.Newest.Rule;
        var successor = routes.Routes.Where(route => rule.Addresses.Contains(route.Address)).Select(route => route.Destination)
            .Concat(routes.StablePorts.Where(port => port.Port == rule.StablePort).Select(port => port.Destination))
            .FirstOrDefault(destination => destination.JobService == earlier.JobService);
        return successor is null ? null : BackendOf(successor);
    }

    /// <summary>The instances that ask for an address or a stable port.</summary>
    public Backend BackendOf(Destination destination) => _backends.GetOrAdd(destination, static (wanted, view) => view.Select(wanted), this);

    /// <summary>The instances that a port in a group's network leads to.</summary>
    public Backend BackendOf(UpstreamPort port)
    {
        var accepted = Array.FindAll(TargetsOf(port.Service), target => port.Accepts(target.Registration));

        // During an update, the name of an instance belongs to its successor.
        if (port.Instance.Length > 0 && accepted.Length > 1) accepted = [accepted.MaxBy(target => target.Registration.Service.CreateIndex)!];
        return new Backend(accepted, MeterOf(port.Service, accepted.Length > 0 ? accepted[0].Registration.JobId.Id : port.Job));
    }

    private Backend Select(Destination destination)
    {
        var ids = destination.Instances.Select(instance => instance.Id).ToHashSet(StringComparer.Ordinal);
        var ready = destination.Offers.Select(offer => offer.Service).Distinct().SelectMany(TargetsOf).Where(target => ids.Contains(target.Id));
        return new Backend([.. ready], MeterOf(destination.Newest.Service, destination.Newest.Job));
    }

    private Target[] TargetsOf(ServiceId service) => targets.GetValueOrDefault(service, []);

    private ServiceMeter MeterOf(ServiceId service, string job) => meters.GetValueOrDefault((service, job)) ?? new ServiceMeter();

    public bool Trusts(IPAddress? caller)
    {
        if (caller is null || _trusted.Length == 0) return false;
        var plain = caller.IsIPv4MappedToIPv6 ? caller.MapToIPv4() : caller;
        return _trusted.Any(network => network.Contains(plain));
    }
}

/// <summary>The services and their routes, as the agent last told them. Requests read them without a lock.</summary>
internal sealed class ProxyTables
{
    private readonly Dictionary<string, IReadOnlyList<ServiceRegistration>> _services = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<ServiceId, KnownService> _known = [];
    private IReadOnlyList<JobClaim> _claims = [];
    private List<ServiceOffer> _claimed = [];
    private Dictionary<JobService, OnDemandService> _onDemand = [];
    private volatile ProxyView _current = ProxyView.Empty;
    private volatile TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private sealed record KnownService(Target[] Targets, List<ServiceOffer> Offers, List<string> Jobs);

    public ProxyView Current => _current;

    /// <summary>Completes when <see cref="Current"/> is replaced.</summary>
    public Task Changed => _changed.Task;

    public IReadOnlyList<string> Networks { get; private set; } = [];

    public IReadOnlyList<UpstreamPort> Upstreams { get; private set; } = [];

    public IReadOnlyList<GroupNetwork> Groups { get; private set; } = [];

    public RelayAccess Relays { get; private set; } = RelayAccess.None;

    /// <summary>All that the agent said, for another proxy.</summary>
    public ProxyUpdate Whole =>
        new(IsWhole: true, [.. _services.Select(service => new OfferedService(service.Key, service.Value))], _current.Settings, Networks)
        {
            Upstreams = Upstreams,
            Groups = Groups,
            Claims = _claims,
            Relays = Relays,
        };

    /// <summary>Takes what the agent says. Not for several threads at once.</summary>
    public void Apply(ProxyUpdate update)
    {
        if (update.IsWhole)
        {
            foreach (var gone in _services.Keys.Except(update.Services.Select(service => service.Name), StringComparer.OrdinalIgnoreCase).ToList()) Change(gone, [], update.Settings);
        }

        if (update.IsWhole || update.Claims is not null)
        {
            _claims = update.Claims ?? [];
            _claimed = [.. _claims.SelectMany(claim => ServiceOffer.Of(claim, update.Settings.Tags))];
            _onDemand = _claims
                .SelectMany(claim => (claim.OnDemand ?? []).Select(service => (new JobService(claim.Namespace, claim.Job, service.Name), service)))
                .ToDictionary();
        }

        foreach (var service in update.Services) Change(service.Name, service.Instances, update.Settings);
        (Networks, Upstreams, Groups) = (update.Networks, update.Upstreams, update.Groups);
        Relays = update.Relays ?? Relays;
        var routes = RouteTable.Of(_known.Values.SelectMany(service => service.Offers).Concat(_claimed));
        var targets = _known.ToDictionary(service => service.Key, service => service.Value.Targets);
        var pauses = _claims.Where(claim => claim.PausedUntil is not null)
            .ToDictionary(claim => (claim.Namespace, claim.Job), claim => claim.PausedUntil!.Value);
        _current = new ProxyView(routes, targets, Meters(), update.Settings) { OnDemand = _onDemand, Held = FindHeld(targets), Pauses = pauses };
        Interlocked.Exchange(ref _changed, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }

    private Dictionary<JobService, long?> FindHeld(Dictionary<ServiceId, Target[]> targets)
    {
        var held = new Dictionary<JobService, long?>();
        foreach (var (claim, name) in _claims.SelectMany(HeldBy, (claim, name) => (claim, name)))
        {
            var service = new JobService(claim.Namespace, claim.Job, name);
            var ready = targets.GetValueOrDefault(new ServiceId(claim.Namespace, name), []);
            if (Array.Exists(ready, target => target.Registration.JobId.Id == claim.Job)) held[service] = null;
            else if (_current.Held.TryGetValue(service, out var since)) held[service] = since ?? Stopwatch.GetTimestamp();
        }

        return held;

        static IEnumerable<string> HeldBy(JobClaim claim) =>
            claim.HeldUntil > DateTimeOffset.UtcNow ? claim.Services.Select(service => service.Name) : claim.Held ?? [];
    }

    private Dictionary<(ServiceId Service, string Job), ServiceMeter> Meters() => _known
        .SelectMany(service => service.Value.Jobs.Select(job => (service.Key, job)))
        .Union(_claimed.Select(offer => (offer.Service, offer.Job)))
        .ToDictionary(key => key, key => _current.Meters.GetValueOrDefault(key) ?? new ServiceMeter());

    private void Change(string name, IReadOnlyList<ServiceRegistration> instances, ProxySettings settings)
    {
        var before = new Dictionary<string, Target>(StringComparer.Ordinal);
        foreach (var id in _services.GetValueOrDefault(name, []).Select(Id).Distinct())
        {
            _known.Remove(id, out var known);
            foreach (var target in known!.Targets) before[target.Id] = target;
        }

        if (instances.Count == 0) _services.Remove(name);
        else _services[name] = instances;

        foreach (var own in instances.GroupBy(Id))
        {
            var ready = own.Where(i => i.Service is { Ready: true, Port: > 0, Address.Length: > 0 });
            _known[own.Key] = new KnownService([.. ready.Select(TargetOf)], [.. ServiceOffer.Of(own, settings.Tags)], [.. own.Select(i => i.JobId.Id).Distinct()]);
        }

        foreach (var gone in before.Values) gone.Leave();

        // An instance that has not changed keeps its connections.
        Target TargetOf(ServiceRegistration instance) =>
            before.TryGetValue(instance.Id, out var target) && target.Registration == instance && before.Remove(instance.Id) ? target : new Target(instance, settings);
    }

    private static ServiceId Id(ServiceRegistration registration) => new(registration.JobId.Namespace, registration.Service.Name);
}
