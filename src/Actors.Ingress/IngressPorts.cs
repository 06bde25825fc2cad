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

    public static ProxySettings Of(Node? node) => new() { HttpPort = Read(node, Http) ?? PublicAddress.HttpPort, HttpsPort = Read(node, Https) ?? PublicAddress.HttpsPort };

    /// <summary>The ports of a node that answers on a port, or else those of any node.</summary>
    public static ProxySettings Of(IEnumerable<Node> nodes, int port)
    {
        var all = nodes.Where(node => node.Status == NodeStatus.Ready).Select(Of).ToList();
        return all.Find(ports => ports.HttpPort == port || ports.HttpsPort == port) ?? all.FirstOrDefault() ?? new ProxySettings();
    }

    private static int? Read(Node? node, string name) => int.TryParse(node?.Attributes.GetValueOrDefault(name), CultureInfo.InvariantCulture, out var port) ? port : null;
}
