using System.Net.Sockets;
using Actors.Contracts.Nodes;

namespace Actors.Server.Link;

/// <summary>Tells an agent that restarts from a machine that is off or cut off.</summary>
internal static class MachineProbe
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Whether the machine accepts or refuses a connection to the port of its agent.</summary>
    public static async Task<bool> IsUpAsync(Node node, CancellationToken cancellationToken) =>
        Uri.TryCreate($"tcp://{node.HttpAddress}", UriKind.Absolute, out var agent) && agent.Port > 0
        && await ConnectAsync(agent.IdnHost, agent.Port, cancellationToken).ConfigureAwait(false) is SocketError.Success or SocketError.ConnectionRefused;

    public static async Task<SocketError> ConnectAsync(string host, int port, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(ConnectTimeout);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(host, port, deadline.Token).ConfigureAwait(false);
            return SocketError.Success;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return SocketError.TimedOut;
        }
    }
}
