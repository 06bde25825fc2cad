using System.Globalization;
using Actors.Contracts.Nodes;

namespace Actors.Ingress;

/// <summary>The ports that nodes use in place of 80 and 443. A node has them as attributes, so that servers can show addresses that work.</summary>
public static class IngressPorts
{
    private const string Http = "ingress.http_port";
    private const string Https = "ingress.https_port";

    public static IEnumerable<(string Name, string Value)> AttributesOf(ProxySettings settings)
    {
        if (settings.HttpPort != PublicAddress.HttpPort) yield return (Http, settings.HttpPort.ToString(CultureInfo.InvariantCulture));
        if (settings.HttpsPort != PublicAddress.HttpsPort) yield return (Https, settings.HttpsPort.ToString(CultureInfo.InvariantCulture));
    }

    public static ProxySettings Of(Node? node) => FromAttributes(name => node?.Attributes.GetValueOrDefault(name));

    /// <param name="attribute">Returns an attribute of a node, or null.</param>
    public static ProxySettings FromAttributes(Func<string, string?> attribute) =>
        new() { HttpPort = Read(attribute(Http)) ?? PublicAddress.HttpPort, HttpsPort = Read(attribute(Https)) ?? PublicAddress.HttpsPort };

    /// <summary>The ports of a node that answers on a port, or else those of any node.</summary>
    public static ProxySettings Of(IEnumerable<Node> nodes, int port)
    {
        var all = nodes.Where(node => node.Status == NodeStatus.Ready).Select(Of).ToList();
        return all.Find(ports => ports.HttpPort == port || ports.HttpsPort == port) ?? all.FirstOrDefault() ?? new ProxySettings();
    }

    private static int? Read(string? text) => int.TryParse(text, CultureInfo.InvariantCulture, out var port) ? port : null;
}
