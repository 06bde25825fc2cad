using System.Net;
using System.Net.Sockets;
using Actors.Server.Hosting;
using Actors.Server.Tests.Hosting;
using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit;

namespace Actors.Server.Tests.Journeys;

/// <summary>After a handshake that timed out, Akka.Remote may never reach that server again. Only a new actor system does.</summary>
[Needs(Need.Night)]
public sealed class SilentServerJourney
{
    [Fact]
    public async Task A_new_server_of_a_replicated_log_starts_again_when_another_one_listens_and_does_not_answer()
    {
        var ports = FreePorts.Take(3);
        using var silent = new TcpListener(IPAddress.Loopback, ports[0]);
        silent.Start();
        await using var server = await TestServer.LaunchAsync(o => o with
        {
            Storage = new StorageOptions { Kind = StorageKind.Raft },
            ClusterPort = ports[1],
            RaftPort = ports[2],
            BootstrapExpect = 2,
            Seeds = [$"127.0.0.1:{ports[0]}", $"127.0.0.1:{ports[1]}"],
        });
        var first = server.Node.Latest;

        await Eventually.IsSoAsync(() => Task.FromResult(server.Node.Latest != first), "the server has a new actor system", TestServer.Patience);
    }
}
