using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Actors.Ingress;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Yarp.ReverseProxy.Forwarder;

namespace Actors.Proxy;

/// <summary>What changes in a request and its response on the way to an instance and back.</summary>
internal sealed class Forwarding(Route route, Target target, RequestOrigin origin) : HttpTransformer
{
    /// <summary>RFC 8586: by this header a proxy finds out that it sends requests to itself.</summary>
    public const string LoopHeader = "CDN-Loop";
    public const string LoopMark = "actors";

    public override async ValueTask TransformRequestAsync(HttpContext httpContext, HttpRequestMessage proxyRequest, string destinationPrefix, CancellationToken cancellationToken)
    {
        await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken).ConfigureAwait(false);
        var (request, headers) = (httpContext.Request, proxyRequest.Headers);
        if (route.Rule.RewriteHost) headers.Host = null;
        if (!origin.IsTrusted) RemoveCallers(headers);

        var path = request.Path;
        var prefix = "";
        if (route.Rule.StripPrefix.Length > 0 && path.StartsWithSegments(route.Rule.StripPrefix, StringComparison.Ordinal, out var rest))
        {
            (prefix, path) = (route.Rule.StripPrefix, rest.HasValue ? rest : "/");
            headers.Remove("X-Forwarded-Prefix");
            headers.TryAddWithoutValidation("X-Forwarded-Prefix", prefix);
        }

        // As it was sent: services tell an encoded slash from a plain one.
        proxyRequest.RequestUri = RequestTarget.Of(httpContext, prefix) is { } raw
            ? new Uri(destinationPrefix + raw, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true })
            : RequestUtilities.MakeDestinationAddress(destinationPrefix, path, request.QueryString);
        AddCaller(httpContext, headers);
        Append(request, headers, LoopHeader, LoopMark, keep: true);
    }

    public override async ValueTask<bool> TransformResponseAsync(HttpContext httpContext, HttpResponseMessage? proxyResponse, CancellationToken cancellationToken)
    {
        var isSent = await base.TransformResponseAsync(httpContext, proxyResponse, cancellationToken).ConfigureAwait(false);
        if (proxyResponse is { Version: { Major: 1, Minor: 0 }, Headers.Connection: var connection } && !connection.Contains("keep-alive")) target.KeepNoConnection();
        if (proxyResponse is null || route.Rule.Sticky != Stickiness.Cookie) return isSent;

        var name = CookieOf(route);
        var mark = target.Mark.ToString("x16", CultureInfo.InvariantCulture);
        if (httpContext.Request.Cookies[name] != mark)
            httpContext.Response.Headers.Append("Set-Cookie", $"{name}={mark}; path={CookiePath(route.Address)}; httponly; samesite=lax{(origin.IsTls ? "; secure" : "")}");
        return isSent;
    }

    // Browsers compare whole segments.
    private static string CookiePath(PublicAddress address) =>
        address.Path.Length == 0 ? "/" : address.IsPlainPrefix ? address.Path[..(address.Path.LastIndexOf('/') + 1)] : address.Path;

    /// <summary>The cookie that holds the instance of a user.</summary>
    public static string CookieOf(Route route) => route.Rule.StickyName.Length > 0 ? route.Rule.StickyName : $"actors-{route.Service.Name}";

    private static void RemoveCallers(System.Net.Http.Headers.HttpRequestHeaders headers)
    {
        List<string>? names = null;
        foreach (var (name, _) in headers.NonValidated)
        {
            if (SaysWhoCalls(name)) (names ??= []).Add(name);
        }

        foreach (var name in names ?? []) headers.Remove(name);
    }

    // Some programs take an underscore in the name of a header for a hyphen.
    private static bool SaysWhoCalls(string header) =>
        header is ['X' or 'x', ..] && header.Replace('_', '-') is var name && (name.StartsWith("X-Forwarded-", StringComparison.OrdinalIgnoreCase) || name.Equals("X-Real-IP", StringComparison.OrdinalIgnoreCase));

    // Who is not trusted can't say who called before.
    private void AddCaller(HttpContext context, System.Net.Http.Headers.HttpRequestHeaders headers)
    {
        var (request, caller) = (context.Request, context.Connection.RemoteIpAddress);
        if (caller is { IsIPv4MappedToIPv6: true }) caller = caller.MapToIPv4();
        var (address, host, scheme) = (caller?.ToString() ?? "unknown", request.Headers.Host.ToString(), origin.IsTls ? "https" : "http");
        if (route.Rule.NamesOnlyVisitor) Append(request, headers, "X-Forwarded-For", origin.Address?.ToString() ?? address, keep: false);
        else Append(request, headers, "X-Forwarded-For", address, origin.IsTrusted);

        // A proxy that knows only the other headers must not be contradicted by this one.
        Append(request, headers, "Forwarded", $"for={Node(request.Headers.ContainsKey("Forwarded") ? caller : origin.Address)};host=\"{host}\";proto={scheme}", origin.IsTrusted);
        First(request, headers, "X-Forwarded-Proto", scheme);
        First(request, headers, "X-Forwarded-Host", host);
        First(request, headers, "X-Forwarded-Port", origin.Port.ToString(CultureInfo.InvariantCulture));
    }

    private static string Node(IPAddress? caller) => caller is null ? "unknown" : caller.AddressFamily == AddressFamily.InterNetworkV6 ? $"\"[{caller}]\"" : caller.ToString();

    private static void Append(HttpRequest request, System.Net.Http.Headers.HttpRequestHeaders headers, string name, string value, bool keep)
    {
        if (!request.Headers.TryGetValue(name, out var before))
        {
            headers.TryAddWithoutValidation(name, value);
            return;
        }

        headers.Remove(name);
        headers.TryAddWithoutValidation(name, keep && !StringValues.IsNullOrEmpty(before) ? $"{before}, {value}" : value);
    }

    private void First(HttpRequest request, System.Net.Http.Headers.HttpRequestHeaders headers, string name, string value)
    {
        if (request.Headers.ContainsKey(name))
        {
            if (origin.IsTrusted) return;
            headers.Remove(name);
        }

        headers.TryAddWithoutValidation(name, value);
    }
}
