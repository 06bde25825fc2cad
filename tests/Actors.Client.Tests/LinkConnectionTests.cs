using System.Net;
using System.Net.Sockets;
using Actors.Client.Link;
using Actors.Contracts.Link;
using Xunit;

namespace Actors.Client.Tests;

public sealed class LinkConnectionTests
{
    private const int IpLevel = 0;
    private const int MinimumTtl = 21;

    [Fact]
    public async Task A_connection_to_a_machine_that_acknowledges_no_packets_ends_without_waiting_for_a_ping()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await using var connection = new LinkConnection(listener.LocalEndpoint.ToString()!, tls: null);
        var lost = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        connection.Run(_ => { }, lost.SetResult);
        using var server = await listener.AcceptSocketAsync().WaitAsync(TestClient.Patience);

        // No packet has this TTL, so the kernel drops them all, like a machine without power.
        server.SetRawSocketOption(IpLevel, MinimumTtl, BitConverter.GetBytes(255));
        connection.Send(new ClientFrame { Heartbeat = new Heartbeat() });

        Assert.Equal($"the machine of {connection.Server} does not answer", await lost.Task.WaitAsync(TestClient.Patience));
    }
}
