using System.Globalization;
using System.Net;

namespace Actors.Machine;

/// <summary>An IPv6 address of this machine.</summary>
public sealed record Ipv6Address(string Interface, IPAddress Address, int PrefixLength);

/// <summary>Finds the IPv6 addresses under which other machines can reach this one for long.</summary>
public static class Ipv6Addresses
{
    private const string GlobalScope = "00";

    // IFA_F_TEMPORARY, IFA_F_DADFAILED and IFA_F_DEPRECATED: privacy addresses change every day.
    private const int Unsuitable = 0x01 | 0x08 | 0x20;

    /// <summary>Those of the default route's interface come first.</summary>
    public static IReadOnlyList<Ipv6Address> Find() => Parse(Read("/proc/net/if_inet6"), Read("/proc/net/ipv6_route"));

    /// <summary>The interface of the route to everywhere, or null.</summary>
    public static string? FindDefaultInterface() => DefaultInterfaceOf(Read("/proc/net/ipv6_route"));

    /// <param name="addresses">Columns: address, index of the interface, length of the prefix, scope, flags, interface.</param>
    /// <param name="routes">Columns: destination, length of its prefix, …, interface.</param>
    public static IReadOnlyList<Ipv6Address> Parse(string addresses, string routes)
    {
        var preferred = DefaultInterfaceOf(routes);
        var stable = Rows(addresses)
            .Where(columns => columns is [_, _, _, GlobalScope, var flags, _] && (Hex(flags) & Unsuitable) == 0)
            .Select(columns => new Ipv6Address(columns[5], new IPAddress(Convert.FromHexString(columns[0])), Hex(columns[2])));

        // The kernel lists them in no fixed order.
        return [.. stable.OrderBy(own => own.Interface != preferred).ThenBy(own => own.Address.ToString(), StringComparer.Ordinal)];
    }

    // Every machine has a default route on "lo" that rejects.
    private static string? DefaultInterfaceOf(string routes) => Rows(routes).FirstOrDefault(columns => columns is [_, "00", .., not "lo"])?[^1];

    private static IEnumerable<string[]> Rows(string text) => text.Split('\n').Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries));

    private static int Hex(string text) => int.Parse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);

    // A kernel without IPv6 has no such files.
    private static string Read(string path) => File.Exists(path) ? File.ReadAllText(path) : "";
}
