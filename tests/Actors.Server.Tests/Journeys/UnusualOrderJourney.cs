using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Log;
using Actors.Contracts.Operators;
using Actors.Contracts.Serialization;
using Actors.Server.RegionLog;
using Actors.Server.Storage;
using Actors.Server.Tests.Hosting;
using Actors.Server.Tests.Link;
using Actors.Testing.Tiers;
using Xunit;

namespace Actors.Server.Tests.Journeys;

/// <summary>Ordinary commands in an unusual order, each right after the other: others change the region between a decision and the log.</summary>
[Needs(Need.Night)]
public sealed class UnusualOrderJourney : IAsyncLifetime
{
    private TestServer _server = null!;

    public async Task InitializeAsync() => _server = await TestServer.StartAsync();

    public async Task DisposeAsync()
    {
        await _server.SendAsync<JobChanged>(c => new RegisterJob(c, Samples.Id("last"), Samples.Service("last")));
        Assert.Empty(_server.Region.State.SkippedEvents);
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Jobs_that_find_no_node_are_purged_while_their_deployments_begin()
    {
        await Task.WhenAll(Enumerable.Range(0, 8).Select(async lane =>
        {
            for (var i = 0; i < 40; i++)
            {
                var name = $"typo-{lane}-{i}";
                await RegisterAsync(name);
                await Task.Delay(i);
                await PurgeAsync(name);
            }
        }));
        await _server.EventuallyAsync(s => s.Jobs.Count == 0 && s.Evaluations.All(e => e.Terminal) ? "all" : null, "nothing is left");
    }

    [Fact]
    public async Task A_purged_job_registers_again_at_once()
    {
        await Task.WhenAll(Enumerable.Range(0, 4).Select(async lane =>
        {
            var name = $"again-{lane}";
            for (var i = 0; i < 30; i++)
            {
                await RegisterAsync(name);
                await _server.SendAsync<JobChanged>(c => new DeregisterJob(c, Samples.Id(name), Purge: false));
                await _server.EventuallyAsync(s => s.EvaluationsOfJob(Samples.Id(name)).All(e => e.Terminal) ? "all" : null, "the job has stopped");

                // Its last evaluation ends at about the time of the next command, and the region forgets the job.
                await PurgeAsync(name);
                await Task.Delay(i % 10);
            }
        }));
    }

    [Fact]
    public async Task A_command_is_decided_again_when_the_log_has_an_event_that_its_job_did_not_know()
    {
        await RegisterAsync("web");
        var stable = new JobStabilityChanged(Samples.Id("web"), 0, true, "", DateTimeOffset.UtcNow);
        var next = _server.Region.State.PositionOf(PersistenceIds.OwnerOf(stable)).SequenceNr + 1;
        var written = await _server.Node.Current!.Log.Client.AppendAsync([new SerializedEvent(PersistenceIds.OwnerOf(stable), next, Manifests.Of(stable), Manifests.Write(stable))]);
        Assert.Equal(LogOutcome.Done, written.Outcome);

        await _server.SendAsync<JobChanged>(c => new RegisterJob(c, Samples.Id("web"), Samples.Service("web", cpu: 200)));

        Assert.Equal([1ul, 0ul], _server.Region.State.FindJob(Samples.Id("web"))!.Versions.Select(v => v.Version).OrderDescending());
    }

    [Fact]
    public async Task A_periodic_job_is_forced_again_right_after_its_child_was_purged()
    {
        await Task.WhenAll(Enumerable.Range(0, 8).Select(async lane =>
        {
            var name = $"report-{lane}";
            await _server.SendAsync<JobChanged>(c => new RegisterJob(c, Samples.Id(name), PeriodicJourney.Periodic(name, "0 0 1 1 *")));
            for (var i = 0; i < 30; i++)
            {
                var child = (await _server.SendAsync<ChildLaunched>(c => new LaunchJob(c, Samples.Id(name), null))).Child!.Value;
                await PurgeAsync(child.Id);
            }
        }));
        await _server.EventuallyAsync(s => s.Evaluations.All(e => e.Terminal) ? "all" : null, "no evaluation is left");
    }

    [Fact]
    public async Task The_first_command_for_a_job_after_a_restore_is_carried_out()
    {
        await RegisterAsync("web");
        var saved = await SaveAsync();
        await PurgeAsync("web");
        await _server.EventuallyAsync(s => s.FindJobRecord(Samples.Id("web")) is null ? "gone" : null, "the job is forgotten");

        // The job's actor knows of no event.
        await Assert.ThrowsAsync<InvalidOperationException>(() => PurgeAsync("web"));
        await _server.SendAsync<CommandAccepted>(c => new RestoreRegion(c, saved));

        // The log takes changes again.
        await RegisterAsync("other");

        await _server.SendAsync<JobChanged>(c => new RegisterJob(c, Samples.Id("web"), Samples.Service("web", cpu: 200)));
    }

    [Fact]
    public async Task After_a_restore_a_connected_node_is_as_its_client_says_now()
    {
        var node = Samples.Node("changing");
        await using (var before = await FakeClient.ConnectAsync(_server.Link, node with { NodeClass = "saved" }))
            await before.WelcomeAsync();
        var saved = await SaveAsync();
        await using var client = await FakeClient.ConnectAsync(_server.Link, node with { NodeClass = "present" });
        await client.WelcomeAsync();

        await _server.SendAsync<CommandAccepted>(c => new RestoreRegion(c, saved));

        await _server.EventuallyAsync(s => s.RestoredIndex > 0 && s.FindNode(node.Id) is { NodeClass: "present" } known ? known : null, "the node has its present class");
        Assert.False(client.Ended);
    }

    [Fact]
    public async Task Garbage_is_collected_while_the_region_is_restored()
    {
        for (var i = 0; i < 50; i++)
            await RegisterAsync($"job-{i}");
        var saved = await SaveAsync();
        for (var i = 0; i < 3; i++)
        {
            var restored = _server.SendAsync<CommandAccepted>(c => new RestoreRegion(c, saved));
            do
            {
                await _server.Operations.CollectGarbageAsync(CancellationToken.None).WaitAsync(TestServer.Patience);
            }
            while (!restored.IsCompleted);
            await restored;
        }
    }

    private Task<JobChanged> RegisterAsync(string name) => _server.SendAsync<JobChanged>(c => new RegisterJob(c, Samples.Id(name), Samples.Service(name)));

    private Task<JobChanged> PurgeAsync(string name) => _server.SendAsync<JobChanged>(c => new DeregisterJob(c, Samples.Id(name), Purge: true));

    private async Task<IReadOnlyList<SavedChunk>> SaveAsync()
    {
        await using var backup = await _server.Operations.SaveStateAsync(CancellationToken.None);
        var bytes = new MemoryStream();
        await backup.Content.CopyToAsync(bytes);
        return StateBackups.Read(bytes.ToArray()).State;
    }
}
