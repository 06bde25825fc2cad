using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Actors.Client.Tasks.Hooks;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;

namespace Actors.Client.TaskApi;

/// <summary>The address on which the agent's web server takes the connections of all tasks.</summary>
public sealed class TaskApiEndPoint : EndPoint
{
    /// <inheritdoc/>
    public override string ToString() => "tasks";
}

/// <summary>Marks a connection that came through the socket of a task: its requests need a token.</summary>
public sealed class TaskConnection;

/// <summary>
/// The Unix sockets through which tasks reach the agent's HTTP API, as one listener of the web server. They come and go with the tasks, whereas the ports of the web server are fixed at its start.
/// </summary>
public sealed class TaskSockets(ILoggerFactory log) : IConnectionListenerFactory, IConnectionListenerFactorySelector, IConnectionListener
{
    /// <summary>Connections that wait for the web server; more are refused by the system.</summary>
    private const int MaxWaiting = 64;

    private readonly Channel<Socket> _accepted = Channel.CreateBounded<Socket>(MaxWaiting);
    private readonly SocketConnectionContextFactory _connections = new(new SocketConnectionFactoryOptions(), log.CreateLogger<TaskSockets>());

    /// <inheritdoc/>
    public EndPoint EndPoint { get; } = new TaskApiEndPoint();

    /// <inheritdoc/>
    public bool CanBind(EndPoint endpoint) => endpoint is TaskApiEndPoint;

    /// <inheritdoc/>
    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) => ValueTask.FromResult<IConnectionListener>(this);

    /// <inheritdoc/>
    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        while (await _accepted.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false))
        {
            if (!_accepted.Reader.TryRead(out var socket)) continue;
            var connection = _connections.Create(socket);
            connection.Features.Set(new TaskConnection());
            return connection;
        }

        return null;
    }

    /// <inheritdoc/>
    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        _accepted.Writer.TryComplete();
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _accepted.Writer.TryComplete();
        _connections.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Opens the socket of a task.</summary>
    /// <exception cref="IOException">It cannot be created.</exception>
    /// <exception cref="TaskHookException">It cannot be given to the task's user.</exception>
    internal IDisposable Open(TaskStart start, string path)
    {
        var socket = new TaskSocket(start, path);
        start.StartLoop(() => AcceptAllAsync(socket), "accept the API requests", CancellationToken.None);
        return socket;
    }

    private async Task AcceptAllAsync(TaskSocket socket)
    {
        while (await socket.AcceptAsync().ConfigureAwait(false) is { } connection)
        {
            try
            {
                await _accepted.Writer.WriteAsync(connection).ConfigureAwait(false);
            }
            catch (ChannelClosedException)
            {
                // The agent stops.
                connection.Dispose();
                return;
            }
        }
    }
}
