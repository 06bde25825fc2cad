using System.Diagnostics;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Server.Tests.Hosting;
using Actors.Server.Tests.Link;
using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit;
using Xunit.Abstractions;

namespace Actors.Server.Tests.Journeys;

/// <summary>Three servers at once fill two cores: these run one after another, and not beside others.</summary>
[CollectionDefinition("clusters", DisableParallelization = true)]
public sealed class Clusters;

[Collection("clusters")]
[Needs(Need.Time)]
public sealed class FailoverJourney(ITestOutputHelper output)
{
    [Fact]
    public async Task Any_server_takes_commands_and_clients_and_all_see_the_same()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        await using var client = await FakeClient.ConnectAsync(cluster.Servers[1].Link, Samples.Node("client-1"));
        await client.WelcomeAsync();

        await cluster.Servers[2].SendAsync<JobChanged>(c => new RegisterJob(c, Samples.Id("web"), Samples.Service("web")));
        var id = AllocationId.Parse(Assert.Single(await client.RunningAsync(1)).Id);
        await client.ReportAsync(id, AllocationClientStatus.Running);

        foreach (var server in cluster.Servers)
        {
            var state = await server.Region.Replica.ReadConsistentAsync(CancellationToken.None);
            Assert.Equal(AllocationClientStatus.Running, state.FindAllocation(id)!.ClientStatus);
            Assert.Equal("server-1", server.Region.Leader!.Name);
            Assert.Equal(["server-1", "server-2", "server-3"], server.Region.Members.Select(m => m.Name));
        }

        // The client's stream is at the second server: a call from the third finds it.
        await using var call = await cluster.Servers[2].Region.CallClientAsync(client.Node.Id, "fs.ls", "{}"u8.ToArray(), CancellationToken.None);
        var open = await client.EventuallyAsync(() => client.Calls.FirstOrDefault(f => f.StreamOpen is not null)?.StreamOpen, "the call");
        await client.SendAsync(new() { StreamData = new() { StreamId = open.StreamId, Data = Google.Protobuf.ByteString.CopyFromUtf8("[]") } });
        await client.SendAsync(new() { StreamEnd = new() { StreamId = open.StreamId, Status = 200 } });
        await foreach (var piece in call.ReadAllAsync(CancellationToken.None))
            Assert.Equal("[]"u8.ToArray(), piece.ToArray());

        // And when it comes back at another server, the second lets it go.
        await using var moved = await FakeClient.ConnectAsync(cluster.Servers[0].Link, client.Node);
        await moved.WelcomeAsync();
        await client.EventuallyAsync(() => client.Rejected, "the older stream is sent away");
    }

    [Fact]
    public async Task A_restarted_server_finds_its_cluster_after_its_seed_is_gone()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        var (seed, restarted) = (cluster.Servers[0], cluster.Servers[1]);
        await seed.StopAsync();
        await restarted.StopAsync();
        cluster.Servers.RemoveRange(0, 2);

        cluster.Servers.Add(await TestServer.StartAsync(_ => restarted.Options, restarted.DataDir));

        await cluster.WaitUntilAllAreKnownAsync();
        Assert.Equal(["server-2", "server-3"], cluster.Servers[^1].Region.Members.Select(member => member.Name));
    }

    [Fact]
    public async Task Periodic_launches_go_on_under_the_next_leader_and_none_is_doubled()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        var (old, other) = (cluster.Servers[0], cluster.Servers[1]);
        await other.SendAsync<JobChanged>(c => new RegisterJob(c, Samples.Id("tick"), PeriodicJourney.Periodic("tick", "* * * * * * *")));
        await other.EventuallyAsync(s => s.SummaryOf(Samples.Id("tick")) is { Children.Pending: >= 2 } found ? found : null, "two launches under the first leader");

        await cluster.CutAsync(old);
        var cut = DateTimeOffset.UtcNow;
        var state = await other.EventuallyAsync(s => s.FindJob(Samples.Id("tick"))!.LaunchedUntil > cut.AddSeconds(5) && other.Region.Leader?.Name != "server-1" ? s : null, "launches under the next leader");

        foreach (var child in state.JobsOfNamespace("default", "tick/"))
        {
            Assert.Equal(0UL, child.Job.Version);
            Assert.Single(state.EvaluationsOfJob(child.Id), e => e.TriggeredBy == Actors.Contracts.Evaluations.EvaluationTriggers.PeriodicJob);
        }
    }

    [Fact]
    public async Task A_leader_that_is_cut_off_is_replaced_and_no_acknowledged_write_is_lost()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        var old = cluster.Servers[0];
        var acknowledged = new List<string>();
        await using var client = await FakeClient.ConnectAsync(cluster.Servers[1].Link, Samples.Node("client-1", cpu: 100_000, memory: 100_000) with { Resources = new() { CpuMhz = 1_000_000, MemoryMb = 1_000_000, DiskMb = 10_000_000 } });
        await client.WelcomeAsync();
        await RegisterAsync(cluster.Servers[1], "before", acknowledged);
        using var enough = new CancellationTokenSource();
        var writers = cluster.Servers.Select(server => WriteUntilAsync(server, acknowledged, enough.Token)).ToList();
        await WaitForAsync(() => { lock (acknowledged) { return acknowledged.Count > 50; } });

        await cluster.CutAsync(old);
        var cut = Stopwatch.StartNew();
        while (!await RegisterAsync(cluster.Servers[1], $"after-{cut.ElapsedMilliseconds}", acknowledged, within: TimeSpan.FromSeconds(2)))
            Assert.True(cut.Elapsed < TestServer.Patience, "no leader in time");
        output.WriteLine($"written again after {cut.Elapsed.TotalSeconds:0.0} s");
        await RegisterUnderNextLeaderAsync(cluster.Servers[2], "last");
        lock (acknowledged)
            acknowledged.Add("last");
        var placed = await client.RunningAsync(1, "last");
        output.WriteLine($"placed again after {cut.Elapsed.TotalSeconds:0.0} s");
        Assert.Single(placed);
        Assert.NotEqual("server-1", cluster.Servers[1].Region.Leader!.Name);
        await enough.CancelAsync();
        await Task.WhenAll(writers);

        await cluster.HealAsync(old);
        await cluster.Servers[2].EventuallyAsync(s => acknowledged.All(j => s.FindJob(Samples.Id(j)) is not null) ? "all" : null, "everything acknowledged is there");
        await old.EventuallyAsync(s => acknowledged.All(j => s.FindJob(Samples.Id(j)) is not null) ? "all" : null, "the one that was cut off has it too, when it is back");
        output.WriteLine($"{acknowledged.Count} writes acknowledged; back after {cut.Elapsed.TotalSeconds:0.0} s");
    }

    [Fact]
    public async Task A_server_that_is_cut_off_does_not_answer_commands_from_its_old_state()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        var alone = cluster.Servers[2];
        var jobs = Enumerable.Range(0, 20).Select(number => Samples.Id($"job-{number}")).ToList();
        var nodes = Enumerable.Range(0, 20).Select(number => Samples.Node($"client-{number}")).ToList();
        foreach (var job in jobs)
        {
            await alone.SendAsync<JobChanged>(c => new RegisterJob(c, job, Samples.Service(job.Id)));
            await alone.SendAsync<JobChanged>(c => new DeregisterJob(c, job, Purge: false));
        }

        foreach (var node in nodes)
            await alone.SendAsync<ICommandReply>(c => new RegisterNode(c, node));
        Assert.All(await SendAllAsync(TestServer.Patience), reply => Assert.False(IsOpen(reply), $"{reply}"));

        // The others may have started these jobs again, or drained these nodes.
        await cluster.CutAsync(alone);

        Assert.All(await SendAllAsync(TimeSpan.FromSeconds(3)), reply => Assert.True(IsOpen(reply), $"{reply}"));

        static bool IsOpen(ICommandReply reply) => reply is CommandRefused { Kind: RefusalKind.Unavailable or RefusalKind.Timeout };

        Task<ICommandReply[]> SendAllAsync(TimeSpan within)
        {
            IRegionCommand[] commands =
            [
                .. jobs.Select(job => new ScaleJob(Context(), job, "group", 2, "")),
                .. nodes.Select(node => new SetNodeEligibility(Context(), node.Id, NodeEligibility.Eligible)),
            ];
            return Task.WhenAll(commands.Select(command => alone.Region.SendAsync(command, CancellationToken.None)));

            CommandContext Context() => new(Guid.NewGuid().ToString(), DateTimeOffset.UtcNow + within);
        }
    }

    [Fact]
    public async Task A_command_that_changes_nothing_does_not_undo_the_one_behind_it()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        var server = cluster.Servers[2];
        var nodes = Enumerable.Range(0, 20).Select(number => Samples.Node($"client-{number}")).ToList();
        foreach (var node in nodes)
            await server.SendAsync<ICommandReply>(c => new RegisterNode(c, node));

        foreach (var node in nodes)
        {
            // The first waits until its server knows that the node is still eligible.
            await Task.WhenAll(
                server.SendAsync<ICommandReply>(c => new SetNodeEligibility(c, node.Id, NodeEligibility.Eligible)),
                server.SendAsync<ICommandReply>(c => new SetNodeEligibility(c, node.Id, NodeEligibility.Ineligible)));
        }

        var state = await server.Region.Replica.ReadConsistentAsync();
        Assert.All(nodes, node => Assert.Equal(NodeEligibility.Ineligible, state.FindNode(node.Id)!.Eligibility));
    }

    [Fact]
    public async Task A_leader_that_stops_in_order_hands_over_at_once()
    {
        await using var cluster = await TestCluster.StartAsync(2);
        await using var client = await FakeClient.ConnectAsync(cluster.Servers[1].Link, Samples.Node("client-1"));
        await client.WelcomeAsync();

        var stopping = Stopwatch.StartNew();
        var old = cluster.Servers[0];
        cluster.Servers.RemoveAt(0);
        var stop = old.StopAsync();
        var acknowledged = new List<string>();
        while (!await RegisterAsync(cluster.Servers[0], $"after-{stopping.ElapsedMilliseconds}", acknowledged, within: TimeSpan.FromSeconds(5)))
            Assert.True(stopping.Elapsed < TestServer.Patience, "no leader in time");
        output.WriteLine($"written again after {stopping.Elapsed.TotalSeconds:0.0} s");
        await client.RunningAsync(1, acknowledged[^1]);
        output.WriteLine($"placed again after {stopping.Elapsed.TotalSeconds:0.0} s");
        await stop;
        await cluster.Servers[0].EventuallyAsync(s => cluster.Servers[0].Region.Members.Count == 1 ? "one" : null, "the one that left is not listed");
    }

    [Fact]
    public async Task Servers_that_name_each_other_begin_together_and_none_leads_alone()
    {
        await using var cluster = new TestCluster();
        var ports = FreePorts.Take(3);
        await cluster.LaunchAsync("server-1", ports[0], ports);
        Assert.False(cluster.Servers[0].Node.Ready.IsCompleted);
        Assert.IsType<CommandRefused>(await cluster.Servers[0].Region.SendAsync(
            new RegisterJob(new CommandContext("early", DateTimeOffset.UtcNow.AddSeconds(1)), Samples.Id("early"), Samples.Service("early")), CancellationToken.None));

        await cluster.LaunchAsync("server-2", ports[1], ports);
        foreach (var server in cluster.Servers)
            await server.Node.Ready.WaitAsync(TestServer.Patience);

        await cluster.LaunchAsync("server-3", ports[2], ports);
        await cluster.Servers[2].Node.Ready.WaitAsync(TestServer.Patience);
        await cluster.WaitUntilAllAreKnownAsync();
        Assert.Single(cluster.Servers.Select(s => s.Region.Leader!.Name).Distinct());
    }

    [Fact]
    public async Task Whichever_of_three_servers_that_begin_together_leads_the_next_one_takes_over_when_it_is_gone()
    {
        await using var cluster = new TestCluster();
        var ports = FreePorts.Take(3);
        for (var i = 0; i < 3; i++)
            await cluster.LaunchAsync($"server-{i}", ports[i], ports);
        foreach (var server in cluster.Servers)
            await server.Node.Ready.WaitAsync(TestServer.Patience);
        await cluster.WaitUntilAllAreKnownAsync();
        var acknowledged = new List<string>();
        foreach (var server in cluster.Servers)
            Assert.True(await RegisterAsync(server, $"{server.Options.Name}-before", acknowledged));

        var leader = cluster.Leader;
        await TestCluster.KillAsync(leader);

        foreach (var server in cluster.Servers.Where(s => s != leader))
        {
            await RegisterUnderNextLeaderAsync(server, $"{server.Options.Name}-after");
            Assert.NotEqual(leader.Options.Name, server.Region.Leader!.Name);
        }
    }

    [Fact]
    public async Task A_leader_whose_process_is_gone_is_replaced_without_the_pause_for_one_that_is_only_slow()
    {
        await using var cluster = new TestCluster();
        var ports = FreePorts.Take(3);
        for (var i = 0; i < 3; i++)
            await cluster.LaunchAsync($"server-{i}", ports[i], ports, "akka.cluster.split-brain-resolver.stable-after = 10 minutes");
        foreach (var server in cluster.Servers)
            await server.Node.Ready.WaitAsync(TestServer.Patience);
        await cluster.WaitUntilAllAreKnownAsync();
        var leader = cluster.Leader;
        var others = cluster.Servers.Where(s => s != leader).ToList();

        var gone = Stopwatch.StartNew();
        await TestCluster.KillAsync(leader);

        await RegisterUnderNextLeaderAsync(others[0], "after");
        output.WriteLine($"written again after {gone.Elapsed.TotalSeconds:0.0} s");
        await RegisterUnderNextLeaderAsync(others[1], "after-too");
        Assert.NotEqual(leader.Options.Name, others[1].Region.Leader!.Name);
    }

    [Fact]
    public async Task A_first_server_that_does_not_hear_the_others_begins_no_cluster_of_its_own_and_joins_them_when_it_does()
    {
        const string throttled = "akka.remote.dot-netty.tcp.applied-adapters = [trttl]";
        await using var cluster = new TestCluster();
        var ports = FreePorts.Take(3);
        for (var i = 0; i < 3; i++)
            await cluster.LaunchAsync($"server-{i}", ports[i], ports, throttled);
        foreach (var server in cluster.Servers)
            await server.Node.Ready.WaitAsync(TestServer.Patience);
        await cluster.WaitUntilAllAreKnownAsync();
        var stopped = cluster.Servers[0];
        var address = TestCluster.AddressOf(stopped);
        cluster.Servers.RemoveAt(0);
        await stopped.StopAsync();

        await cluster.BlockAsync(address, blocked: true);
        await cluster.LaunchAsync("server-0", ports[0], ports, throttled);
        var first = cluster.Servers[2].Node.Latest!;
        await WaitForAsync(() => first.WaitingFor.StartsWith("a majority of 2 servers, with 1", StringComparison.Ordinal));
        Assert.False(cluster.Servers[2].Node.Ready.IsCompleted);
        Assert.Null(cluster.Servers[2].Region.Leader);
        var membership = Akka.Cluster.Cluster.Get(first.System);
        var beganCluster = false;
        membership.RegisterOnMemberUp(() => beganCluster = membership.State.Members.Count == 1);
        await cluster.BlockAsync(address, blocked: false);

        // If its request to join gets no answer in time, it asks again with a new actor system.
        await cluster.Servers[2].Node.Ready.WaitAsync(TestServer.Patience);
        Assert.False(beganCluster);
        // It is ready once it counts itself among them; the others hear of it with the next gossip.
        await WaitForAsync(() => cluster.Servers[1].Region.Members.Select(m => m.Name).SequenceEqual(["server-0", "server-1", "server-2"]));
        await RegisterUnderNextLeaderAsync(cluster.Servers[2], "back");
    }

    /// <summary>Writes one after another, whatever becomes of each; what is acknowledged is kept.</summary>
    private static async Task WriteUntilAsync(TestServer server, List<string> acknowledged, CancellationToken enough)
    {
        for (var i = 0; !enough.IsCancellationRequested; i++)
        {
            // A server without a cluster refuses at once. Without the pause, this loop would take a core from the others.
            if (!await RegisterAsync(server, $"{server.Options.Name}-{i}", acknowledged, within: TimeSpan.FromSeconds(1)))
                await Task.Delay(50, CancellationToken.None);
        }
    }

    /// <summary>A server waits only some seconds for a new leader before it refuses, and a busy machine can need longer.</summary>
    private static Task<JobChanged> RegisterUnderNextLeaderAsync(TestServer server, string name) =>
        server.SendWhenAvailableAsync<JobChanged>(c => new RegisterJob(c, Samples.Id(name), Samples.Service(name, cpu: 1, memory: 10)));

    private static async Task WaitForAsync(Func<bool> condition)
    {
        using var deadline = new CancellationTokenSource(TestServer.Patience);
        while (!condition())
            await Task.Delay(20, deadline.Token);
    }

    private static async Task<bool> RegisterAsync(TestServer server, string name, List<string> acknowledged, TimeSpan? within = null)
    {
        var context = new CommandContext(Guid.NewGuid().ToString(), DateTimeOffset.UtcNow + (within ?? TestServer.Patience));
        if (await server.Region.SendAsync(new RegisterJob(context, Samples.Id(name), Samples.Service(name, cpu: 1, memory: 10)), CancellationToken.None) is not JobChanged)
            return false;

        lock (acknowledged)
            acknowledged.Add(name);
        return true;
    }
}
