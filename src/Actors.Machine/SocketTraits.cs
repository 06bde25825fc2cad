using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Actors.Machine;

/// <summary>What sockets of Linux can do beyond those of .NET. Other systems do without.</summary>
public static class SocketTraits
{
    private const int IpLevel = 0;
    private const int FreeBind = 15;
    private const int TcpLevel = 6;
    private const int QuickAck = 12;
    private const int UserTimeout = 18;

    /// <summary>Lets it listen on an IPv4 address that no interface has yet.</summary>
    public static void AllowAbsentAddress(this Socket socket)
    {
        if (OperatingSystem.IsLinux() && socket.AddressFamily == AddressFamily.InterNetwork) socket.SetRawSocketOption(IpLevel, FreeBind, BitConverter.GetBytes(1));
    }

    public static void DelayAcknowledgements(this Socket socket)
    {
        if (OperatingSystem.IsLinux()) socket.SetRawSocketOption(TcpLevel, QuickAck, BitConverter.GetBytes(0));
    }

    /// <summary>Ends the connection when the other machine does not acknowledge sent data in time.</summary>
    public static void RequireAcknowledgements(this Socket socket, TimeSpan within)
    {
        if (OperatingSystem.IsLinux()) socket.SetRawSocketOption(TcpLevel, UserTimeout, BitConverter.GetBytes((int)within.TotalMilliseconds));
    }

    /// <summary>Sends a datagram from one of this machine's addresses. Other systems choose the address by the route to the recipient.</summary>
    /// <returns>Why it was not sent, or null.</returns>
    public static string? TrySendFrom(this Socket socket, IPAddress own, SocketAddress recipient, ReadOnlySpan<byte> data)
    {
        if (OperatingSystem.IsLinux())
            return Libc.SendFrom(socket.SafeHandle, own, recipient, data) is not 0 and var error ? Marshal.GetPInvokeErrorMessage(error) : null;
        try
        {
            socket.SendTo(data, SocketFlags.None, recipient);
            return null;
        }
        catch (SocketException e)
        {
            return e.Message;
        }
    }
}
