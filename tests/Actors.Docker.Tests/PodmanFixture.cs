using System.Diagnostics;
using Actors.Testing;
using Docker.DotNet;
using Xunit;

namespace Actors.Docker.Tests;

/// <summary>Podman's service with a store of its own.</summary>
public sealed class PodmanFixture : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new("actors-podman-");
    private Process? _service;

    public string Socket => _folder.At("podman.sock");

    public string[] Global => ["--root", _folder.At("root"), "--runroot", _folder.At("run"), "--tmpdir", _folder.At("tmp")];

    public DockerClient Client { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        var configuration = _folder.At("containers.conf");
        // The surroundings of a test may not be allowed to raise limits to Podman's own.
        await File.WriteAllTextAsync(configuration, """
            [containers]
            default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
            [engine]
            cgroup_manager = "cgroupfs"
            events_logger = "file"
            runtime = "runc"
            """);
        var start = new ProcessStartInfo("podman", [.. Global, "system", "service", "--time", "0", $"unix://{Socket}"]) { RedirectStandardError = true, RedirectStandardOutput = true };
        start.Environment["CONTAINERS_CONF"] = configuration;
        // Its log entries have this time zone's offset.
        start.Environment["TZ"] = "Asia/Kolkata";
        _service = Process.Start(start)!;
        var output = new System.Text.StringBuilder();
        _service.ErrorDataReceived += (_, line) => { lock (output) output.AppendLine(line.Data); };
        _service.BeginErrorReadLine();
        _service.BeginOutputReadLine();
        Client = new DockerClientBuilder().WithEndpoint(new Uri($"unix://{Socket}")).Build();
        var until = DateTime.UtcNow.AddMinutes(3);
        while (!await EngineFixture.AnswersAsync(Client))
        {
            string said;
            lock (output) said = output.ToString();
            Assert.True(!_service.HasExited && DateTime.UtcNow < until, $"podman does not answer: {said}");
            await Task.Delay(50);
        }

        // The first answer is slow: it looks at the whole machine.
        await Client.System.GetSystemInfoAsync();
        await Images.EnsureBusyboxAsync(Client, "docker.io/actors-test/busybox:1");
    }

    public async Task DisposeAsync()
    {
        Client.Dispose();
        if (_service is { HasExited: false })
        {
            using (var kill = Process.Start("kill", ["-TERM", _service.Id.ToString()])) await kill.WaitForExitAsync();
            await _service.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(2));
        }

        await RegistryAgent.TryAsync("podman", [.. Global, "rm", "--all", "--force", "--time", "0"]);

        // Monitors of containers mount the store again to clean up, and those of commands stay for five minutes.
        await Eventually.Despite<IOException>().IsSoAsync(
            async () =>
            {
                string[] monitors = [.. Directory.EnumerateDirectories("/proc").Where(UsesStore).Select(process => Path.GetFileName(process))];
                if (monitors.Length > 0)
                    await RegistryAgent.TryAsync("kill", ["-KILL", .. monitors]);
                else
                    _folder.Dispose();
                return monitors.Length == 0;
            },
            "Podman's store is deleted",
            TimeSpan.FromMinutes(1));
    }

    private bool UsesStore(string process)
    {
        try
        {
            return File.ReadAllText(Path.Combine(process, "cmdline")).Contains(_folder.Path, StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }
}
