using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Server.Tests.Hosting;
using Actors.Server.Tests.Link;
using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit;

namespace Actors.Server.Tests.Journeys;

/// <summary>Clients that were cut off come back: as many allocations run as are wanted, and none stays unknown.</summary>
[Needs(Need.Time)]
public sealed class ReconnectJourney
{
    [Theory]
    [InlineData("keep_original", true)]
    [InlineData("keep_replacement", false)]
    [InlineData("longest_running", true)]
    public async Task What_runs_on_a_client_that_comes_back_is_kept_or_stopped_as_the_job_wants_it(string reconcile, bool keepsOriginals)
    {
        await using var server = await TestServer.StartAsync(TestServer.WithShortGrace);
        await using var fleet = await Fleet.StartAsync(server, 3);
        var job = Samples.Id("web");
        await server.SendAsync<JobChanged>(c => new RegisterJob(c, job, Outliving(Samples.Service("web", count: 9), reconcile)));
        await RunningAsync(server, job, 9);
        var cut = fleet.Clients[0];
        var originals = server.Region.State.AllocationsOfNode(cut.Node.Id).Select(a => a.Id).ToHashSet();
        Assert.NotEmpty(originals);

        await fleet.CutAsync(cut);
        await server.EventuallyAsync(s => s.FindNode(cut.Node.Id) is { Status: NodeStatus.Disconnected } n ? n : null, "the node is disconnected");
        await RunningAsync(server, job, 9, unknown: originals.Count);
        await fleet.ReturnAsync(cut);

        await RunningAsync(server, job, 9);
        Assert.Equal(keepsOriginals, server.Region.State.AllocationsOfJob(job).Where(a => !a.Terminal).Any(a => originals.Contains(a.Id)));
    }

    [Fact]
    public async Task All_clients_but_one_are_cut_off_and_come_back_while_a_new_version_is_rolled_out()
    {
        await using var server = await TestServer.StartAsync(TestServer.WithShortGrace);
        await using var fleet = await Fleet.StartAsync(server, 4);
        var job = Samples.Id("web");
        await server.SendAsync<JobChanged>(c => new RegisterJob(c, job, Outliving(Samples.Service("web", count: 6), "")));
        await RunningAsync(server, job, 6);
        await server.SendAsync<JobChanged>(c => new RegisterJob(c, job, Outliving(Samples.Service("web", count: 6, memory: 65), "")));
        var cut = fleet.Clients.Take(3).ToList();
        foreach (var client in cut)
            await fleet.CutAsync(client);
        await server.EventuallyAsync(s => cut.All(c => s.FindNode(c.Node.Id) is { Status: NodeStatus.Disconnected or NodeStatus.Down }) ? "all" : null, "the nodes are not heard any more");

        foreach (var client in cut)
            await fleet.ReturnAsync(client);

        await server.EventuallyAsync(s => s.LatestDeployment(job) is { JobVersion: 1, Status: DeploymentStatus.Successful } d ? d : null, "the new version is rolled out");
        await RunningAsync(server, job, 6);
        Assert.All(server.Region.State.AllocationsOfJob(job).Where(a => !a.Terminal), a => Assert.Equal(1ul, a.JobVersion));
    }

    [Fact]
    public async Task Operators_are_warned_while_many_nodes_are_silent_at_once()
    {
        await using var server = await TestServer.StartAsync(TestServer.WithShortGrace);
        await using var fleet = await Fleet.StartAsync(server, 6);
        Assert.Null(server.Region.Warning);

        foreach (var client in fleet.Clients.Take(5))
            await fleet.CutAsync(client);

        await Eventually.IsSoAsync(() => Task.FromResult(server.Region.Warning?.Contains("nodes missed their heartbeats at the same time", StringComparison.Ordinal) == true), "the region warns");
    }

    [Fact]
    public async Task What_was_lost_with_a_node_that_was_down_is_stopped_there_when_it_comes_back()
    {
        await using var server = await TestServer.StartAsync(TestServer.WithShortGrace);
        await using var fleet = await Fleet.StartAsync(server, 3);
        var job = Samples.Id("web");
        await server.SendAsync<JobChanged>(c => new RegisterJob(c, job, Samples.Service("web", count: 6)));
        await RunningAsync(server, job, 6);
        var cut = fleet.Clients.Take(2).ToList();
        foreach (var client in cut)
            await fleet.CutAsync(client);
        await server.EventuallyAsync(s => cut.All(c => s.FindNode(c.Node.Id) is { Status: NodeStatus.Down }) ? "both" : null, "the nodes are down");
        await RunningAsync(server, job, 6);

        foreach (var client in cut)
            await fleet.ReturnAsync(client);

        await server.EventuallyAsync(
            s => cut.All(c => s.FindNode(c.Node.Id) is { Status: NodeStatus.Ready }) && fleet.Clients.Sum(c => c.Runs) == 6 ? "six" : null, "six run on all clients together");
        await RunningAsync(server, job, 6);
    }

    private static Task RunningAsync(TestServer server, JobId job, int count, int unknown = 0) => server.EventuallyAsync(
        s =>
        {
            var live = s.AllocationsOfJob(job).Where(a => !a.Terminal).ToList();
            return live.Count(a => a.ClientStatus == AllocationClientStatus.Running) == count
                && live.Count(a => a.ClientStatus == AllocationClientStatus.Unknown) == unknown
                && live.Count == count + unknown ? "all" : null;
        },
        $"{count} run, and {unknown} are unknown");

    private static Job Outliving(Job job, string reconcile) => job with
    {
        TaskGroups = job.TaskGroups.Map(g => g with
        {
            Disconnect = new DisconnectStrategy { LostAfter = TimeSpan.FromHours(1), Replace = true, Reconcile = reconcile },
            Update = g.Update! with { MaxParallel = 3 },
        }),
    };

    /// <summary>Clients that do what they are told, and keep what they run while they are cut off.</summary>
    private sealed class Fleet(TestServer server) : IAsyncDisposable
    {
        public List<Obedient> Clients { get; } = [];

        public static async Task<Fleet> StartAsync(TestServer server, int count)
        {
            var fleet = new Fleet(server);
            for (var i = 0; i < count; i++)
            {
                var client = new Obedient(Samples.Node($"client-{i}"));
                fleet.Clients.Add(client);
                await client.ConnectAsync(server.Link);
            }

            return fleet;
        }

        public Task CutAsync(Obedient client) => client.DisconnectAsync();

        public Task ReturnAsync(Obedient client) => client.ConnectAsync(server.Link);

        public async ValueTask DisposeAsync()
        {
            foreach (var client in Clients)
                await client.DisconnectAsync();
        }
    }

    private sealed class Obedient(Node node)
    {
        private readonly Dictionary<AllocationId, (ulong Index, bool Runs, DateTimeOffset Since)> _known = [];
        private FakeClient? _client;
        private CancellationTokenSource? _ended;
        private Task _working = Task.CompletedTask;

        public Node Node => node;

        public int Runs
        {
            get
            {
                lock (_known) return _known.Values.Count(k => k.Runs);
            }
        }

        public async Task ConnectAsync(Uri link)
        {
            _client = await FakeClient.ConnectAsync(link, node, known: _known.ToDictionary(k => k.Key, k => k.Value.Index));
            await _client.WelcomeAsync();
            _ended = new CancellationTokenSource();
            _working = WorkAsync(_client, _ended.Token);
        }

        public async Task DisconnectAsync()
        {
            if (_client is null) return;
            await _ended!.CancelAsync();
            await _working;
            await _client.DisposeAsync();
            _ended.Dispose();
            _client = null;
        }

        private async Task WorkAsync(FakeClient client, CancellationToken ended)
        {
            try
            {
                while (!ended.IsCancellationRequested)
                {
                    var wanted = await client.EventuallyAsync(() => client.Desired.Values.FirstOrDefault(IsNews), "something to do", TimeSpan.FromMinutes(5)).WaitAsync(ended);
                    var id = AllocationId.Parse(wanted.Id);
                    var runs = wanted.DesiredStatus == "run";
                    var since = _known.TryGetValue(id, out var known) ? known.Since : DateTimeOffset.UtcNow;
                    await client.ReportAsync(id, runs ? AllocationClientStatus.Running : AllocationClientStatus.Complete, healthy: runs ? true : null, at: since).WaitAsync(ended);
                    lock (_known) _known[id] = (wanted.AllocModifyIndex, runs, since);
                }
            }
            catch (OperationCanceledException)
            {
                // It is cut off.
            }
        }

        private bool IsNews(DesiredAllocation wanted)
        {
            lock (_known) return !_known.TryGetValue(AllocationId.Parse(wanted.Id), out var known) || known.Index < wanted.AllocModifyIndex;
        }
    }
}
