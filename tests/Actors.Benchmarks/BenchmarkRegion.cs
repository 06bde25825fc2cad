using System.Runtime.InteropServices;
using Actors.Testing;

namespace Actors.Benchmarks;

/// <summary>The servers that are measured, with <c>pbm</c> as it is published: one on SQLite, or three that replicate their log.</summary>
internal sealed class BenchmarkRegion : IAsyncDisposable
{
    private readonly TemporaryFolder _folder;
    private readonly PbmProcess? _single;
    private readonly ThreeServers? _three;

    private BenchmarkRegion(AgentApi api, TemporaryFolder folder, PbmProcess? single = null, ThreeServers? three = null) => (Api, _folder, _single, _three) = (api, folder, single, three);

    public AgentApi Api { get; }

    public string Address => $"http://{Api.Address}";

    /// <summary>The resident memory of the server that has most.</summary>
    public long ResidentBytes => _single?.ResidentBytes ?? Enumerable.Range(0, 3).Max(i => _three!.Process(i).ResidentBytes);

    public string Output => _single?.Output ?? _three!.Output;

    /// <summary>
    /// Starts the servers, and waits until they have a leader. Three servers have program files of their own, as on three machines: pages of files that another
    /// process uses too count as memory of each, and can't be given back.
    /// </summary>
    /// <param name="program">What <see cref="PublishedPbm.MakeAsync"/> made.</param>
    /// <param name="isReplicated">Three servers instead of one.</param>
    /// <param name="machines">Where each of the three servers runs. Default: on this machine, without limits.</param>
    public static async Task<BenchmarkRegion> StartAsync(string program, bool isReplicated, IReadOnlyList<SmallMachine>? machines = null)
    {
        var folder = new TemporaryFolder("actors-bench-");
        if (isReplicated)
        {
            var runtime = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", ".."));
            for (var i = 0; i < 3; i++)
            {
                if (await Shell.RunAsync($"mkdir {folder.At($"{i}")} && cp -r {runtime}/dotnet {runtime}/host {runtime}/shared {folder.At($"{i}")} && cp -r {Path.GetDirectoryName(program)} {folder.At($"{i}", "pbm")}", CancellationToken.None) != 0)
                    throw new InvalidOperationException($"pbm and the runtime in {runtime} can't be copied to {folder.Path}");
            }

            var three = new ThreeServers { WithoutDatabase = true, Clients = 0, Pbm = i => [.. machines?[i].Launcher ?? [], folder.At($"{i}", "dotnet"), "exec", folder.At($"{i}", "pbm", "pbm.dll")] };
            await three.InitializeAsync();
            return new BenchmarkRegion(three.Servers[0], folder, three: three);
        }

        var ports = FreePorts.Take(3);
        var region = new BenchmarkRegion(new AgentApi($"127.0.0.1:{ports[0]}"), folder, PbmProcess.StartProgram(
            program,
            [
                "agent", "-server", "-data-dir", folder.Path, "-bind", "127.0.0.1", "-node-name", "bench",
                "-http-port", $"{ports[0]}", "-rpc-port", $"{ports[1]}", "-cluster-port", $"{ports[2]}", "-log-level", "warn",
            ]));
        await region.Api.ReadyAsync();
        return region;
    }

    /// <summary>The three servers, if there are so many.</summary>
    public ThreeServers Three => _three ?? throw new InvalidOperationException("there is one server");

    public async ValueTask DisposeAsync()
    {
        if (_three is not null)
            await _three.DisposeAsync();
        if (_single is { Running: true })
            await _single.StopAsync();
        if (_single is not null)
            await _single.DisposeAsync();
        Api.Dispose();
        _folder.Dispose();
    }
}
