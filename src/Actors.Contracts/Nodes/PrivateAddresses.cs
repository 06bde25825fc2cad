using System.Net;

namespace Actors.Contracts.Nodes;

/// <summary>The addresses that the internet does not route.</summary>
public static class PrivateAddresses
{
    // RFC 1918, and the range of carriers, which Tailscale uses.
    private static readonly IPNetwork[] Ranges =
        [IPNetwork.Parse("10.0.0.0/8"), IPNetwork.Parse("172.16.0.0/12"), IPNetwork.Parse("192.168.0.0/16"), IPNetwork.Parse("100.64.0.0/10")];

    /// <summary>Whether an address is one of them.</summary>
    /// <param name="address">The address.</param>
    public static bool Contains(IPAddress address) => Array.Exists(Ranges, range => range.Contains(address));
}
