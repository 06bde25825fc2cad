using System.Net.Sockets;

namespace Actors.Testing;

/// <summary>HttpClient throws a bare <see cref="SocketException"/> if a server is killed just after it accepted a connection. Nothing was sent then.</summary>
internal sealed class ConnectionErrorHandler(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        try
        {
            return await base.SendAsync(request, cancellationToken);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.NotConnected)
        {
            throw new HttpRequestException(HttpRequestError.ConnectionError, e.Message, e);
        }
    }
}
