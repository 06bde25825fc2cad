using System.Net;
using System.Net.Sockets;
using Actors.Contracts.Link;
using Actors.Machine;

namespace Actors.Client.Reachability;

/// <summary>Finds out whether packets reach a TCP port, without giving the program behind it a connection.</summary>
internal static class PortProbe
{
    public static TimeSpan DefaultTimeout { get; } = TimeSpan.FromSeconds(2);

    /// <param name="peers">The nodes' addresses, and whether they may be probed. Other addresses are skipped.</param>
    public static Task<ProbeResult[]> ProbeAsync(
        IEnumerable<string> targets, IReadOnlyDictionary<IPAddress, bool> peers, CancellationToken cancellationToken) =>
        Task.WhenAll(targets.Select(text => IPEndPoint.TryParse(text, out var target) && peers.GetValueOrDefault(target.Address)
            ? ProbeAsync(target, DefaultTimeout, cancellationToken)
            : Task.FromResult(ProbeResult.Skipped)));

    public static async Task<ProbeResult> ProbeAsync(IPEndPoint target, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(timeout);
        try
        {
            // Linux then holds back the last packet of the handshake, and closing sends a reset in its place.
            // Otherwise services would log every probe, and MySQL would block the node after 100 of them.
            using var socket = new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { LingerState = new LingerOption(true, 0) };
            socket.DelayAcknowledgements();
            await socket.ConnectAsync(target, deadline.Token).ConfigureAwait(false);
            return ProbeResult.Open;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode is SocketError.ConnectionRefused or SocketError.ConnectionReset ? ProbeResult.Refused : ProbeResult.Unreachable;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return ProbeResult.Unreachable;
        }
    }
}
