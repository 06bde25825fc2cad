using System.Text.RegularExpressions;

namespace Actors.Deploy.Dotnet;

/// <summary>An address on localhost in the settings of a program: a URL, <c>localhost:5101</c>, or a host with a port beside it.</summary>
/// <param name="PortKey">Null if <paramref name="Key"/> has the whole address.</param>
internal sealed partial record LocalSetting(string Key, Uri Url, bool HasScheme, string? PortKey = null)
{
    private const string Scheme = "http://";

    public static IEnumerable<LocalSetting> FindAll(IReadOnlyDictionary<string, string> settings)
    {
        foreach (var (key, value) in settings)
        {
            var portKey = HostEnding().Replace(key, "Port");
            if (LocalAddresses.Parse(value) is { } url)
                yield return new(key, url, HasScheme: true);
            else if (ParseWithoutScheme(value) is { } bare)
                yield return new(key, bare, HasScheme: false);
            else if (portKey != key && ParseWithoutScheme($"{value}:{settings.GetValueOrDefault(portKey)}") is { } joined)
                yield return new(key, joined, HasScheme: false, portKey);
        }
    }

    /// <param name="address">Such as <c>http://products:8080</c>.</param>
    /// <returns>The settings that name it in the same form.</returns>
    public IEnumerable<(string Key, string Value)> PointTo(string address)
    {
        var authority = address[Scheme.Length..];
        return PortKey is null
            ? [(Key, (HasScheme ? address : authority) + Origin().Replace(Url.OriginalString, ""))]
            : ((string[])[Key, PortKey]).Zip(authority.Split(':', 2));
    }

    private static Uri? ParseWithoutScheme(string text) => HostAndPort().IsMatch(text) ? LocalAddresses.Parse(Scheme + text) : null;

    [GeneratedRegex("Host(Name)?$", RegexOptions.IgnoreCase)]
    private static partial Regex HostEnding();

    [GeneratedRegex(@"^[\w.]+:[0-9]+(/|$)")]
    private static partial Regex HostAndPort();

    [GeneratedRegex("^[^/]*//[^/?]*")]
    private static partial Regex Origin();
}
