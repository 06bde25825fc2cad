using System.Net;
using System.Net.Sockets;

namespace Actors.Testing;

/// <summary>A local port that neither answers nor refuses.</summary>
public sealed class SilentServer : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, FreePorts.Take(1)[0]);
    private readonly TcpClient _waiting = new();

    private SilentServer(int backlog) => _listener.Start(backlog);

    public IPEndPoint Address => (IPEndPoint)_listener.LocalEndpoint;

    /// <summary>Connections are established, as with a process that hangs.</summary>
    public static SilentServer Hanging() => new(backlog: 100);

    /// <summary>Attempts to connect get no answer, as with a machine that is off. Linux drops them while the backlog is full.</summary>
    public static SilentServer SwitchedOff()
    {
        var server = new SilentServer(backlog: 0);
        server._waiting.Connect(server.Address);
        return server;
    }

    public Task<Socket> AcceptAsync(CancellationToken cancellationToken) => _listener.AcceptSocketAsync(cancellationToken).AsTask();

    public void Dispose()
    {
        _waiting.Dispose();
        _listener.Dispose();
    }
}
