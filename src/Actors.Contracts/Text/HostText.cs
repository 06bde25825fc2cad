using System.Globalization;

namespace Actors.Contracts.Text;

/// <summary>Writes hosts for URLs and addresses with a port, where IPv6 addresses need brackets.</summary>
public static class HostText
{
    /// <summary>The host, in brackets if it is an IPv6 address.</summary>
    /// <param name="host">A name or an address, with or without brackets.</param>
    public static string Bracket(string host)
    {
        ArgumentNullException.ThrowIfNull(host);
        return host.Contains(':', StringComparison.Ordinal) && !host.StartsWith('[') ? $"[{host}]" : host;
    }

    /// <summary>Such as <c>10.0.0.1:4646</c> or <c>[2001:db8::1]:4646</c>.</summary>
    /// <param name="host">A name or an address, with or without brackets.</param>
    /// <param name="port">The port.</param>
    public static string WithPort(string host, int port) => string.Create(CultureInfo.InvariantCulture, $"{Bracket(host)}:{port}");
}
