using Actors.Ingress;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Actors.Proxy;

/// <summary>The host and the path of a request as they were sent. ASP.NET decodes both.</summary>
internal static class RequestTarget
{
    public static HostString AuthorityOf(HttpRequest request) => new(request.Headers.Host.ToString());

    /// <summary>The host as routes and certificates spell it.</summary>
    public static string HostOf(HttpRequest request) => HostNames.Normalize(AuthorityOf(request).Host);

    /// <summary>The path and the query. Only the segments "." and ".." are resolved, as they were to find the route.</summary>
    /// <param name="prefix">The beginning of the decoded path, which is left out.</param>
    /// <returns>Null: the request names a whole URL or <c>*</c>.</returns>
    public static string? Of(HttpContext context, string prefix)
    {
        var raw = context.Features.Get<IHttpRequestFeature>()?.RawTarget ?? "";
        if (!raw.StartsWith('/')) return null;
        var end = raw.IndexOf('?', StringComparison.Ordinal) is var query and >= 0 ? query : raw.Length;
        var path = raw.AsSpan(0, end);
        var isPlain = !path.ContainsAny('#', '\\') && !path.Contains("/.", StringComparison.Ordinal) && !path.Contains("/%2e", StringComparison.OrdinalIgnoreCase);
        if (isPlain && prefix.Length == 0) return raw;

        // No URL has these two characters in its path. A service that reads them as separators would see another path than the route did.
        var escaped = raw[1..end].Replace("#", "%23", StringComparison.Ordinal).Replace("\\", "%5C", StringComparison.Ordinal);
        return $"/{string.Join('/', Resolve(escaped.Split('/')).Skip(prefix.AsSpan().Count('/')))}{raw[end..]}";
    }

    // RFC 3986, section 5.2.4.
    private static List<string> Resolve(string[] segments)
    {
        var resolved = new List<string>();
        for (var i = 0; i < segments.Length; i++)
        {
            var dots = segments[i].Replace("%2e", ".", StringComparison.OrdinalIgnoreCase);
            if (dots == ".." && resolved.Count > 0) resolved.RemoveAt(resolved.Count - 1);
            if (dots is not ("." or "..")) resolved.Add(segments[i]);
            else if (i == segments.Length - 1) resolved.Add("");
        }

        return resolved;
    }
}
