using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Log;
using Actors.Contracts.Operators;
using Actors.Server.Storage;
using Actors.Server.Tests.Hosting;
using Actors.Server.Tests.Link;
using Actors.State;
using Actors.Testing;
using Xunit;

namespace Actors.Server.Tests.Journeys;

public sealed class RestoreJourney
{
    [Fact]
    public async Task A_running_region_goes_back_to_a_saved_state_and_works_on_from_there()
    {
        await using var server = await TestServer.StartAsync();
        await using var client = await FakeClient.ConnectAsync(server.Link, Samples.Node("client-1"));
        await client.WelcomeAsync();
        await RegisterAsync(server, "kept");
        var kept = Assert.Single(await client.RunningAsync(1));
        var saved = await SaveAsync(server);
        await RegisterAsync(server, "lost");
        await RegisterAsync(server, "kept", cpu: 200);
        await client.RunningAsync(1, "lost");

        var index = (await server.SendAsync<CommandAccepted>(c => new RestoreRegion(c, saved))).Index;

        Assert.Null(server.Region.State.FindJob(Samples.Id("lost")));
        Assert.Equal(0ul, server.Region.State.FindJob(Samples.Id("kept"))!.Job.Version);
        Assert.Equal(index, server.Region.State.RestoredIndex);
        await client.EventuallyAsync(() => client.Desired.Values.All(a => a.JobId == "kept") && client.Desired.ContainsKey(AllocationId.Parse(kept.Id)) ? client : null, "only what was saved is desired");

        // The version that is registered next has the number of one that is gone.
        await RegisterAsync(server, "kept", cpu: 300);
        await RegisterAsync(server, "new");
        await client.RunningAsync(1, "new");
        await client.EventuallyAsync(() => client.Jobs.TryGetValue((Samples.Id("kept"), 1), out var job) && job.TaskGroups[0].Tasks[0].Resources!.CpuMhz == 300 ? job : null, "the client has the new version");
    }

    [Fact]
    public async Task A_new_region_continues_above_a_restored_state_also_after_a_restart()
    {
        const ulong LostIndex = 5_000_000_000;
        var saved = SaveEmptyState(LostIndex);
        var server = await TestServer.StartAsync();

        await server.SendAsync<CommandAccepted>(c => new RestoreRegion(c, saved));
        var registered = await server.SendWhenAvailableAsync<JobChanged>(c => new RegisterJob(c, Samples.Id("web"), Samples.Service("web")));
        await server.StopAsync();
        await using var restarted = await TestServer.StartAsync(dataDir: server.DataDir);

        Assert.InRange(registered.Index, LostIndex + 1, LostIndex + 10);
        Assert.Equal(registered.Index, restarted.Region.State.FindJob(Samples.Id("web"))!.Job.CreateIndex);
        Assert.Equal(LostIndex + 1, restarted.Region.State.RestoredIndex);
    }

    [Fact]
    public async Task The_first_read_after_a_restore_is_answered_when_the_region_has_skipped_the_restored_indexes()
    {
        await using var server = await TestServer.StartAsync();
        var replica = server.Region.Replica;
        var lostIndex = replica.State.Index + 100;
        var restored = await server.SendAsync<CommandAccepted>(c => new RestoreRegion(c, SaveEmptyState(lostIndex)));

        // One term begins only to skip the indexes, and ends at once.
        await replica.WaitForIndexAsync(restored.Index + 1).WaitAsync(TestServer.Patience);
        var state = await Eventually.Despite<RegionUnavailableException>().BecomesAsync(
            () => replica.ReadConsistentAsync(), _ => true, "a read is answered", TestServer.Patience);

        Assert.True(state.Index > lostIndex, $"The read was answered at index {state.Index}.");
        await RegisterAsync(server, "web");
    }

    private static List<SavedChunk> SaveEmptyState(ulong index)
    {
        var advanced = new LogEntry(1, TermStarted.LogPersistenceId, 1, new IndexAdvanced(index, DateTimeOffset.UnixEpoch));
        var state = RegionState.Empty.Apply([advanced], out _);
        return [.. state.ToChunks().Select(chunk => new SavedChunk(chunk.Manifest, chunk.Payload))];
    }

    private static Task<JobChanged> RegisterAsync(TestServer server, string job, int cpu = 100) =>
        server.SendAsync<JobChanged>(c => new RegisterJob(c, Samples.Id(job), Samples.Service(job, cpu: cpu)));

    internal static async Task<IReadOnlyList<SavedChunk>> SaveAsync(TestServer server)
    {
        await using var backup = await server.Operations.SaveStateAsync(CancellationToken.None);
        var bytes = new MemoryStream();
        await backup.Content.CopyToAsync(bytes);
        return StateBackups.Read(bytes.ToArray()).State;
    }
}
