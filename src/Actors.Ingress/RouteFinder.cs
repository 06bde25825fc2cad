using Actors.Contracts.Text;

namespace Actors.Ingress;

/// <summary>Which address a URL belongs to, and why.</summary>
/// <param name="Route">Null: none.</param>
/// <param name="Reasons">What was looked at, in order.</param>
public sealed record RouteSearch(Route? Route, IReadOnlyList<string> Reasons);

/// <summary>Explains where a request goes.</summary>
public static class RouteFinder
{
    private const int MostListed = 5;

    /// <param name="nodes">The ports that nodes use in place of 80 and 443; null: these themselves.</param>
    public static RouteSearch Explain(RouteTable table, Uri url, ProxySettings? nodes = null)
    {
        ArgumentNullException.ThrowIfNull(table);
        ArgumentNullException.ThrowIfNull(url);
        var (host, path) = (HostNames.Normalize(url.Host), url.AbsolutePath);
        nodes ??= new ProxySettings();
        var port = table.Ports.Any(known => known.Port == url.Port) ? url.Port : url.Port == nodes.HttpPort ? PublicAddress.HttpPort : url.Port == nodes.HttpsPort ? PublicAddress.HttpsPort : url.Port;
        var reasons = new List<string>();
        if (table.Find(port, host, path) is { } route)
        {
            reasons.Add($"{route.Address.On(nodes)} of service {route.Service} covers it.");
            reasons.AddRange(Diversions(route, nodes));
            foreach (var other in table.Routes.Where(other => other != route && other.Address.Port == port && other.Address.Host == route.Address.Host && other.Address.Covers(path)))
                reasons.Add(other.Conflict.Length > 0 ? $"Service {other.Service} claims it as well: {other.Conflict}" : $"{other.Address.On(nodes)} of service {other.Service} covers it too, but is less exact.");
            return new RouteSearch(route, reasons);
        }

        if (port == PublicAddress.HttpPort && table.Find(PublicAddress.HttpsPort, host, path) is { } secured)
        {
            reasons.Add($"It is redirected to {secured.Address.On(nodes)} of service {secured.Service}.");
            reasons.AddRange(Diversions(secured, nodes));
            return new RouteSearch(secured, reasons);
        }

        var known = table.Routes.Where(other => other.Address.Host == host || other.Address.Port == port).Select(other => other.Address.On(nodes).ToString()).Distinct().ToList();
        reasons.Add(table.Ports.All(other => other.Port != port) ? $"No service has an address with port {url.Port}."
            : !table.Knows(port, host) ? $"No service has the host {host} on port {url.Port}."
            : $"No service has the path {path} of {host}.");
        if (known.Count > 0) reasons.Add($"The nearest addresses are {string.Join(", ", known.Take(MostListed))}{(known.Count > MostListed ? " and others" : "")}.");
        return new RouteSearch(null, reasons);
    }

    private static IEnumerable<string> Diversions(Route route, ProxySettings nodes)
    {
        if (route.RedirectsTo is { } host) yield return $"It is redirected to {route.Address.On(nodes) with { Host = host }}.";
        if (route.Destination.Offers.FirstOrDefault(offer => offer.Maintenance is not null) is { Job: var job })
            yield return $"Visitors get the maintenance page of job {job}. To end that: pbm ingress maintenance -off {ShellWord.Quote(job)}";
    }
}
