using System.Text.RegularExpressions;
using Actors.Testing;

namespace Actors.Journey.Fixtures;

/// <summary>The solution in <c>samples/notes</c>, and how tests deploy it.</summary>
internal static partial class SampleSolution
{
    private static readonly TimeSpan BuildLimit = TimeSpan.FromMinutes(10);

    public static string CopyTo(string folder) => Copy(Path.Combine(AppContext.BaseDirectory, "notes"), folder);

    /// <returns>The folder with the copy.</returns>
    public static string Copy(string sample, string folder)
    {
        foreach (var file in Directory.EnumerateFiles(sample, "*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(folder, Path.GetRelativePath(sample, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target, overwrite: true);
        }

        return folder;
    }

    public static async Task<RunningAgent> StartAgentAsync(TemporaryFolder folder)
    {
        await File.WriteAllTextAsync(folder.At("agent.hocon"), "actors.client.cloud-metadata = \"\"");
        return await RunningAgent.StartAsync(folder.At("data"), null, "-config", folder.At("agent.hocon"));
    }

    /// <summary>Deploys a folder, and returns what <c>pbm up</c> wrote.</summary>
    /// <param name="baseImage">The base of container images, or null when none is built.</param>
    public static async Task<string> UpAsync(RunningAgent agent, string folder, string? baseImage, params string[] flags)
    {
        var environment = CheapBuilds.With([new("NOMAD_ADDR", $"http://127.0.0.1:{agent.Ports[0]}")]);
        if (baseImage is not null)
            environment["ContainerBaseImage"] = baseImage;
        var (exitCode, output) = await PbmProcess.RunAsync(["up", "-yes", .. flags, folder], environment, BuildLimit);
        Assert.True(exitCode == 0, output);
        return output;
    }

    /// <summary>Asks the address that <c>pbm up</c> printed.</summary>
    public static async Task<string> ReadAsync(string output)
    {
        // The command waits only 25 s for a node's proxy to start.
        var url = new Uri(Address().Match(output).Value);
        await Eventually.IsSoAsync(() => TcpPorts.CanConnectAsync(url.Host, url.Port), $"{url} accepts connections", RunningAgent.Patience);
        using var http = new HttpClient();
        return await http.GetStringAsync(url);
    }

    [GeneratedRegex(@"http://\S+:\d+")]
    private static partial Regex Address();
}
