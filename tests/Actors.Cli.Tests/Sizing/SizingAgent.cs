using Actors.Testing;

namespace Actors.Cli.Tests.Sizing;

/// <summary>An agent that can be restarted on its data.</summary>
internal sealed class SizingAgent : IAsyncDisposable
{
    public const string ClientSettings = """cloud-metadata = "", firewall = false, services.enabled = false, stop-tasks-on-shutdown = true""";

    private RunningAgent? _running;

    public TemporaryFolder Folder { get; } = new("sizing-");

    public int[] Ports { get; } = FreePorts.Take(3);

    public AgentApi Api => _running!.Api;

    public string Log => _running!.Process.Output;

    public async Task StartAsync(string serverSettings)
    {
        await StopAsync();
        await File.WriteAllTextAsync(Folder.At("agent.hocon"), $"actors.client {{ {ClientSettings} }}\nactors.server {{ {serverSettings} }}");
        _running = await RunningAgent.StartAsync(Folder.At("data"), Ports, "-config", Folder.At("agent.hocon"));
    }

    /// <summary>Repeats a command until it prints a text.</summary>
    public async Task SaysAsync(string text, params string[] command)
    {
        var environment = new Dictionary<string, string> { ["NOMAD_ADDR"] = $"http://{Api.Address}" };
        await Eventually.BecomesAsync(
            () => PbmRun.InProcessAsync(command, environment: environment),
            run => run.Output.Contains(text, StringComparison.Ordinal),
            $"pbm {string.Join(' ', command)} says {text}",
            TimeSpan.FromMinutes(2));
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Folder.Dispose();
    }

    private async Task StopAsync()
    {
        if (_running is not { } running) return;
        _running = null;
        await using (running) await running.Process.StopAsync(RunningAgent.Patience);
    }
}
