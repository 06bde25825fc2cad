using System.Net;
using System.Net.Sockets;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;

namespace Actors.Client.Firewall;

/// <summary>A port of the machine that an allocation holds.</summary>
/// <param name="IsDynamic">The scheduler chose its number. Static ports are open to everybody.</param>
/// <param name="IsBridged">It is forwarded to the bridge.</param>
internal readonly record struct HostPort(int Number, bool IsDynamic, bool IsBridged)
{
    public string Address { get; init; } = "";

    public static IReadOnlyList<HostPort> Of(Allocation allocation, TaskGroup group)
    {
        var networks = group.Networks.Concat(group.Tasks.SelectMany(task => task.Resources?.Networks ?? []));
        var statics = networks.SelectMany(network => network.ReservedPorts).Select(port => port.Value).ToHashSet();
        var isBridged = group.Networks.FirstOrDefault()?.Mode == "bridge";
        return [.. allocation.Resources.Ports.Select(Describe)];

        HostPort Describe(AllocatedPort port) => new(port.Value, !statics.Contains(port.Value), isBridged && port.Task is null) { Address = port.HostIp };
    }
}

/// <summary>
/// The node's nftables table. Its chain runs before ports are translated, because forwarded ports bypass the machine's rules for incoming connections.
/// It names only ports that allocations hold, so other programs may use the dynamic range.
/// </summary>
/// <param name="Mode">A value of <see cref="NetworkAttributes.Firewall"/>.</param>
/// <param name="Sources">The addresses that dynamic ports admit.</param>
/// <param name="LocalInterfaces">The bridges of this machine's containers, which are admitted too. A name may end with <c>*</c>.</param>
internal sealed record FirewallTable(string Name, string Mode, IReadOnlyList<HostPort> Ports, IReadOnlyList<IPNetwork> Sources, IReadOnlyList<string> LocalInterfaces)
{
    /// <summary>The bit of the packet mark with which the table admits a connection to the bridge. CNI uses 0x2000, Kubernetes 0x4000 and 0x8000.</summary>
    public const string Mark = "0x1000";

    /// <summary>The node's interface and address in the mesh, or null.</summary>
    public (string Interface, string Address)? Tunnel { get; init; }

    /// <summary>Those of <see cref="Sources"/> that the operator has listed. Only they reach the ports of the mesh from outside it.</summary>
    public IReadOnlyList<IPNetwork> Listed { get; init; } = [];

    public bool IsNeeded => Mode switch
    {
        NetworkAttributes.FirewallOff => false,
        NetworkAttributes.FirewallOn => Ports.Any(port => port.IsDynamic || port.IsBridged),
        _ => Ports.Any(port => port.IsBridged || IsInMesh(port)),
    };

    /// <summary>Input for <c>nft -f</c> that replaces or removes the table in one transaction.</summary>
    public string ToScript()
    {
        // Declaring the table first makes its deletion succeed whether it exists or not.
        var removal = $"table inet {Name}\ndelete table inet {Name}\n";
        if (!IsNeeded) return removal;

        // Without the mark, the machine's own rules decide, as they did before the region had a firewall.
        var others = Mode == NetworkAttributes.FirewallOn ? "drop" : "accept";
        var tunnelAndLocal = Tunnel is { } tunnel ? LocalInterfaces.Prepend(tunnel.Interface) : [];
        return removal + $$"""
            table inet {{Name}} {
              set dynamic_ports { type inet_service; {{Elements(Ports.Where(port => port.IsDynamic).Select(port => $"{port.Number}"))}} }
              set bridged_ports { type inet_service; {{Elements(Ports.Where(port => port.IsBridged).Select(port => $"{port.Number}"))}} }
              set mesh_ports { type inet_service; {{Elements(Ports.Where(IsInMesh).Select(port => $"{port.Number}"))}} }
              set sources4 { type ipv4_addr; flags interval; auto-merge; {{Elements(Sources, AddressFamily.InterNetwork)}} }
              set sources6 { type ipv6_addr; flags interval; auto-merge; {{Elements(Sources, AddressFamily.InterNetworkV6)}} }
              set listed4 { type ipv4_addr; flags interval; auto-merge; {{Elements(Listed, AddressFamily.InterNetwork)}} }
              chain check_tunnel {
                ip saddr @listed4 return
                {{string.Join("\n    ", tunnelAndLocal.Select(name => $"iifname \"{name}\" return"))}}
                counter drop
              }
              chain check_source {
                ip saddr @sources4 return
                ip6 saddr @sources6 return
                {{string.Join("\n    ", LocalInterfaces.Select(name => $"iifname \"{name}\" return"))}}
                counter {{others}}
              }
              chain arriving {
                type filter hook prerouting priority -110; policy accept;
                ct state established,related accept
                meta l4proto { tcp, udp } th dport @mesh_ports fib daddr type local jump check_tunnel
                meta l4proto { tcp, udp } th dport @dynamic_ports fib daddr type local jump check_source
                meta l4proto { tcp, udp } th dport @bridged_ports fib daddr type local meta mark set meta mark or {{Mark}}
              }
            }

            """;
    }

    private bool IsInMesh(HostPort port) => port.IsDynamic && port.Address == Tunnel?.Address;

    private static string Elements(IEnumerable<IPNetwork> sources, AddressFamily family) =>
        Elements(sources.Where(source => source.BaseAddress.AddressFamily == family).Select(source => source.ToString()));

    private static string Elements(IEnumerable<string> elements) =>
        string.Join(", ", elements.Distinct().Order(StringComparer.Ordinal)) is { Length: > 0 } list ? $"elements = {{ {list} }};" : "";
}
