using Actors.Testing;

namespace Actors.Journey.Fixtures;

/// <summary>A Docker engine in the network of each test host. The machine's own engine could not pull from their agents.</summary>
internal sealed class HostEngines : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new("pbm-engines-");
    private readonly List<PbmProcess> _engines = [];

    public HostEngines(TestHosts hosts)
    {
        for (var host = 0; host < hosts.Count; host++)
        {
            var root = _folder.At($"{host}");
            var (program, arguments) = hosts.InNetworkOf(host, "dockerd", "--data-root", $"{root}/data", "--exec-root", $"{root}/exec", "--pidfile", $"{root}/pid", "--host", Socket(host));
            _engines.Add(PbmProcess.StartProgram(program, arguments));
        }
    }

    public string Socket(int host) => $"unix://{_folder.At($"{host}")}.sock";

    public async ValueTask DisposeAsync()
    {
        foreach (var (host, engine) in _engines.Index())
        {
            await BaseImage.RunAsync("bash", "-c", $"docker --host {Socket(host)} ps --all --quiet | xargs --no-run-if-empty docker --host {Socket(host)} rm --force");
            await engine.StopAsync();
            await engine.DisposeAsync();
        }

        _folder.Dispose();
    }
}
