using System.Diagnostics;
using System.Text.Json.Nodes;
using Actors.Testing;

namespace Actors.Releases.Tests;

/// <summary>An agent on a copy of the region that a release stored, which has one thing of every kind.</summary>
internal sealed class StoredRegion : IAsyncDisposable
{
    /// <summary>
    /// Tests that open stored regions run one at a time, because the stored allocations have fixed ports. Restores wait for their turn too:
    /// beside the recovery of a region, which starts restic for every volume, they miss their deadlines on a slow machine.
    /// </summary>
    public const string Collection = "Stored regions";

    // The agent restarts dozens of tasks while it builds the description of its API, which took over 30 s on busy cores.
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(4);

    private readonly TemporaryFolder _folder = new();
    private PbmProcess? _agent;

    private StoredRegion(string address) => Api = new AgentApi(address, timeout: Timeout);

    public AgentApi Api { get; }

    /// <summary>A token with all rights.</summary>
    public string Token { get; private set; } = "";

    /// <returns>The folder with the release's data and the scripts that check it.</returns>
    public static async Task<string> UnpackAsync(string release, TemporaryFolder folder)
    {
        using var tar = Process.Start("tar", ["-xzf", Path.Combine(AppContext.BaseDirectory, "Stored", release + ".tar.gz"), "-C", folder.Path]);
        await tar.WaitForExitAsync();
        Assert.Equal(0, tar.ExitCode);
        return folder.At(release);
    }

    /// <exception cref="InvalidOperationException">The agent did not become ready; the message has its output.</exception>
    public static async Task<StoredRegion> OpenAsync(string release)
    {
        var port = FreePorts.TakeRow(4);
        var region = new StoredRegion($"127.0.0.1:{port}");
        try
        {
            var folder = await UnpackAsync(release, region._folder);
            region.Token = (string)JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(folder, "manifest.json")))!["token"]!;
            region.Api.Http.DefaultRequestHeaders.Add("X-Nomad-Token", region.Token);
            region._agent = PbmProcess.Start(
                "agent", "-config", Path.Combine(folder, "agent.hocon"), "-client", "-data-dir", Path.Combine(folder, "single", "data"),
                "-http-port", $"{port}", "-rpc-port", $"{port + 1}", "-cluster-port", $"{port + 2}", "-raft-port", $"{port + 3}");
            await region.Api.ReadyAsync(nodes: 1, Timeout);
            return region;
        }
        catch (TimeoutException e)
        {
            var output = region._agent?.Output;
            await region.DisposeAsync();
            throw new InvalidOperationException($"the agent did not become ready; it wrote:\n{output}", e);
        }
    }

    public async ValueTask DisposeAsync()
    {
        Api.Dispose();
        if (_agent is not null)
        {
            await _agent.StopAsync(); // With its tasks: the configuration says so.
            await _agent.DisposeAsync();
        }

        _folder.Dispose();
    }
}
