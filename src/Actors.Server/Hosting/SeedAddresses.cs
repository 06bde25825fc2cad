using System.Net;
using System.Net.Sockets;
using Actors.Contracts.Text;
using Akka.Actor;

namespace Actors.Server.Hosting;

internal static class SeedAddresses
{
    /// <summary>The Akka address of a server.</summary>
    /// <param name="seed">As people write it: <c>host:port</c>.</param>
    /// <exception cref="ArgumentException">It is no such address.</exception>
    public static Address Parse(string seed, Address self)
    {
        var colon = seed.LastIndexOf(':');
        return colon > 0 && int.TryParse(seed.AsSpan(colon + 1), out var port) && port is > 0 and < 65536
            ? new Address(self.Protocol, self.System, seed[..colon], port)
            : throw new ArgumentException($"expected a seed as host:port, found \"{seed}\"");
    }

    /// <summary>
    /// Akka takes messages only under the address that a server advertises, which is an IP address unless configured otherwise; seeds are often
    /// given by name. A name may be unknown until its machine has started.
    /// </summary>
    public static async Task<Address> ResolveAsync(Address seed, Address self, CancellationToken cancellationToken)
    {
        if (!IPAddress.TryParse(self.Host, out var own) || IPAddress.TryParse(seed.Host, out _))
            return seed;

        try
        {
            var found = await Dns.GetHostAddressesAsync(seed.Host!, own.AddressFamily, cancellationToken).ConfigureAwait(false);

            // Debian's /etc/hosts gives the machine's own name the address 127.0.1.1.
            var isOwnName = found.Contains(own) || (!IPAddress.IsLoopback(own) && found.Any(IPAddress.IsLoopback));
            if (isOwnName && seed.Port == self.Port)
                return self;
            return found.Length > 0 ? seed.WithHost(HostText.Bracket(found[0].ToString())) : seed;
        }
        catch (SocketException)
        {
            return seed;
        }
    }
}
