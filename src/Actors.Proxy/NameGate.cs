using System.Buffers.Binary;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Actors.Ingress;

namespace Actors.Proxy;

/// <summary>Takes the connections that a group's network redirects to the proxy, and finds the service by the address and port that the caller asked for.</summary>
/// <param name="ports">The host names of one group.</param>
internal sealed class NameGate(ProxyTables tables, TcpGate tcp, IEnumerable<UpstreamPort> ports)
{
    // SOL_IP and SO_ORIGINAL_DST of Linux.
    private const int IpLevel = 0;
    private const int OriginalDestination = 80;

    // The caller is connected already, so it would not try again as after a refused connection. Most clients wait longer for their first answer.
    private static readonly TimeSpan ReadyWithin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(50);

    private readonly ILookup<IPEndPoint, UpstreamPort> _ports = ports
        .SelectMany(port => new[] { port.Address, port.PrivateAddress }.Where(address => address.Length > 0), (port, address) => (Port: port, Address: address))
        .ToLookup(name => new IPEndPoint(IPAddress.Parse(name.Address), name.Port.Port), name => name.Port);

    public void Take(Socket connection) => _ = TakeAsync(connection);

    private async Task TakeAsync(Socket connection)
    {
        var destination = DestinationOf(connection) ?? new IPEndPoint(IPAddress.None, 0);
        int? relayed = _ports.Contains(destination) ? null : destination.Port;
        UpstreamPort[] services = [.. _ports[relayed is null ? destination : new IPEndPoint(destination.Address, JobNames.RelayPort)]];
        if (services.Length > 0 && !Array.Exists(services, IsReady)) await tcp.WakeAsync(services[0]).ConfigureAwait(false);
        for (var start = Stopwatch.GetTimestamp(); services.Length > 0 && Stopwatch.GetElapsedTime(start) < ReadyWithin;)
        {
            Random.Shared.Shuffle(services);
            if (Array.Find(services, IsReady) is { } service)
            {
                tcp.Take(connection, service, relayed);
                return;
            }

            await Task.Delay(LookAgain).ConfigureAwait(false);
        }

        // Sends a reset.
        connection.Close(timeout: 0);
    }

    private bool IsReady(UpstreamPort port) => tables.Current.BackendOf(port).IsReady;

    private static IPEndPoint? DestinationOf(Socket connection)
    {
        // struct sockaddr_in: family, port, address.
        Span<byte> address = stackalloc byte[16];
        try
        {
            connection.GetRawSocketOption(IpLevel, OriginalDestination, address);
            return new IPEndPoint(new IPAddress(address[4..8]), BinaryPrimitives.ReadUInt16BigEndian(address[2..]));
        }
        catch (SocketException)
        {
            // The connection was not redirected.
            return null;
        }
    }
}
