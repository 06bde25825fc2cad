using System.Text.Json.Nodes;
using Actors.Testing;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Compose;

/// <summary>Deploys compose projects on three machines. Each has a folder and a job of its name.</summary>
public abstract class ComposeCase(ComposeRegion region, ITestOutputHelper log) : IClassFixture<ComposeRegion>, IAsyncLifetime
{
    protected static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    private readonly TemporaryFolder _folder = new("compose-");

    protected ComposeRegion Region => region;

    public Task InitializeAsync() => region.ImportImagesAsync();

    public Task DisposeAsync()
    {
        _folder.Dispose();
        return Task.CompletedTask;
    }

    /// <summary>A shell command that serves a text.</summary>
    protected static string Serve(string text, string port = "80") => $"echo {text} > /tmp/index.html; exec httpd -f -p {port} -h /tmp";

    /// <summary>The keys of a service that runs a shell command, and stops at once.</summary>
    protected static string Shell(string command, string image = ComposeRegion.Image) =>
        $"image: '{image}', command: [sh, -c, \"{command}\"], stop_signal: SIGKILL";

    protected string Write(string project, string name, string text)
    {
        var path = _folder.At(project, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }

    /// <param name="services">One line for each.</param>
    protected void WriteServices(string project, params string[] services) =>
        Write(project, "compose.yaml", $"services:\n  {string.Join("\n  ", services)}\nvolumes: {{ data: {{}} }}\n");

    protected Task<string> UpAsync(string project, params string[] options) => PbmAsync(["up", "-yes", .. options, _folder.At(project)]);

    protected async Task<string> PbmAsync(params string[] arguments)
    {
        var (code, output) = await PbmProcess.RunAsync(arguments, region.User, Patience);
        log.WriteLine($"{DateTime.UtcNow:T} $ pbm {string.Join(' ', arguments)}\n{output}");
        Assert.True(code == 0, $"pbm {string.Join(' ', arguments)} ended with {code}:\n{output}");
        return output;
    }

    /// <summary>Repeats a command until it writes a text.</summary>
    protected Task<string> UntilSaysAsync(string text, params string[] arguments) => Eventually.BecomesAsync(
        async () => (await PbmProcess.RunAsync(arguments, region.User, Patience)).Output,
        output => output.Contains(text, StringComparison.Ordinal),
        $"pbm {string.Join(' ', arguments)} says \"{text}\"",
        Patience);

    protected async Task<string> AskAsync(int port)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromMinutes(1) };
        return (await http.GetStringAsync(new Uri($"http://{region.Address(1)}:{port}/"))).Trim();
    }

    /// <summary>The allocations of a job that have not ended, in the order of their names.</summary>
    protected async Task<List<JsonNode>> ListLiveAsync(string job) =>
    [
        .. (await region.GetAsync($"/v1/job/{job}/allocations")).AsArray().OfType<JsonNode>()
            .Where(allocation => (string?)allocation["ClientStatus"] is "running" or "pending")
            .OrderBy(allocation => (string?)allocation["Name"], StringComparer.Ordinal),
    ];

    protected Task UntilAsleepAsync(string job) => Eventually.IsSoAsync(async () => (await ListLiveAsync(job)).Count == 0, $"{job} sleeps", Patience);
}
