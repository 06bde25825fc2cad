using System.Globalization;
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
