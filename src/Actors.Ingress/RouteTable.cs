using System.Collections.Frozen;

namespace Actors.Ingress;

/// <summary>A service, whose name is unique in its namespace.</summary>
public readonly record struct ServiceId(string Namespace, string Name) : IComparable<ServiceId>
{
    public int CompareTo(ServiceId other)
    {
        var order = string.CompareOrdinal(Namespace, other.Namespace);
        return order != 0 ? order : string.CompareOrdinal(Name, other.Name);
    }

    public override string ToString() => Namespace == "default" ? Name : $"{Namespace}/{Name}";
}

/// <summary>An address that leads to a service.</summary>
/// <param name="Conflict">Why it does not; "": it does.</param>
public sealed record Route(PublicAddress Address, Destination Destination, string Conflict = "")
{
    public ServiceId Service => Destination.Newest.Service;

    public IngressRule Rule => Destination.Newest.Rule;

    /// <summary>The host to which callers are sent instead; null: the service answers.</summary>
    public string? RedirectsTo { get; } = Destination.Newest.Rule.Redirects.FirstOrDefault(redirect => redirect.From == Address)?.Host;
}

/// <summary>A port on every node's localhost that leads to a service.</summary>
/// <param name="Conflict">Why it does not; "": it does.</param>
public sealed record StablePort(int Port, Destination Destination, string Conflict = "")
{
    /// <summary>Whether it is opened in the network of a group too. It never takes a port that the group declares.</summary>
    /// <param name="group">Null: it is not known.</param>
    public bool IsOpenIn(GroupNetwork? group)
    {
        if (group is null) return !Rule.IsPortOfJob;
        if (group.IsConfined && group.Namespace != Service.Namespace) return false;
        var isOwn = group.Namespace == Service.Namespace && Destination.Jobs.Contains(group.Job);
        return !group.Ports.Contains(Port) && (isOwn || !Rule.IsPortOfJob);
    }

    public ServiceId Service => Destination.Newest.Service;

    public IngressRule Rule => Destination.Newest.Rule;
}

/// <summary>Which address leads to which service. The same services have the same table on every node.</summary>
public sealed class RouteTable
{
    /// <summary>The header by which programs tell the 404 of the ingress from that of a service.</summary>
    public const string NoRouteHeader = "Actors-No-Route";

    private readonly FrozenDictionary<(int Port, string Host), Route[]> _routes;

    private RouteTable(IReadOnlyList<Route> routes, IReadOnlyList<StablePort> stablePorts)
    {
        (Routes, StablePorts) = (routes, stablePorts);
        var valid = routes.Where(route => route.Conflict.Length == 0).ToList();
        Ports = valid.Select(route => (route.Address.Port, route.Address.Protocol)).ToFrozenSet();
        _routes = valid.Where(route => route.Address.Protocol != IngressProtocol.Udp)
            .GroupBy(route => (route.Address.Port, route.Address.Host))
            .ToFrozenDictionary(group => group.Key, group => group.OrderByDescending(route => route.Address.Path.Length).ToArray());
    }

    public static RouteTable Empty { get; } = Build([]);

    /// <summary>All addresses, also those with conflicts.</summary>
    public IReadOnlyList<Route> Routes { get; }

    public IReadOnlyList<StablePort> StablePorts { get; }

    /// <summary>The public ports that services use. One port may have hosts with <c>https</c> and others with <c>tls</c>, and UDP besides.</summary>
    public FrozenSet<(int Port, IngressProtocol Protocol)> Ports { get; }

    /// <summary>Makes the table of services that have no instances.</summary>
    public static RouteTable Build(IEnumerable<(ServiceId Service, IngressRule Rule)> services) =>
        Of(services.Select(claim => new ServiceOffer(claim.Service, claim.Service.Name, claim.Rule, [])));

    /// <summary>
    /// Makes the table. An address stays in the namespaces whose jobs claim it. Of two services that ask for it there, one with instances gets it,
    /// and then the first in the order of namespace and name.
    /// </summary>
    public static RouteTable Of(IEnumerable<ServiceOffer> offers)
    {
        var ordered = offers.OrderBy(offer => offer.Instances.Count == 0).ThenBy(offer => offer.Service).ThenBy(offer => offer.Job, StringComparer.Ordinal).ToList();
        return new RouteTable(RoutesOf(ordered), StablePortsOf(ordered));
    }

    private static List<Route> RoutesOf(List<ServiceOffer> offers)
    {
        var routes = new List<Route>();
        var addresses = new Dictionary<(bool IsUdp, int Port, string Host, string Path), ServiceId>();
        var ports = new Dictionary<(bool IsUdp, int Port), (IngressProtocol Protocol, ServiceId Service)>();
        var hosts = new Dictionary<(int Port, string Host), (IngressProtocol Protocol, ServiceId Service)>();
        foreach (var (address, destination) in Destinations(offers, rule => rule.ClaimedAddresses))
        {
            var (service, conflict) = (destination.Newest.Service, "");
            var isUdp = address.Protocol == IngressProtocol.Udp;
            if (ports.TryGetValue((isUdp, address.Port), out var port) && !CanShare(port.Protocol, address.Protocol))
                conflict = $"Port {address.Port} is used for {port.Protocol.ToString().ToLowerInvariant()} by {NameFor(service, port.Service)}.";
            else if (hosts.TryGetValue((address.Port, address.Host), out var host) && host.Protocol != address.Protocol && !isUdp)
                conflict = $"Host {address.Host} is used for {host.Protocol.ToString().ToLowerInvariant()} by {NameFor(service, host.Service)}.";
            else if (!addresses.TryAdd((isUdp, address.Port, address.Host, address.Path), service))
                conflict = $"{address} belongs to {NameFor(service, addresses[(isUdp, address.Port, address.Host, address.Path)])}.";
            if (conflict.Length == 0)
            {
                ports.TryAdd((isUdp, address.Port), (address.Protocol, service));
                if (!isUdp) hosts.TryAdd((address.Port, address.Host), (address.Protocol, service));
            }

            routes.Add(new Route(address, destination, conflict));
        }

        return routes;
    }

    private static List<StablePort> StablePortsOf(List<ServiceOffer> offers)
    {
        var stable = new List<StablePort>();
        var owners = new Dictionary<(bool IsUdp, int Port), ServiceId>();
        foreach (var (key, destination) in Destinations<(bool IsUdp, int Port)>(offers, rule => rule.StablePort == 0 ? [] : [(rule.Protocol == InstanceProtocol.Udp, rule.StablePort)]))
        {
            var service = destination.Newest.Service;
            stable.Add(new StablePort(key.Port, destination, owners.TryAdd(key, service) ? "" : $"Port {key.Port} belongs to {NameFor(service, owners[key])}."));
        }

        return stable;
    }

    /// <summary>Joins the offers of one service for the same address or port, in the order of their first offers.</summary>
    private static IEnumerable<(T Key, Destination Destination)> Destinations<T>(List<ServiceOffer> offers, Func<IngressRule, IEnumerable<T>> keysOf)
    {
        var wishes = offers.SelectMany(offer => keysOf(offer.Rule).Select(key => (Key: key, Offer: offer))).ToList();
        var claimed = wishes.Where(wish => wish.Offer.Instances.Count == 0).ToLookup(wish => (wish.Key, wish.Offer.Service.Namespace, wish.Offer.Job), wish => wish.Offer.Service);
        var homes = claimed.ToLookup(claim => claim.Key.Key, claim => claim.Key.Namespace);
        return wishes.OrderBy(wish => IsClaimedElsewhere(wish.Key, wish.Offer))
            .GroupBy(wish => (wish.Key, Owner: OwnerOf(wish.Key, wish.Offer)), wish => wish.Offer)
            .Select(same => (same.Key.Key, new Destination([.. same])));

        // The servers check a job's claims against those of other jobs. They cannot check what a node fills in.
        bool IsClaimedElsewhere(T key, ServiceOffer offer) => homes.Contains(key) && !homes[key].Contains(offer.Service.Namespace);

        // When a job gives an address to another of its services, the earlier one serves for it as long as it has instances.
        ServiceId OwnerOf(T key, ServiceOffer offer)
        {
            var current = claimed[(key, offer.Service.Namespace, offer.Job)];
            return current.Contains(offer.Service) ? offer.Service : current.FirstOrDefault(offer.Service);
        }
    }

    // Whoever reads a service may not be allowed to read those of other namespaces.
    private static string NameFor(ServiceId reader, ServiceId other) => reader.Namespace == other.Namespace ? $"service {other}" : "a service in another namespace";

    private static bool CanShare(IngressProtocol one, IngressProtocol other) => one == other || (one, other) is (IngressProtocol.Https, IngressProtocol.Tls) or (IngressProtocol.Tls, IngressProtocol.Https);

    /// <summary>The route of a request: the host itself counts before a pattern, a longer path before a shorter one.</summary>
    /// <param name="host">As <see cref="HostNames.Normalize"/> writes it, without port.</param>
    public Route? Find(int port, string host, string path)
    {
        ArgumentNullException.ThrowIfNull(host);
        if (Match((port, host), path) is { } exact) return exact;
        for (var dot = host.IndexOf('.', StringComparison.Ordinal); dot >= 0; dot = host.IndexOf('.', dot + 1))
        {
            if (Match((port, $"*{host[dot..]}"), path) is { } pattern) return pattern;
        }

        return host.Length > 0 ? Match((port, ""), path) : null;
    }

    /// <summary>Whether any address of the port has the host.</summary>
    public bool Knows(int port, string host) =>
        Routes.Any(route => route.Conflict.Length == 0 && route.Address.Port == port && (route.Address.Host.Length == 0 || route.Address.Host == host || (route.Address.Host.StartsWith('*') && host.EndsWith(route.Address.Host[1..], StringComparison.Ordinal))));

    private Route? Match((int Port, string Host) place, string path)
    {
        if (!_routes.TryGetValue(place, out var routes)) return null;
        foreach (var route in routes)
        {
            if (route.Address.Covers(path)) return route;
        }

        return null;
    }
}
