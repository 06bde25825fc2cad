using System.Globalization;
using System.Net;
using Actors.Ingress;
using Microsoft.AspNetCore.Http;

namespace Actors.Proxy;

/// <summary>Who sent a request and how: as the connection shows it, or as a trusted proxy in front says.</summary>
/// <param name="IsTrusted">The request came from a trusted proxy.</param>
internal sealed record RequestOrigin(IPAddress? Address, bool IsTls, int Port, bool IsTrusted)
{
    public static RequestOrigin Of(HttpContext context, PublicPort entry, ProxyView view)
    {
        var (request, remote) = (context.Request, Plain(context.Connection.RemoteIpAddress));
        if (!view.Trusts(remote)) return new RequestOrigin(remote, entry.IsTls, RequestTarget.AuthorityOf(request).Port ?? entry.Port, IsTrusted: false);

        var isTls = request.Headers["X-Forwarded-Proto"].ToString() is { Length: > 0 } scheme ? scheme.StartsWith("https", StringComparison.OrdinalIgnoreCase) : entry.IsTls;
        var port = int.TryParse(request.Headers["X-Forwarded-Port"], CultureInfo.InvariantCulture, out var told) ? told
            : RequestTarget.AuthorityOf(request).Port ?? (isTls == entry.IsTls ? entry.Port : isTls ? PublicAddress.HttpsPort : PublicAddress.HttpPort);

        // Each proxy appends the address that it sees. Whoever comes before an untrusted one can have written anything.
        var callers = request.Headers["X-Forwarded-For"].ToString().Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        for (var i = callers.Length - 1; i >= 0 && IPEndPoint.TryParse(callers[i], out var caller); i--)
        {
            // Azure's proxies add the port, and then IPv6 addresses have brackets.
            remote = Plain(caller.Address);
            if (!view.Trusts(remote)) break;
        }

        return new RequestOrigin(remote, isTls, port, IsTrusted: true);
    }

    private static IPAddress? Plain(IPAddress? address) => address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address;
}
