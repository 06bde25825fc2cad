using Actors.Server.Hosting;
using Actors.Server.Tests.Hosting;
using Actors.Testing;
using Actors.Testing.Tiers;
using Akka.Actor;
using Akka.Cluster;
using Xunit;

namespace Actors.Server.Tests.Journeys;

/// <summary>A server meets one that is older than the last release. The one that came later gives way.</summary>
[Collection("clusters")]
[Needs(Need.Time)]
public sealed class OldServerJourney : IDisposable
{
    private const string OldVersion = "0.4.1548";

    private readonly TemporaryFolder _folder = new();
    private readonly IReadOnlyList<int> _ports = FreePorts.Take(2);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_server_does_not_start_in_a_cluster_of_old_servers()
    {
        await using var old = await LaunchAsync(0, OldVersion);
        await old.Node.Ready.WaitAsync(TestServer.Patience);

        await using var upgraded = await LaunchAsync(1, "9.1.7");

        var failure = await Assert.ThrowsAsync<RegionUnavailableException>(() => upgraded.Node.Ready.WaitAsync(TestServer.Patience));
        Assert.Contains($"Server server-0 has version {OldVersion}, but Actors 9.1.7 ", failure.Message, StringComparison.Ordinal);
        Assert.Single(old.Region.Members);
    }

    [Fact]
    public async Task An_old_server_is_removed_and_after_its_upgrade_is_listed_with_its_own_version_and_datacenter()
    {
        await using var first = await LaunchAsync(0, "9.1.7");
        await first.Node.Ready.WaitAsync(TestServer.Patience);
        using var events = Inbox.Create(first.Node.Latest!.System);
        Cluster.Get(first.Node.Latest.System).Subscribe(events.Receiver, typeof(ClusterEvent.MemberRemoved));
        Assert.IsType<ClusterEvent.CurrentClusterState>(await events.ReceiveAsync(TestServer.Patience));

        await using (await LaunchAsync(1, OldVersion))
            Assert.IsType<ClusterEvent.MemberRemoved>(await events.ReceiveAsync(TestServer.Patience));
        Assert.Single(first.Region.Members);
        Assert.StartsWith($"Server server-1 has version {OldVersion}", first.Region.Warning, StringComparison.Ordinal);

        await using var upgraded = await LaunchAsync(1, "9.2.3");

        await Eventually.IsSoAsync(() => Task.FromResult(first.Region.Members.Count == 2), "the upgraded server joins", TestServer.Patience);
        Assert.Equal([("9.1.7", "dc0"), ("9.2.3", "dc1")], first.Region.Members.Select(member => (member.Version, member.Datacenter)));
        Assert.Null(first.Region.Warning);
    }

    private Task<TestServer> LaunchAsync(int number, string version) => TestServer.LaunchAsync(options => options with
    {
        Name = $"server-{number}",
        Version = version,
        Datacenter = $"dc{number}",
        ClusterPort = _ports[number],
        Seeds = number == 0 ? [] : [$"127.0.0.1:{_ports[0]}"],
        Storage = new StorageOptions { ConnectionString = $"Data Source={_folder.At("shared.db")}" },
    });
}
