using System.Diagnostics;
using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Faults;
using Actors.Testing.Tiers;
using Xunit.Abstractions;

namespace Actors.Cluster.Tests;

/// <summary>Three servers without a database, of which some cannot store anything for a long time.</summary>
[Needs(Need.Root, Need.Programs, Need.Night)]
public sealed class FullDiskSpec(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Noticed = "This server cannot store the region's log";

    private static readonly TimeSpan Within = TimeSpan.FromMinutes(4);

    private readonly ThreeServers _region = new() { WithoutDatabase = true, Clients = 0, DiskMegabytes = 200 };

    public Task InitializeAsync() => _region.InitializeAsync();

    public async Task DisposeAsync()
    {
        output.WriteLine(_region.Output);
        await _region.DisposeAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_others_take_over_the_jobs_of_a_server_whose_disk_stays_full_until_it_has_room_again(bool isNew)
    {
        var leader = await _region.LeaderAsync(askedOf: 0);
        var (full, other) = ((leader + 1) % 3, _region.Servers[(leader + 2) % 3]);
        if (isNew)
        {
            await _region.KillServerAsync(full);
            Directory.Delete(Path.Combine(_region.DataOf(full), "server"), recursive: true);
        }

        await _region.FillDiskAsync(full);
        if (isNew)
            _region.StartServer(full);
        await WriteUntilNoticedAsync(other, [full]);

        // Each server has some of so many.
        await Task.WhenAll(Enumerable.Range(0, 24).Select(i => Eventually.DespiteHttpErrors.IsSoAsync(
            async () => await other.PutAsync("/v1/jobs", Job($"job-{i}")) is not null, $"job-{i} is accepted", Within)));

        _region.EmptyDisk(full);
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => (await other.GetAsync("/v1/operator/autopilot/health"))["Servers"]!.AsArray() is { Count: 3 } all && all.All(s => (bool)s!["Healthy"]! && (bool)s["Voter"]!),
            "three servers are healthy",
            Within);
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => (await _region.Servers[full].GetAsync("/v1/jobs?prefix=job-")).AsArray().Count == 24, "the server has what it missed", Within);
    }

    [Fact]
    public async Task Servers_whose_disks_are_all_full_still_answer_reads()
    {
        for (var i = 0; i < 3; i++)
            await _region.FillDiskAsync(i);
        await WriteUntilNoticedAsync(_region.Servers[0], [0, 1, 2]);

        // Longer than a server waits before it gives its jobs to others.
        var watch = Stopwatch.StartNew();
        while (watch.Elapsed < TimeSpan.FromSeconds(30))
        {
            foreach (var server in _region.Servers)
                await server.GetAsync("/v1/jobs?stale=true");
            await Task.Delay(100);
        }
    }

    /// <summary>What is written at first may still fit into files that are there.</summary>
    private Task WriteUntilNoticedAsync(AgentApi api, int[] full)
    {
        var number = 0;
        return Eventually.DespiteHttpErrors.Or<OperationCanceledException>().IsSoAsync(
            async () =>
            {
                if (full.All(i => _region.Process(i).Output.Contains(Noticed, StringComparison.Ordinal)))
                    return true;
                using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(2));
                using var large = new StringContent(Job($"large-{number++}", new string('x', 500_000)).ToJsonString());
                await api.Http.PutAsync("/v1/jobs", large, patience.Token);
                return false;
            },
            "the servers notice that their disks are full",
            Within);
    }

    private static JsonObject Job(string name, string note = "")
    {
        var job = AcknowledgedWrites.Job(name, count: 0);
        job["Job"]!["Meta"] = new JsonObject { ["note"] = note };
        return job;
    }
}
