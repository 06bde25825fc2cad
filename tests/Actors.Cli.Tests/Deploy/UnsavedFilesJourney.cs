using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Deploy;

/// <summary>A program that writes where it likes is warned of, and keeps its files with the line that <c>pbm up</c> printed.</summary>
[Needs(Need.Root, Need.Engine, Need.Programs)]
public sealed partial class UnsavedFilesJourney : IAsyncLifetime
{
    // Its last words show that the files are read after its end.
    private const string Program = """
        trap 'echo stopped >> app.db; exit' TERM
        while :; do sleep 1 & wait; done
        """;

    private readonly TemporaryFolder _folder = new("pbm-files-");
    private RunningAgent _agent = null!;

    private string Source => _folder.At("diary");

    public async Task InitializeAsync()
    {
        _agent = await SampleSolution.StartAgentAsync(_folder);
        Directory.CreateDirectory(Source);
        File.Copy("/bin/busybox", Path.Combine(Source, "busybox"));
    }

    public async Task DisposeAsync()
    {
        await _agent.StopJobAsync("diary");
        await _agent.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task The_printed_line_keeps_the_files_beside_a_program_and_the_program_is_still_updated()
    {
        await UpAsync("one");
        await RunAsync("echo row >> app.db; mkdir -p wwwroot/uploads /data logs");
        await RunAsync("echo photo > wwwroot/uploads/a.png; echo mail > /data/q; echo x > logs/a.txt");

        var plan = await UpAsync("one");
        Assert.Contains("diary has files outside of its volumes: /app/app.db, /app/wwwroot/uploads, /data.", plan, StringComparison.Ordinal);
        await Eventually.IsSoAsync(
            async () => (await _agent.PbmAsync("status", "diary")).Output.Contains("keep = [\"/app\", \"/data\"]", StringComparison.Ordinal),
            "the status names the line",
            RunningAgent.Patience);

        await UpAsync("other");
        Assert.Equal("other shipped one row stopped photo mail", await RunAsync("cat version app.db wwwroot/uploads/a.png /data/q; ! test -e logs"));

        var run = (string)JsonNode.Parse((await _agent.PbmAsync("files", "list", "-json", "diary")).Output)!["Runs"]![0]!["ID"]!;
        var (exitCode, output) = await _agent.PbmAsync("files", "restore", "-yes", "-path", "/app/logs", "diary", run);
        Assert.True(exitCode == 0, output);
        await Eventually.IsSoAsync(
            async () => (await _agent.PbmAsync("exec", "diary/diary", "cat", "logs/a.txt")).Output.Trim() == "x", "the log is back", RunningAgent.Patience);

        Write("deploy.hcl", $"service \"diary\" {{\n  {Line().Match(plan).Value}\n}}");
        Assert.Contains("Keep     diary: /app/app.db", await UpAsync("two"), StringComparison.Ordinal);
        Assert.Equal("two two shipped one row stopped stopped stopped photo mail", await RunAsync("cat version wwwroot/uploads/logo app.db wwwroot/uploads/a.png /data/q"));

        Assert.DoesNotContain("outside of its volumes", await UpAsync("three", "USER 1654\nCMD exec sh program"), StringComparison.Ordinal);
        Assert.Equal("three shipped one row stopped stopped stopped stopped new photo", await RunAsync("echo new >> app.db; cat version app.db wwwroot/uploads/a.png"));
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task An_update_without_the_line_leaves_a_copy_and_an_ordinary_volume_of_a_compose_file_gets_the_files()
    {
        const string Compose = "services:\n  diary:\n    build: .\n";
        Write("compose.yaml", Compose + "    x-disposable: [/app/app.db]");
        await UpAsync("one");
        await RunAsync("echo first > wwwroot/uploads/a.png");

        Assert.Contains("x-keep: [\"/app/wwwroot/uploads\"]", await UpAsync("two"), StringComparison.Ordinal);
        Assert.Contains("/app/wwwroot/uploads", (await _agent.PbmAsync("files", "list", "diary")).Output, StringComparison.Ordinal);

        await RunAsync("echo second > wwwroot/uploads/b.png");
        Write("compose.yaml", Compose + "    volumes: [\"uploads:/app/wwwroot/uploads\"]\n    x-disposable: [/app/app.db]\nvolumes:\n  uploads:\n");
        await UpAsync("three");
        Assert.Equal("second three", await RunAsync("cat wwwroot/uploads/*"));
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task A_user_who_may_not_write_is_told_the_line()
    {
        const string Start = """
            USER 1654
            CMD echo row >> app.db || { echo "SQLite Error 14: 'unable to open database file'." >&2; exit 1; }; exec sh program
            """;
        WriteVersion("one", Start);
        var (exitCode, output) = await _agent.PbmAsync("up", "-yes", Source);
        Assert.True(exitCode != 0 && Line().IsMatch(output), output);

        Write("deploy.hcl", $"service \"diary\" {{\n  {Line().Match(output).Value}\n}}");
        await UpAsync("one", Start);
        Assert.Equal("shipped one row", await RunAsync("cat app.db"));
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task Files_that_do_not_fit_on_the_disk_stay_in_their_container_and_nothing_starts_on_an_empty_volume()
    {
        await UpAsync("one");
        await RunAsync("echo row >> app.db; truncate -s 8000G sparse.bin");

        Write("deploy.hcl", "service \"diary\" {\n  keep = [\"/app\"]\n}");
        var (exitCode, output) = await _agent.PbmAsync("up", "-yes", Source);

        var container = ContainerName().Match(output).Value;
        try
        {
            Assert.True(exitCode != 0 && container.Length > 0, output);
            await BaseImage.RunAsync("docker", "cp", $"{container}:/app/app.db", _folder.At("app.db"));
            Assert.Equal("shipped one\nrow\nstopped\n", await File.ReadAllTextAsync(_folder.At("app.db")));
        }
        finally
        {
            if (container.Length > 0) await BaseImage.RunAsync("docker", "rm", container);
        }
    }

    [GeneratedRegex("actors-unsaved-[0-9a-f]+")]
    private static partial Regex ContainerName();

    [GeneratedRegex(@"keep = \[[^\]]*\]")]
    private static partial Regex Line();

    private void Write(string name, string text) => File.WriteAllText(Path.Combine(Source, name), text + "\n");

    private void WriteVersion(string version, string start)
    {
        Write("program", Program);
        Write("version", version);
        Write("app.db", $"shipped {version}");
        Write("Dockerfile", $"""
            FROM scratch
            COPY busybox /bin/
            RUN ["/bin/busybox", "--install", "-s", "/bin"]
            WORKDIR /app
            COPY program version app.db ./
            COPY version wwwroot/uploads/logo
            {start}
            """);
    }

    private Task<string> UpAsync(string version, string start = "CMD [\"sh\", \"program\"]")
    {
        WriteVersion(version, start);
        return SampleSolution.UpAsync(_agent, Source, baseImage: null);
    }

    private async Task<string> RunAsync(string script)
    {
        var (exitCode, output) = await _agent.PbmAsync("exec", "diary/diary", "sh", "-c", script);
        Assert.True(exitCode == 0, output);
        return output.ReplaceLineEndings(" ").Trim();
    }
}
