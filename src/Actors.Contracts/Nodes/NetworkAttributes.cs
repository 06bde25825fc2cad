using System.Globalization;

namespace Actors.Contracts.Nodes;

/// <summary>Attributes in which a node reports its firewall, and the ports of other nodes that it cannot reach.</summary>
public static class NetworkAttributes
{
    /// <summary><see cref="FirewallOn"/>, <see cref="FirewallOff"/> or <see cref="FirewallUnset"/>.</summary>
    public const string Firewall = "unique.network.firewall";

    /// <summary>Dynamic ports admit only the region's nodes and listed addresses.</summary>
    public const string FirewallOn = "on";

    /// <summary>Dynamic ports admit everybody.</summary>
    public const string FirewallOff = "off";

    /// <summary>The region began without the firewall. Its nodes are admitted, and the machine's own rules decide about everybody else.</summary>
    public const string FirewallUnset = "unset";

    /// <summary>Why the node cannot write its rules. Missing while it can.</summary>
    public const string FirewallProblem = "unique.network.firewall-problem";

    /// <summary><c>ufw</c> or <c>nftables</c>, if that drops incoming connections by default.</summary>
    public const string InputFilter = "unique.network.input-filter";

    /// <summary>Ports of other nodes that do not answer this node: <c>node ID:port</c>, separated by commas.</summary>
    public const string Unreachable = "unique.network.unreachable";

    /// <summary>Formats the value of <see cref="Unreachable"/>.</summary>
    /// <param name="ports">The ports that do not answer.</param>
    public static string FormatUnreachable(IEnumerable<(NodeId Node, int Port)> ports) =>
        string.Join(',', ports.Select(port => string.Create(CultureInfo.InvariantCulture, $"{port.Node}:{port.Port}")).Order(StringComparer.Ordinal));

    /// <summary>Parses <see cref="Unreachable"/>, and skips invalid entries.</summary>
    /// <param name="node">The node that reports them.</param>
    public static IEnumerable<(NodeId Node, int Port)> ParseUnreachable(Node node)
    {
        if (!node.Attributes.TryGetValue(Unreachable, out var text)) yield break;
        foreach (var entry in text.Split(','))
        {
            if (entry.Split(':') is [var id, var port] && Guid.TryParse(id, out var guid) && int.TryParse(port, CultureInfo.InvariantCulture, out var number))
                yield return (NodeId.From(guid), number);
        }
    }
}
