using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Actors.Ingress;

namespace Actors.Deploy.Verifying;

/// <summary>Sends one request to a public address, through the ingress of one node.</summary>
internal static class AddressRequest
{
    /// <summary>Takes the place of the star in a host such as <c>*.example.com</c>.</summary>
    private const string AnyLabel = "pbm-up";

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
    public static bool IsError(HttpResponseMessage response) =>
        response.StatusCode is >= HttpStatusCode.InternalServerError and not HttpStatusCode.NotImplemented;

    [SuppressMessage("Security", "CA5359", Justification = "The request has no secret, and the answer says whether the certificate is trusted.")]
    private static async Task<AddressAnswer> GetAsync(PublicAddress address, IngressNode node, Stream connection, CancellationToken cancellation)
    {
        var url = (address with { Host = address.Host.Replace("*", AnyLabel, StringComparison.Ordinal) }).ToString();
        var (details, isTrusted) = ($"For details: pbm ingress why {url}", true);
        using var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            AllowAutoRedirect = false,
            SslOptions = { RemoteCertificateValidationCallback = (_, _, _, errors) => (isTrusted = errors == SslPolicyErrors.None) || true },
            ConnectCallback = (_, _) => connection.CanRead ? ValueTask.FromResult(connection) : throw new IOException("The connection was closed"),
        };
        using var http = new HttpClient(handler) { Timeout = AnswerLimit };
        try
        {
            using var response = await http.GetAsync(new Uri(url), HttpCompletionOption.ResponseHeadersRead, cancellation).ConfigureAwait(false);
            if (response.Headers.Contains(MaintenancePage.Header)) return new AddressAnswer($"{address} (shows the maintenance page)", Reach.Works);
            var text = $"{address} (answers {(int)response.StatusCode})";
            if (response.Headers.Contains(RouteTable.NoRouteHeader))
                return new AddressAnswer(text, Reach.Fails, $"The ingress of node {node.Name} does not know it. {details}");
            if (IsError(response))
                return new AddressAnswer(text, Reach.Fails, $"It answers with an error through node {node.Name}. {details}");
            return isTrusted
                ? new AddressAnswer(text, Reach.Works)
                : new AddressAnswer(text, Reach.Unknown, "This machine does not trust its certificate. For details: pbm ingress status");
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
}
