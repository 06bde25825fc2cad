using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Actors.Deploy.Building.Sites;
using Actors.Ingress;

namespace Actors.Deploy.Verifying;

/// <summary>Sends one request to a public address, through the ingress of one node.</summary>
internal static partial class AddressRequest
{
    private const int MaxRedirects = 3;
    private const int MaxRefusalBytes = 4096;

    private static readonly TimeSpan ConnectLimit = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(20);

    public static async Task<AddressAnswer> SendAsync(PublicAddress address, IngressNode node, CancellationToken cancellation)
    {
        if (address.Protocol == IngressProtocol.Udp) return OfUdp(address.ToString());
        try
        {
            var connection = await ConnectAsync(node.Ip, address.Port, cancellation).ConfigureAwait(false);
            await using var closing = connection.ConfigureAwait(false);
            return address.Protocol is IngressProtocol.Http or IngressProtocol.Https
                ? await GetAsync(address, node, connection, cancellation).ConfigureAwait(false)
                : new AddressAnswer($"{address} (accepts connections)", Reach.Works);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            var problem = $"This machine cannot connect to port {address.Port} of {node.Ip} ({ReasonOf(e)}). Check the firewall, or try it from elsewhere.";
            return new AddressAnswer($"{address} (not asked)", Reach.Unknown, problem);
        }
    }

    public static AddressAnswer OfUdp(string address) => new($"{address} (not asked)", Reach.Unknown, "UDP has no request that every service answers.");

    // Some servers answer every GET with 501.
    public static bool IsError(HttpStatusCode status) => status is >= HttpStatusCode.InternalServerError and not HttpStatusCode.NotImplemented;

    [SuppressMessage("Security", "CA5359", Justification = "The request has no secret, and the answer says whether the certificate is trusted.")]
    private static async Task<AddressAnswer> GetAsync(PublicAddress address, IngressNode node, Stream connection, CancellationToken cancellation)
    {
        var url = address.WithSampleHost().ToString();
        var (details, isTrusted) = ($"For details: pbm ingress why {url}", true);
        var unused = new Stack<Stream>([connection]);
        using var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            AllowAutoRedirect = false,
            SslOptions = { RemoteCertificateValidationCallback = (_, _, _, errors) => (isTrusted = errors == SslPolicyErrors.None) || true },
            ConnectCallback = async (_, token) =>
                unused.TryPop(out var first) ? first : await ConnectAsync(node.Ip, address.Port, token).ConfigureAwait(false),
        };
        using var http = new HttpClient(handler) { Timeout = AnswerLimit };
        try
        {
            using var response = await http.GetAsync(new Uri(url), HttpCompletionOption.ResponseHeadersRead, cancellation).ConfigureAwait(false);
            if (response.Headers.Contains(MaintenancePage.Header)) return new AddressAnswer($"{address} (shows the maintenance page)", Reach.Works);
            var text = $"{address} (answers {(int)response.StatusCode})";
            if (response.Headers.Contains(RouteTable.NoRouteHeader))
                return new AddressAnswer(text, Reach.Fails, $"The ingress of node {node.Name} does not know it. {details}");
            if (IsError(response.StatusCode))
                return new AddressAnswer(text, Reach.Fails, $"It answers with an error through node {node.Name}. {details}");
            var isSite = response.Headers.Contains(SiteImage.Header);
            var broken = isSite ? await FindBrokenScriptAsync(http, new Uri(url), cancellation).ConfigureAwait(false) : null;
            if (broken is not null)
                return new AddressAnswer(text, Reach.Fails, broken);
            if (await FindBrokenRedirectAsync(http, response, cancellation).ConfigureAwait(false) is { } redirect)
                return new AddressAnswer(text, Reach.Unknown, redirect);
            if (await RefusesHostAsync(response, cancellation).ConfigureAwait(false))
                return new AddressAnswer(text, Reach.Unknown, $"It seems to refuse the host name {new Uri(url).Host}. Add that to its allowed hosts.");
            var answer = isTrusted
                ? new AddressAnswer(text, Reach.Works)
                : new AddressAnswer(text, Reach.Unknown, "This machine does not trust its certificate. For details: pbm ingress status");
            return answer with { Address = address, Status = response.StatusCode };
        }
        catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.SecureConnectionError)
        {
            return new AddressAnswer($"{address} (no answer yet)", Reach.Unknown, "It has no certificate yet. For details: pbm ingress status");
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return new AddressAnswer($"{address} (no answer)", Reach.Fails, $"It does not answer through node {node.Name} ({ReasonOf(e)}). {details}");
        }
    }

    /// <summary>Whether an answer is that of a server with a list of host names. Other refusals may only ask for a login.</summary>
    internal static async Task<bool> RefusesHostAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        if (response.StatusCode is not (HttpStatusCode.BadRequest or HttpStatusCode.Forbidden))
            return response.StatusCode == HttpStatusCode.MisdirectedRequest;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(ConnectLimit);
        var page = new byte[MaxRefusalBytes];
        try
        {
            var body = await response.Content.ReadAsStreamAsync(limit.Token).ConfigureAwait(false);
            var length = await body.ReadAtLeastAsync(page, page.Length, throwOnEndOfStream: false, limit.Token).ConfigureAwait(false);
            return HostWord().IsMatch(Encoding.UTF8.GetString(page, 0, length));
        }
        catch (Exception e) when (e is IOException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>Follows redirects within the site. The first page of many applications only leads to their login.</summary>
    /// <returns>Null unless they end at an error.</returns>
    internal static async Task<string?> FindBrokenRedirectAsync(HttpClient http, HttpResponseMessage first, CancellationToken cancellation)
    {
        var page = first.RequestMessage!.RequestUri!;
        var location = first.Headers.Location;
        for (var count = 0; count < MaxRedirects && location is not null; count++)
        {
            if (!Uri.TryCreate(page, location, out var next) || next.GetLeftPart(UriPartial.Authority) != page.GetLeftPart(UriPartial.Authority))
                return null;
            using var response = await TryGetAsync(http, next, cancellation).ConfigureAwait(false);
            if (response is not null && IsError(response.StatusCode))
                return $"It redirects to {next.AbsolutePath}, which answers {(int)response.StatusCode}. For details: pbm logs";
            page = next;
            location = response?.Headers.Location;
        }

        return null;
    }

    private static async Task<HttpResponseMessage?> TryGetAsync(HttpClient http, Uri page, CancellationToken cancellation)
    {
        try
        {
            return await http.GetAsync(page, HttpCompletionOption.ResponseHeadersRead, cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            // The address itself has answered.
            return null;
        }
    }

    // A static site answers every page, also if the scripts of that page are expected at another path.
    private static async Task<string?> FindBrokenScriptAsync(HttpClient http, Uri address, CancellationToken cancellation)
    {
        using var page = await http.GetAsync(address, cancellation).ConfigureAwait(false);
        if (FindScript(await page.Content.ReadAsStringAsync(cancellation).ConfigureAwait(false), address) is not { } script)
            return null;
        using var answer = await http.GetAsync(script, HttpCompletionOption.ResponseHeadersRead, cancellation).ConfigureAwait(false);
        var isPage = answer.Content.Headers.ContentType?.MediaType == "text/html";
        if (answer.IsSuccessStatusCode && !isPage)
            return null;
        var found = answer.IsSuccessStatusCode ? "is a page" : $"answers {(int)answer.StatusCode}";
        return $"Its page loads {script.AbsolutePath}, which {found}. "
            + $"Build the site with the base path {address.AbsolutePath.TrimEnd('/')}/, or change its address.";
    }

    /// <summary>A script from the page's own host, or null. One of the bundler is preferred, because the page may work without others.</summary>
    internal static Uri? FindScript(string page, Uri address)
    {
        var links = Link().Matches(HtmlComment().Replace(page, "")).ToLookup(link => link.Groups["base"].Success, link => link.Groups["url"].Value);
        var root = Uri.TryCreate(address, links[true].FirstOrDefault(), out var written) ? written : address;
        return links[false].Select(link => Uri.TryCreate(root, WebUtility.HtmlDecode(link), out var script) ? script : null).OfType<Uri>()
            .Where(script => script.GetLeftPart(UriPartial.Authority) == address.GetLeftPart(UriPartial.Authority))
            .OrderBy(script => SiteLayers.HasHash(script.AbsolutePath[1..])).LastOrDefault();
    }

    private static string ReasonOf(Exception failure) =>
        failure is OperationCanceledException ? "timeout" : failure.GetBaseException().Message.TrimEnd('.');

    private static async Task<Stream> ConnectAsync(string ip, int port, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(ConnectLimit);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(ip, port, limit.Token).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    [GeneratedRegex("""
        <(script[^>]*\ssrc|(?<base>base)[^>]*\shref|link[^>]*modulepreload[^>]*\shref)=["']?(?<url>[^"'\s>]+)
        """, RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex Link();

    [GeneratedRegex(@"(\b|_|allowed)host(s|name)?\b", RegexOptions.IgnoreCase)]
    private static partial Regex HostWord();

    [GeneratedRegex("<!--.*?-->", RegexOptions.Singleline)]
    private static partial Regex HtmlComment();
}
