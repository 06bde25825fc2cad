using System.Diagnostics;
using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit.Abstractions;

namespace Actors.Sdk.Tests;

/// <summary>The sample service against three servers, each in a process of its own.</summary>
[Needs(Need.Programs, Need.Night)]
public sealed class SampleServiceTests(ITestOutputHelper output) : IAsyncLifetime
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly ThreeServers _cluster = new();
    private PbmProcess? _service;

    public Task InitializeAsync() => _cluster.InitializeAsync();

    public async Task DisposeAsync()
    {
        output.WriteLine($"===== service\n{_service?.Output}\n{_cluster.Output}");
        if (_service is not null)
            await _service.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task It_scales_its_job_while_the_leader_is_killed()
    {
        var url = $"http://127.0.0.1:{FreePorts.Take(1)[0]}";
        _service = PbmProcess.StartProgram("dotnet",
        [
            "exec", Path.Combine(AppContext.BaseDirectory, "dotnet-service.dll"), "--urls", url, "--QueueUrl", url,
            .. _cluster.ClusterAddresses.SelectMany((server, i) => (string[])[$"--Actors:Servers:{i}", server]),
        ]);
        await _cluster.Servers[0].RunningAsync("queue-worker", 1, Patience);
        await Eventually.IsSoAsync(
            () => Task.FromResult(_service.Output.Contains("is healthy with 1 workers", StringComparison.Ordinal)), "the service's job is healthy", Patience);

        var leader = await _cluster.LeaderAsync(askedOf: 0);
        await _cluster.KillServerAsync(leader);
        var killed = Stopwatch.StartNew();
        using var http = new HttpClient { BaseAddress = new Uri(url) };

        // More than the workers can take, or the service would scale down again before all five are seen.
        (await http.PostAsync("/items?count=10000", null)).EnsureSuccessStatusCode();

        var other = _cluster.Servers[(leader + 1) % 3];
        await other.RunningAsync("queue-worker", 5, Patience);
        output.WriteLine($"5 workers ran {killed.Elapsed.TotalSeconds:0.0} s after the leader was killed");

        // Tasks outlive their agents, and must not outlive the test.
        await other.DeleteAsync("/v1/job/queue-worker");
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => (await other.AllocationsAsync("queue-worker")).All(a => (string?)a["ClientStatus"] is "complete" or "failed" or "lost"),
            "the workers have ended",
            Patience);
    }
}
