using System.Text.Json.Nodes;
using Actors.Cli.Tests.Agents;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Deploy;

/// <summary>Two nodes with Docker, and a region that stores BusyBox under the names that the compose files use.</summary>
public sealed class ComposeRegion : IAsyncLifetime
{
    private const string MakeImages = """
        mkdir -p "$1/bin" && cp "$(command -v busybox)" "$1/bin"
        for name in $(busybox --list); do [ -e "$1/bin/$name" ] || ln -s busybox "$1/bin/$name"; done
        tar -C "$1" -c . | docker import -c 'ENV PATH=/bin' - "$2"
        tar -C "$1" -c . | docker import -c 'ENV PATH=/bin' -c 'EXPOSE 7000' - "$2-listener"
        docker save -o "$1.box" "$2"
        docker save -o "$1.listener" "$2-listener"
        docker rmi "$2-listener"
        """;

    private readonly string _base = $"pbm-compose-{Guid.NewGuid():N}";
    private HostEngines _engines = null!;

    internal TwoNodes Nodes { get; private set; } = null!;

    private string MachineFolder => Nodes.Folder.At("shared");

    public async Task InitializeAsync()
    {
        Tier.Require(Need.Engine);
        Nodes = await TwoNodes.CreateAsync();
        _engines = new HostEngines(Nodes.Hosts);
        Directory.CreateDirectory(MachineFolder);
        await File.WriteAllTextAsync(Path.Combine(MachineFolder, "note"), "from the machine\n");
        await Task.WhenAll(StartAsync(0), StartAsync(1), BaseImage.RunAsync("bash", "-euc", MakeImages, "bash", Nodes.Folder.At("image"), _base));
        await Nodes.Api.ReadyAsync(nodes: 2, TwoNodes.Patience);
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => (await Nodes.Api.GetAsync("/v1/nodes")).AsArray().All(node => (bool?)node!["Drivers"]?["docker"]?["Healthy"] == true),
            "both nodes have Docker",
            TwoNodes.Patience);
        var store = new Actors.Deploy.Images.ImageUploader(Nodes.Api.Http.SendAsync, Nodes.Folder.Path);
        foreach (var (name, tag, archive) in new[] { ("box", "latest", "box"), ("postgres", "17", "box"), ("listener", "latest", "listener") })
            await store.PushAsync($"default/{name}", tag, await Actors.Deploy.Images.ImageArchive.ReadAsync(Nodes.Folder.At($"image.{archive}"), default), default);
    }

    public async Task DisposeAsync()
    {
        await Nodes.DisposeAsync();
        await _engines.DisposeAsync();
        await BaseImage.RunAsync("docker", "rmi", "--force", _base);
    }

    /// <summary>Starts the agent of a node, after killing the one that runs.</summary>
    public Task StartAsync(int node) => Nodes.StartAsync(node, $"""
        client.drivers.docker.endpoint = "{_engines.Socket(node)}"
        {(node == 0 ? "" : $"client.host-volumes.shared.path = \"{MachineFolder}\"")}
        """);

    /// <summary>A copy of a folder in <c>ComposeFiles</c>.</summary>
    public string Copy(string name) => SampleSolution.Copy(Path.Combine(AppContext.BaseDirectory, "Deploy", "ComposeFiles", name), Nodes.Folder.At(name));

    internal Task<PbmRun> TryUpAsync(string folder, IReadOnlyList<string> arguments, params (string Name, string Value)[] variables) =>
        RunAsync(folder, ["up", .. arguments], variables);

    internal Task<PbmRun> RunAsync(string folder, IReadOnlyList<string> arguments, params (string Name, string Value)[] variables) => PbmRun.InProcessAsync(
        [.. arguments],
        environment: variables.Concat([("NOMAD_ADDR", $"http://{Nodes.Api.Address}"), ("BASE", _base), ("MACHINE_FOLDER", MachineFolder)]).ToDictionary(),
        workingDirectory: folder);

    /// <summary>Deploys, and returns what <c>pbm up</c> wrote.</summary>
    public async Task<string> UpAsync(string folder, IReadOnlyList<string> arguments, params (string Name, string Value)[] variables)
    {
        var run = await TryUpAsync(folder, ["-yes", .. arguments], variables).WaitAsync(TwoNodes.Patience);
        Assert.True(run.ExitCode == 0, run.Output + run.Error);
        return run.Output;
    }

    public async Task<List<JsonNode>> RunningAsync(string job) =>
        [.. (await Nodes.Api.AllocationsAsync(job)).Where(allocation => (string?)allocation["DesiredStatus"] == "run").OrderBy(allocation => (string?)allocation["Name"], StringComparer.Ordinal)];

    /// <summary>Waits until the first instance of a service has written a text, and returns all that it wrote.</summary>
    public async Task<string> OutputAsync(string job, string service, string last)
    {
        var allocation = (await RunningAsync(job)).First(candidate => (string?)candidate["TaskGroup"] == service);
        return await Eventually.DespiteHttpErrors.BecomesAsync(
            () => Nodes.OutputAsync(allocation, service),
            text => text.Contains(last, StringComparison.Ordinal),
            $"{service} has written \"{last}\"",
            TwoNodes.Patience);
    }

    /// <summary>Waits until a public port of a node answers with a text.</summary>
    public async Task AnswersAsync(int node, int port, string path, string expected)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await Eventually.DespiteHttpErrors.BecomesAsync(
            () => http.GetStringAsync(new Uri($"http://{Nodes.Hosts.Address(node)}:{port}{path}")),
            text => text == expected,
            $"port {port} answers {expected}",
            TwoNodes.Patience);
    }

    /// <summary>Everything that a reader of the job sees: all its versions, and the text of the last one.</summary>
    public async Task<string> StoredAsync(string job)
    {
        var version = (await Nodes.Api.GetAsync($"/v1/job/{job}"))["Version"];
        return $"{await Nodes.Api.GetAsync($"/v1/job/{job}/versions")}{await Nodes.Api.GetAsync($"/v1/job/{job}/submission?version={version}")}";
    }
}
