using System.Net;
using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cluster.Tests;

/// <summary>The disks of two Raft servers go back in time, and the third one keeps what they have lost.</summary>
[Needs(Need.Programs, Need.Night)]
public sealed class RestoredMajoritySpec : IAsyncLifetime
{
    private const int Newer = 2;
    private const string Divergence = "changes that the other servers have lost";

    private static readonly int[] Restored = [0, 1];

    private readonly ThreeServers _region = new() { WithoutDatabase = true, Clients = 0 };

    public Task InitializeAsync() => _region.InitializeAsync();

    public Task DisposeAsync() => _region.DisposeAsync();

    [Fact]
    public async Task The_server_with_the_other_history_stays_out_until_its_log_is_moved_away()
    {
        foreach (var server in Restored)
            await CopyDiskAsync(server);
        for (var i = 0; i < 10; i++)
            await WriteAsync(Newer, $"lost-{i}");
        await _region.Servers[Newer].GetWhenAvailableAsync("/v1/namespace/lost-9");
        await Task.WhenAll(Enumerable.Range(0, 3).Select(_region.KillServerAsync));
        foreach (var server in Restored)
        {
            Directory.Delete(_region.DataOf(server), recursive: true);
            Directory.Move(CopyOf(server), _region.DataOf(server));
            _region.StartServer(server);
        }

        await WriteAsync(0, "after");
        Assert.Contains(Divergence, await RunUntilItStopsAsync(), StringComparison.Ordinal);
        Assert.Contains(Divergence, await RunUntilItStopsAsync(), StringComparison.Ordinal);

        var log = Path.Combine(_region.DataOf(Newer), "server", "raft");
        Directory.Move(log, $"{log}-kept");
        _region.StartServer(Newer);
        await _region.WaitForMembersAsync();
        await _region.Servers[Newer].GetWhenAvailableAsync("/v1/namespace/after");
        using var lost = await _region.Servers[Newer].Http.GetAsync("/v1/namespace/lost-9");
        Assert.Equal(HttpStatusCode.NotFound, lost.StatusCode);
    }

    private string CopyOf(int server) => $"{_region.DataOf(server)}-copy";

    private async Task CopyDiskAsync(int server)
    {
        await _region.Process(server).PauseAsync();
        await using var copying = PbmProcess.StartProgram("cp", ["-a", _region.DataOf(server), CopyOf(server)]);
        Assert.Equal(0, await copying.EndAsync(TimeSpan.FromMinutes(1)));
        await _region.Process(server).ResumeAsync();
    }

    private Task WriteAsync(int server, string name) => Eventually.DespiteHttpErrors.IsSoAsync(
        async () => await _region.Servers[server].PutAsync($"/v1/namespace/{name}", new JsonObject { ["Name"] = name }) is not null,
        $"{name} is written",
        TimeSpan.FromMinutes(3));

    /// <returns>The server's output.</returns>
    private async Task<string> RunUntilItStopsAsync()
    {
        _region.StartServer(Newer);
        await _region.Process(Newer).EndAsync(TimeSpan.FromMinutes(3));
        return _region.Process(Newer).Output;
    }
}
