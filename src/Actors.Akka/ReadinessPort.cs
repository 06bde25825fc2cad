using System.Net.Sockets;

namespace Actors.Clustering;

/// <summary>Answers the region's HTTP check: 200 while the node is a member, otherwise 503. The application needs no web server for it.</summary>
internal static class ReadinessPort
{
    private const int MaxRequestBytes = 4096;
    private static readonly TimeSpan RequestLimit = TimeSpan.FromSeconds(5);
    private static readonly byte[] Ready = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"u8.ToArray();
    private static readonly byte[] NotReady = "HTTP/1.1 503 Not a member of the cluster\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"u8.ToArray();

    public static async Task ServeAsync(int port, Func<bool> isReady, CancellationToken stopped)
    {
        using var listener = TcpListener.Create(port);
        listener.Start();
        while (true)
            _ = AnswerAsync(await listener.AcceptSocketAsync(stopped).ConfigureAwait(false), isReady);
    }

    private static async Task AnswerAsync(Socket socket, Func<bool> isReady)
    {
        using var connection = socket;
        using var limit = new CancellationTokenSource(RequestLimit);
        try
        {
            if (await socket.ReceiveAsync(new byte[MaxRequestBytes], limit.Token).ConfigureAwait(false) > 0)
                await socket.SendAsync(isReady() ? Ready : NotReady, limit.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            // The caller has given up, or sends nothing.
        }
    }
}
