using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Operators;
using Actors.Contracts.Variables;
using Actors.Server.Hosting;
using Actors.Server.Storage;
using Actors.Server.Tests.Hosting;
using Actors.Server.Tests.Link;
using Actors.Server.Variables;
using Actors.Testing;
using Actors.Testing.Tiers;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace Actors.Server.Tests.Journeys;

public sealed class LostHistoryJourney
{
    [Fact]
    public async Task A_server_whose_disk_went_back_refuses_newer_clients_until_the_loss_is_accepted()
    {
        var first = await TestServer.StartAsync();
        var older = await RunAsync(first, "older");
        await first.StopAsync();
        var copy = Copy(first.DataDir);
        var lost = await TestServer.StartAsync(dataDir: first.DataDir);
        var newer = await RunAsync(lost, "newer");
        var lostIndex = lost.Region.State.Index;
        await lost.DisposeAsync();

        var restored = await TestServer.StartAsync(dataDir: copy);
        while (restored.Region.State.Index <= lostIndex)
            await RegisterAsync(restored, $"job-{restored.Region.State.Index}");
        await AssertRefusedAsync(newer, restored);
        await AssertAdmittedAsync(older, restored);
        await restored.EventuallyAsync(state => state.Operator.NewerNodes.Values.FirstOrDefault(), "the node is recorded");
        await using (var withoutAllocations = await FakeClient.ConnectAsync(restored.Link, newer.Node))
        {
            await withoutAllocations.EventuallyAsync(() => (object?)withoutAllocations.Rejected ?? withoutAllocations.Welcome, "an answer");
            Assert.Null(withoutAllocations.Welcome);
        }

        await restored.StopAsync();

        await using var accepting = await TestServer.StartAsync(Accepting, copy);
        await AssertAdmittedAsync(newer, accepting);
        await accepting.EventuallyAsync(state => state.Operator.NewerNodes.IsEmpty ? state : null, "the loss is accepted");
    }

    [Fact]
    [Needs(Need.Time)]
    public async Task A_node_that_has_read_a_lost_secret_gets_neither_the_old_one_nor_new_work()
    {
        const string Secret = "nomad/jobs/web";
        var first = await TestServer.StartAsync(WithMasterKey);
        var client = await RunAsync(first, "web");
        await WriteVariableAsync(first, Secret, "old");
        await first.StopAsync();
        var copy = Copy(first.DataDir);
        var lost = await TestServer.StartAsync(WithMasterKey, first.DataDir);
        await WriteVariableAsync(lost, Secret, "rotated");
        await client.ReadVariableAsync(lost.Link, Secret);
        await lost.DisposeAsync();

        var restored = await TestServer.StartAsync(WithMasterKey, copy);
        var refusal = await Assert.ThrowsAsync<RpcException>(() => client.ReadVariableAsync(restored.Link, Secret));
        Assert.Equal(StatusCode.Unavailable, refusal.StatusCode);
        await AssertRefusedAsync(client, restored);
        await restored.EventuallyAsync(state => state.Nodes.SingleOrDefault(node => node.IsRefused() && !node.AcceptsAllocations), "the node is marked");

        // A new leader does this to a node whose attempt comes late.
        await restored.SendAsync<CommandAccepted>(c => new UpdateNodeStatus(c, client.Node.Id, NodeStatus.Initializing, "not heard from"));
        await AssertRefusedAsync(client, restored);
        await restored.EventuallyAsync(state => state.Nodes.SingleOrDefault(node => node.Status == NodeStatus.Ready), "the node counts as heard from");
        await restored.StopAsync();

        await using var accepting = await TestServer.StartAsync(options => Accepting(WithMasterKey(options)), copy);
        await AssertAdmittedAsync(client, accepting);
        await client.ReadVariableAsync(accepting.Link, Secret);
        Assert.True(accepting.Region.State.FindNode(client.Node.Id)!.AcceptsAllocations);
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task A_client_that_was_away_while_the_loss_was_accepted_is_admitted_later()
    {
        var lost = await TestServer.StartAsync();
        var client = await RunAsync(lost, "web");
        await lost.DisposeAsync();

        var accepting = await TestServer.StartAsync(Accepting);
        await Eventually.IsSoAsync(() => Task.FromResult(!accepting.Region.HasUnmarkedLoss), "the loss is accepted", TestServer.Patience);
        await accepting.StopAsync();
        await using var restarted = await TestServer.StartAsync(dataDir: accepting.DataDir);

        await AssertAdmittedAsync(client, restarted);
        Assert.Null(restarted.Region.Warning);
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task A_restore_into_a_new_region_admits_the_clients_of_the_old_one()
    {
        var lost = await TestServer.StartAsync();
        var saved = await RestoreJourney.SaveAsync(lost);
        var client = await RunAsync(lost, "web");
        await lost.DisposeAsync();
        await using var fresh = await TestServer.StartAsync();
        await AssertRefusedAsync(client, fresh);

        await fresh.SendAsync<CommandAccepted>(c => new RestoreRegion(c, saved));
        await fresh.SendWhenAvailableAsync<JobChanged>(c => new RegisterJob(c, Samples.Id("next"), Samples.Service("next")));

        await AssertAdmittedAsync(client, fresh);
        Assert.Null(fresh.Region.Warning);
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task A_migrated_log_is_the_same_history()
    {
        var server = await TestServer.StartAsync();
        var client = await RunAsync(server, "web");
        await server.StopAsync();

        await StateBackups.MigrateAsync(server.DataDir, server.Options.Region, CancellationToken.None);
        var ports = FreePorts.Take(2);
        var raft = new StorageOptions { Kind = StorageKind.Raft };
        await using var migrated = await TestServer.StartAsync(o => o with { Storage = raft, ClusterPort = ports[0], RaftPort = ports[1] }, server.DataDir);

        await AssertAdmittedAsync(client, migrated);
        Assert.Null(migrated.Region.Warning);
    }

    private static ServerOptions Accepting(ServerOptions options) => options with { Storage = options.Storage with { AcceptDataLoss = true } };

    private static ServerOptions WithMasterKey(ServerOptions options) =>
        options with { Keyring = new KeyringOptions { MasterKeyFile = Path.Combine(options.DataDir, "master-key") } };

    /// <summary>Runs a job on a new client, which then disconnects and keeps what it has received.</summary>
    private static async Task<FakeClient> RunAsync(TestServer server, string name)
    {
        await using var client = await FakeClient.ConnectAsync(server.Link, Samples.Node(name, memory: 4_000));
        await client.WelcomeAsync();
        await server.SendAsync<JobChanged>(c => new RegisterJob(c, Samples.Id(name), Samples.Service(name, memory: 3_000)));
        await client.RunningAsync(1, name);
        await client.EventuallyAsync(() => client.Allocations.Values.FirstOrDefault(), "the allocation");
        return client;
    }

    private static async Task WriteVariableAsync(TestServer server, string path, string value)
    {
        var keyring = server.Services.GetRequiredService<Keyring>();
        var key = await keyring.GetCurrentAsync(server.Region, CancellationToken.None);
        var data = keyring.Encrypt(key, JobId.DefaultNamespace, path, new Dictionary<string, string> { ["password"] = value });
        var variable = new StoredVariable { Namespace = JobId.DefaultNamespace, Path = path, KeyId = key.Id, Data = data };
        await server.SendAsync<CommandAccepted>(c => new WriteVariable(c, VariableAction.Write, variable, null));
    }

    private static Task<JobChanged> RegisterAsync(TestServer server, string job) =>
        server.SendAsync<JobChanged>(c => new RegisterJob(c, Samples.Id(job), Samples.Service(job, count: 0)));

    private static async Task AssertRefusedAsync(FakeClient client, TestServer server)
    {
        await using var again = await client.ReconnectAsync(server.Link);
        await again.EventuallyAsync(() => (object?)again.Rejected ?? again.Welcome, "an answer");
        Assert.Null(again.Welcome);
        Assert.Contains("-accept-data-loss", again.Rejected!.Reason, StringComparison.Ordinal);
    }

    private static async Task AssertAdmittedAsync(FakeClient client, TestServer server)
    {
        await using var again = await client.ReconnectAsync(server.Link);
        await again.EventuallyAsync(() => (object?)again.Rejected ?? again.Welcome, "an answer");
        Assert.Null(again.Rejected);
    }

    private static string Copy(string folder)
    {
        var copy = TestServer.NewFolder();
        foreach (var file in Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(copy, Path.GetRelativePath(folder, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }

        return copy;
    }
}
