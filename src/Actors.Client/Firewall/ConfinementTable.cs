using System.Net;
using System.Text.RegularExpressions;
using Actors.Contracts.Link;

namespace Actors.Client.Firewall;

/// <summary>
/// The nftables table inside the network of a confined group. There, it sees destinations before the node translates them,
/// neighbours on the bridge cannot bypass it, and a restart of the machine's firewall does not remove it.
/// </summary>
/// <param name="OwnAddresses">The IPv4 addresses of this machine.</param>
/// <param name="ContainerNetworks">The subnets of this machine's containers.</param>
internal sealed partial record ConfinementTable(Confinement Region, IReadOnlyList<string> OwnAddresses, IReadOnlyList<IPNetwork> ContainerNetworks)
{
    private const string Table = "inet actors_confinement";

    // Google's cloud also has its name server there.
    private const string CloudMetadata = "169.254.169.254";

    public const string Removal = $"table {Table}\ndelete table {Table}\n";

    /// <summary>Input for <c>nft -f</c> that lists the refused destinations.</summary>
    public const string ListRefused = $"list set {Table} refused\n";

    /// <summary>Input for <c>nft -f</c> that replaces the rules in one transaction, and keeps the refused destinations.</summary>
    public string ToScript(ConfinedNamespace own) => $$"""
        table {{Table}} {
          set refused { type ipv4_addr . inet_service; flags dynamic, timeout; timeout 10m; size 16; }
          chain refuse { }
          chain leaving { type filter hook output priority 0; policy accept; }
        }
        flush table {{Table}}
        table {{Table}} {
          chain refuse {
            meta l4proto { tcp, udp } update @refused { ip daddr . th dport }
            meta l4proto tcp reject with tcp reset
            reject with icmpx type admin-prohibited
          }
          chain leaving {
            fib daddr type local accept
            ct state established,related accept
            meta nfproto ipv6 reject
            {{string.Join("\n    ", RulesOf(own))}}
          }
        }

        """;

    public static IEnumerable<string> ParseRefused(string listed) =>
        Element().Matches(listed).Select(found => $"{found.Groups[1]}:{found.Groups[2]}").Order(StringComparer.Ordinal);

    private IEnumerable<string> RulesOf(ConfinedNamespace own)
    {
        var nodes = Set(Region.NodeAddresses.Concat(OwnAddresses));
        if (own.Ports.Count > 0)
            yield return $"meta l4proto {{ tcp, udp }} ip daddr . th dport {Set(own.Ports.Select(port => port.Replace(":", " . ")))} accept";
        yield return $"meta l4proto {{ tcp, udp }} ip daddr {nodes} th dport {Region.MinDynamicPort}-{Region.MaxDynamicPort} goto refuse";
        yield return $"ip daddr {nodes} accept";
        yield return $"meta l4proto {{ tcp, udp }} ip daddr {CloudMetadata} th dport 53 accept";
        foreach (var closed in ContainerNetworks.Select(network => network.ToString()).Distinct().Order(StringComparer.Ordinal).Append(CloudMetadata))
            yield return $"ip daddr {closed} goto refuse";
    }

    private static string Set(IEnumerable<string> elements) => $"{{ {string.Join(", ", elements.Distinct().Order(StringComparer.Ordinal))} }}";

    [GeneratedRegex(@"(\d+\.\d+\.\d+\.\d+) \. (\d+)")]
    private static partial Regex Element();
}
