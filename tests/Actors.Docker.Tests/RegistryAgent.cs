using System.Diagnostics;
using Actors.Testing;
using Xunit;

namespace Actors.Docker.Tests;

/// <summary>A region of one agent that stores images, and the programs that use it.</summary>
internal sealed class RegistryAgent : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new("registry-");
    private readonly int[] _ports = FreePorts.Take(3);
    private PbmProcess _process = null!;

    public AgentApi Api { get; private set; } = null!;

    /// <summary>The region as a registry: <c>host:port</c>.</summary>
    public string Address => $"127.0.0.1:{_ports[0]}";

    public string Output => _process.Output;

    public string Folder => _folder.Path;

    /// <summary>Starts an agent.</summary>
    /// <param name="settings">HOCON below <c>actors</c>.</param>
    public static async Task<RegistryAgent> StartAsync(string settings = "")
    {
        var agent = new RegistryAgent();
        await File.WriteAllTextAsync(agent._folder.At("agent.hocon"), $"actors {{ client.cloud-metadata = \"\"\n{settings}\n}}");
        agent._process = PbmProcess.Start([
            "agent", "-dev", "-config", agent._folder.At("agent.hocon"), "-data-dir", agent._folder.At("data"), "-resolve-tags",
            "-http-port", $"{agent._ports[0]}", "-rpc-port", $"{agent._ports[1]}", "-cluster-port", $"{agent._ports[2]}"]);
        agent.Api = new AgentApi(agent.Address);
        return agent;
    }

    public Task<(int ExitCode, string Output)> PbmAsync(string token, params string[] arguments) =>
        PbmProcess.RunAsync(arguments, new Dictionary<string, string> { ["NOMAD_ADDR"] = $"http://{Address}", ["NOMAD_TOKEN"] = token }, TimeSpan.FromMinutes(5));

    /// <summary>Runs a program that must succeed.</summary>
    public static async Task<string> RunAsync(string program, params string[] arguments)
    {
        var (exitCode, output) = await TryAsync(program, arguments);
        Assert.True(exitCode == 0, $"{program} {string.Join(' ', arguments)}: {output}");
        return output;
    }

    public static async Task<(int ExitCode, string Output)> TryAsync(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true, RedirectStandardInput = true })!;
        process.StandardInput.Close();
        var (output, errors) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(8));
        return (process.ExitCode, (await output + await errors).Trim());
    }

    public async ValueTask DisposeAsync()
    {
        await _process.StopAsync();
        await _process.DisposeAsync();
        Api.Dispose();
        _folder.Dispose();
    }
}
