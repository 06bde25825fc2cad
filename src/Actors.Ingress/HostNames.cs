using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Actors.Ingress;

/// <summary>Gives each host one spelling, so that routes, certificates and requests can be compared.</summary>
public static class HostNames
{
    /// <summary>The host in lower case and in Punycode, without a dot at its end. A text that is no host name stays none.</summary>
    public static string Normalize(string host)
    {
        ArgumentNullException.ThrowIfNull(host);
        var lower = (host is [_, .., '.'] ? host[..^1] : host).ToLowerInvariant();
        try
        {
            return Ascii.IsValid(lower) ? lower : new IdnMapping().GetAscii(lower);
        }
        catch (ArgumentException)
        {
            return lower;
        }
    }

    public static string WithoutWildcard(string host) => host.StartsWith("*.", StringComparison.Ordinal) ? host[2..] : host;

    /// <summary>The wildcard whose certificate is valid for a host: <c>*.example.com</c> for <c>shop.example.com</c>.</summary>
    public static string WildcardOf(string host) => host.IndexOf('.', StringComparison.Ordinal) is >= 0 and var dot ? $"*{host[dot..]}" : "*";

    /// <summary>Stands for a host where all tasks can read it.</summary>
    public static string Hash(string host) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(host)), 0, 6);

    /// <summary>The host as people write it: <c>münchen.example</c> for <c>xn--mnchen-3ya.example</c>.</summary>
    public static string ToUnicode(string host)
    {
        try
        {
            return new IdnMapping().GetUnicode(host);
        }
        catch (ArgumentException)
        {
            return host;
        }
    }
}
