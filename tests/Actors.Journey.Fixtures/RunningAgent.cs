using Actors.Testing;

namespace Actors.Journey.Fixtures;

/// <summary>An agent in a process of its own, ready, on free ports.</summary>
internal sealed class RunningAgent : IAsyncDisposable
{
    /// <summary>Guards against hanging. On a busy machine, each process may need 20 s to start.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(4);

    private RunningAgent(PbmProcess process, IReadOnlyList<int> ports)
    {
        Process = process;
        Ports = ports;
        Api = new AgentApi($"127.0.0.1:{ports[0]}", timeout: Patience);
    }

    public PbmProcess Process { get; }

    /// <summary>HTTP, rpc, cluster.</summary>
    public IReadOnlyList<int> Ports { get; }

    public AgentApi Api { get; }

    public static async Task<RunningAgent> StartAsync(string dataDir, IReadOnlyList<int>? ports = null, params string[] more)
    {
        ports ??= FreePorts.Take(3);
        var process = PbmProcess.Start([
            "agent", "-dev", "-data-dir", dataDir, "-node-name", "journey",
            "-http-port", $"{ports[0]}", "-rpc-port", $"{ports[1]}", "-cluster-port", $"{ports[2]}", .. more]);
        var agent = new RunningAgent(process, ports);
        try
        {
            // After a restart, the API shows the node as ready before it has connected again. The agent writes this line only then.
            await Eventually.IsSoAsync(
                () => Task.FromResult(process.Output.Contains("Actors agent started", StringComparison.Ordinal)), "the agent has started", Patience);
            await agent.Api.ReadyAsync(nodes: 1, Patience);
            return agent;
        }
        catch (TimeoutException e)
        {
            await agent.DisposeAsync();
            throw new InvalidOperationException($"the agent did not become ready; it wrote:\n{process.Output}", e);
        }
    }

    /// <summary>Runs a command against it.</summary>
    public Task<(int ExitCode, string Output)> PbmAsync(params string[] args) =>
        PbmProcess.RunAsync(args, new Dictionary<string, string> { ["NOMAD_ADDR"] = $"http://127.0.0.1:{Ports[0]}" }, Patience);

    /// <summary>Stops a job and waits until its tasks have ended. An agent that is killed leaves them running.</summary>
    public async Task StopJobAsync(string job)
    {
        var (exitCode, output) = await PbmAsync("stop", "-yes", job);
        Assert.True(exitCode == 0, output);
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => (await Api.AllocationsAsync(job)).All(a => (string)a["ClientStatus"]! is "complete" or "failed" or "lost"),
            $"the tasks of {job} have ended",
            Patience);
    }

    public async ValueTask DisposeAsync()
    {
        Api.Dispose();
        await Process.DisposeAsync();
    }
}
