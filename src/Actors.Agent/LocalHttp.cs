using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Actors.Agent;

/// <summary>One port for HTTPS, and for HTTP of programs on the same machine.</summary>
internal static class LocalHttp
{
    private const byte TlsHandshake = 0x16;

    /// <summary>How long a connection without requests is kept: longer than load balancers in front keep theirs.</summary>
    public static readonly TimeSpan KeepAlive = TimeSpan.FromSeconds(620);

    public static void UseHttpsExceptLocally(this ListenOptions endpoint, TlsHandshakeCallbackOptions tls)
    {
        // What follows after TLS: HTTP.
        ConnectionDelegate? http = null;
        endpoint.Use(next => async connection =>
        {
            if (IsLocal(connection) && await IsPlainAsync(connection))
                await http!(connection);
            else
                await next(connection);
        });
        endpoint.UseHttps(tls);
        endpoint.Use(next => http = next);
    }

    private static bool IsLocal(ConnectionContext connection) =>
        connection is { RemoteEndPoint: IPEndPoint caller, LocalEndPoint: IPEndPoint here } && (IPAddress.IsLoopback(caller.Address) || caller.Address.Equals(here.Address));

    private static async Task<bool> IsPlainAsync(ConnectionContext connection)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed);
        patience.CancelAfter(KeepAlive);
        try
        {
            var read = await connection.Transport.Input.ReadAsync(patience.Token);
            var isPlain = !read.Buffer.IsEmpty && read.Buffer.FirstSpan[0] != TlsHandshake;
            connection.Transport.Input.AdvanceTo(read.Buffer.Start);
            return isPlain;
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
            return false;
        }
    }
}
