using System.Formats.Tar;
using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Deploy;

/// <summary>A service writes files with random names to random paths before each ending. Afterwards it has them, or they can be brought back.</summary>
[Needs(Need.Root, Need.Engine, Need.Programs, Need.Night)]
public sealed class EveryEndingJourney : IAsyncLifetime
{
    private const string Job = "endings";

    private static readonly string[] Folders = ["/app", "/tmp", "/etc", "/usr/share/nginx/html", "/var/spool", "/app/temp", "/local", "/alloc/data", ""];
    private static readonly string[] Extensions = ["", ".jpg", ".log", ".jar", ".json", ".tmp"];

    private readonly TemporaryFolder _folder = new("pbm-endings-");
    private readonly List<string> _rows = [];
    private RunningAgent _agent = null!;
    private int _version;

    private string Source => _folder.At(Job);

    public async Task InitializeAsync()
    {
        _agent = await SampleSolution.StartAgentAsync(_folder);
        Directory.CreateDirectory(Source);
        File.Copy("/bin/busybox", Path.Combine(Source, "busybox"));
        File.WriteAllText(Path.Combine(Source, "Dockerfile"), """
            FROM scratch
            COPY busybox /bin/
            RUN ["/bin/busybox", "--install", "-s", "/bin"]
            WORKDIR /app
            EXPOSE 8080
            CMD ["sh", "-c", "[ $V = bad ] && exit 1; trap 'exit 0' TERM; trap 'exit 3' USR1; httpd -f -p 8080 & wait"]
            """);
        await PbmAsync("var", "set", $"nomad/jobs/{Job}", "KEY=first");
    }

    public async Task DisposeAsync()
    {
        await _agent.StopJobAsync(Job);
        await _agent.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task No_ending_of_an_instance_loses_a_file_or_a_row()
    {
        await UpAsync();
        await UpAsync();
        foreach (var ending in Enum.GetValues<Ending>().Except([Ending.DeleteVolume]))
        {
            var files = Folders.Select(folder => $"{folder}/{RandomName()}/{RandomName()}{Random.Shared.GetItems(Extensions, 1)[0]}").ToList();
            _rows.Add($"{ending}");
            await RunAsync($"echo {ending} >> /app/notes.db; for f in {string.Join(' ', files)}; do mkdir -p $(dirname $f); echo $f > $f; done");

            // A plan lets the node look now, instead of within minutes.
            await _agent.PbmAsync("plan", Source);
            var container = await RunAsync("cat /proc/1/stat | cut -d ' ' -f 22");
            await EndAsync(ending);
            await Eventually.IsSoAsync(() => IsReplacedAsync(container), $"the service runs again after {ending}", RunningAgent.Patience);

            var startsAnew = ending is Ending.Purge or Ending.Remove;
            var isRestart = ending is Ending.Crash or Ending.Restart or Ending.Reboot;
            if (!startsAnew) Assert.Equal(string.Join(' ', _rows), await RunAsync("cat /app/notes.db"));
            if (!isRestart) await PbmAsync("files", "restore", "-yes", Job, await FindRunAsync(files[0]));
            await Eventually.IsSoAsync(() => IsReplacedAsync(container), $"the service runs with its files after {ending}", RunningAgent.Patience);
            Assert.Equal(string.Join(' ', [.. files, .. _rows]), await RunAsync($"cat {string.Join(' ', files)} /app/notes.db"));
        }
    }

    [Theory]
    [InlineData(Ending.DeleteVolume)]
    [InlineData(Ending.Remove)]
    public async Task A_deleted_volume_comes_back_unless_it_was_destroyed(Ending ending)
    {
        const string Volume = $"{Job}--{Job}";
        const string Setting = "volume = \"/data\"";
        var file = $"/data/{RandomName()}";
        await UpAsync(Setting);
        await RunAsync($"echo kept > {file}");

        if (ending == Ending.Remove)
        {
            await PbmAsync("remove", "-yes", Job);
            await PbmAsync("remove", "-restore", Job);
        }
        else
        {
            await PbmAsync("stop", "-yes", Job);
            await PbmAsync("volume", "delete", Volume);
            await PbmAsync("volume", "undelete", Volume);
        }

        await UpAsync(Setting);
        Assert.Equal("kept", await RunAsync($"cat {file}"));

        await PbmAsync("stop", "-yes", Job);
        await PbmAsync("volume", "delete", Volume);
        await PbmAsync("volume", "delete", "-destroy", Volume);
        Assert.Empty(Directory.GetFiles(_folder.At("data"), Path.GetFileName(file), SearchOption.AllDirectories));
    }

    [Fact]
    public async Task A_restart_keeps_files_with_odd_names_but_no_process_id()
    {
        await UpAsync();
        await RunAsync("""echo 1 > "$(printf 'a\nb')"; echo 2 > "$(printf 'caf\351')"; echo 3 > server.pid""");
        var container = await RunAsync("cat /proc/1/stat | cut -d ' ' -f 22");

        await EndAsync(Ending.Restart);

        await Eventually.IsSoAsync(() => IsReplacedAsync(container), "the service runs again", RunningAgent.Patience);
        Assert.Equal("1 2", await RunAsync("cat /app/*"));
    }

    private static string RandomName() => Guid.NewGuid().ToString("N")[..8];

    private async Task EndAsync(Ending ending)
    {
        switch (ending)
        {
            case Ending.Crash:
                await _agent.PbmAsync("exec", $"{Job}/{Job}", "kill", "-USR1", "1");
                break;
            case Ending.Restart:
                await PbmAsync("job", "restart", "-yes", Job);
                break;
            case Ending.Reboot:
                await RebootAsync();
                break;
            case Ending.Update:
                await UpAsync();
                break;
            case Ending.Secret:
                await PbmAsync("var", "set", $"nomad/jobs/{Job}", "KEY=second");
                break;
            case Ending.Revert:
                await PbmAsync("job", "revert", Job, "2");
                break;
            case Ending.Undo:
                await PbmAsync("undo", "-yes", Job);
                break;
            case Ending.Rollback:
                WriteSettings("bad", "");
                Assert.Equal(1, (await _agent.PbmAsync("up", "-yes", Source)).ExitCode);
                break;
            case Ending.Stop:
                await PbmAsync("stop", "-yes", Job);
                await PbmAsync("job", "start", Job);
                break;
            case Ending.ScaleToZero:
                await PbmAsync("job", "scale", Job, "0");
                await PbmAsync("job", "scale", Job, "1");
                break;
            case Ending.StopAllocation:
                await PbmAsync("alloc", "stop", await RunAsync("echo $NOMAD_ALLOC_ID"));
                break;
            case Ending.Drain:
                await PbmAsync("node", "drain", "-enable", "-force", "-yes", "-self");
                await PbmAsync("node", "eligibility", "-enable", "-self");
                break;
            case Ending.Purge:
                await PbmAsync("stop", "-yes", "-purge", Job);
                await UpAsync();
                Assert.Contains("was set aside", (await _agent.PbmAsync("doctor")).Output, StringComparison.Ordinal);
                break;
            case Ending.Remove:
                await PbmAsync("remove", "-yes", Job);
                await PbmAsync("remove", "-restore", Job);
                await UpAsync();
                break;
            default:
                Assert.Fail($"No test goes the way {ending}");
                break;
        }
    }

    private async Task RebootAsync()
    {
        var container = $"{Job}-{await RunAsync("echo $NOMAD_ALLOC_ID")}";
        await _agent.DisposeAsync();
        await BaseImage.RunAsync("docker", "kill", container);
        _agent = await RunningAgent.StartAsync(_folder.At("data"), _agent.Ports, "-config", _folder.At("agent.hocon"));
    }

    private async Task<bool> IsReplacedAsync(string earlierStart)
    {
        var (exitCode, output) = await _agent.PbmAsync("exec", $"{Job}/{Job}", "sh", "-c", "cat /proc/1/stat | cut -d ' ' -f 22");
        var deployments = JsonNode.Parse(await PbmAsync("job", "deployments", "-json", Job))!.AsArray();
        return exitCode == 0 && output.Trim() != earlierStart && deployments.All(deployment => (string?)deployment!["Status"] != "running");
    }

    private async Task<string> FindRunAsync(string file)
    {
        foreach (var run in JsonNode.Parse(await PbmAsync("files", "list", "-json", Job))!["Runs"]!.AsArray().Reverse())
        {
            var (id, archive) = ((string)run!["ID"]!, _folder.At($"{RandomName()}.tar"));
            await PbmAsync("files", "export", Job, id, archive);
            await using var tar = new TarReader(File.OpenRead(archive));
            while (await tar.GetNextEntryAsync() is { } entry)
            {
                if ($"/{entry.Name}" == file) return id;
            }
        }

        throw new InvalidOperationException($"No run has {file}");
    }

    private void WriteSettings(string version, string setting) => File.WriteAllText(Path.Combine(Source, "deploy.hcl"), $$"""
        service "{{Job}}" {
          secrets = ["KEY"]
          env { V = "{{version}}" }
          {{setting}}
        }
        """);

    private Task<string> UpAsync(string setting = "")
    {
        WriteSettings($"{++_version}", setting);
        return SampleSolution.UpAsync(_agent, Source, baseImage: null);
    }

    private async Task<string> PbmAsync(params string[] arguments)
    {
        var (exitCode, output) = await _agent.PbmAsync(arguments);
        Assert.True(exitCode == 0, $"pbm {string.Join(' ', arguments)}: {output}");
        return output;
    }

    private async Task<string> RunAsync(string script) => (await PbmAsync("exec", $"{Job}/{Job}", "sh", "-c", script)).ReplaceLineEndings(" ").Trim();
}
