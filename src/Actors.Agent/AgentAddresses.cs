using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Actors.Machine;

namespace Actors.Agent;

/// <summary>The addresses and ports an agent listens on and tells others.</summary>
internal static class AgentAddresses
{
    /// <summary>The bind address as an address.</summary>
    /// <exception cref="AgentException">It isn't one.</exception>
    public static IPAddress Bind(string address) => IPAddress.TryParse(address, out var ip)
        ? ip
        : address == "localhost" ? IPAddress.Loopback : throw new AgentException($"found bind address \"{address}\", expected an IP address of this machine, or 0.0.0.0 for all of them") { IsMisconfiguration = true };

    /// <summary>What others are told, without brackets: as given; else the bind address, or when that means all, the machine's first IPv4 address, or else its IPv6 address.</summary>
    public static string Advertise(string? given, IPAddress bind)
    {
        if (given is not null)
            return IsIpv6(given) ? IPAddress.Parse(given).ToString() : given;
        if (!bind.Equals(IPAddress.Any) && !bind.Equals(IPAddress.IPv6Any))
            return bind.ToString();
        var own = HostInterfaces.List()
            .Where(card => card.OperationalStatus == OperationalStatus.Up && card.NetworkInterfaceType != NetworkInterfaceType.Loopback)
            .Where(card => !HostInterfaces.IsForContainers(card.Name))
            .SelectMany(card => card.GetIPProperties().UnicastAddresses)
            .Select(address => address.Address)
            .FirstOrDefault(address => address.AddressFamily == AddressFamily.InterNetwork);
        own ??= Ipv6Addresses.Find().FirstOrDefault(address => !HostInterfaces.IsForContainers(address.Interface))?.Address;
        return (own ?? IPAddress.Loopback).ToString();
    }

    /// <summary>The address to listen on. "All addresses" include those of IPv6 when others are told one of them.</summary>
    public static string Listen(string bind, string advertised) => Bind(bind) switch
    {
        var all when all.Equals(IPAddress.Any) && IsIpv6(advertised) => IPAddress.IPv6Any.ToString(),
        { AddressFamily: AddressFamily.InterNetworkV6 } own => own.ToString(),
        _ => bind,
    };

    private static bool IsIpv6(string host) => IPAddress.TryParse(host, out var address) && address.AddressFamily == AddressFamily.InterNetworkV6;

    /// <summary>The port itself, or for 0 one that is free now.</summary>
    public static int Port(int wanted, IPAddress bind)
    {
        if (wanted != 0)
            return wanted;
        using var probe = new TcpListener(bind, 0);
        probe.Start();
        return ((IPEndPoint)probe.LocalEndpoint).Port;
    }

    /// <summary>Can the port be listened on now?</summary>
    public static bool IsFree(int port, IPAddress bind) => ProblemOf(port, bind, "") is null;

    /// <summary>Why the port can't be listened on now, and what to do; null: it can.</summary>
    /// <param name="flag">Sets the port.</param>
    public static string? ProblemOf(int port, IPAddress bind, string flag)
    {
        try
        {
            using var probe = new TcpListener(bind, port);
            probe.Start();
            return null;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode switch
            {
                SocketError.AddressNotAvailable => $"this machine has no address {bind}. Choose another one with -bind",
                SocketError.AccessDenied => $"no permission to listen on port {port}. Choose another one with {flag}",
                _ => $"port {port} on {bind} is in use by another process. Choose another one with {flag}",
            };
        }
    }
}
