using System.Text;
using Actors.Client.Allocations;
using Actors.Client.Streams;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Machine;
using Actors.Testing.Tiers;
using Xunit;

namespace Actors.Client.Tests;

/// <summary>Tasks put links to files of the host where the agent reads or writes as root, also between a check and its use.</summary>
public sealed class LinkAttackTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("actors-links-").FullName;

    private string Logs => Path.Combine(_root, "alloc", "logs");

    private string Host => Path.Combine(_root, "host");

    public LinkAttackTests()
    {
        Directory.CreateDirectory(Logs);
        Directory.CreateDirectory(Host);
        File.WriteAllText(Path.Combine(Host, "shadow"), "root's own");
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void A_log_goes_on_in_its_own_directory_when_a_link_takes_its_place()
    {
        using var log = new RotatedLog(Logs, "web.stdout", new LogLimits(MaxFiles: 2, MaxFileBytes: 10), Path.Combine(_root, "position"));
        log.Write("first one\n"u8);
        ReplaceByLink(Logs);

        log.Write("second one"u8);

        Assert.Equal(["shadow"], Directory.GetFiles(Host).Select(Path.GetFileName));
        Assert.Null(new DirectoryInfo(Logs).LinkTarget);
        Assert.Equal("second one", File.ReadAllText(Path.Combine(Logs, "web.stdout.1")));
    }

    [Fact]
    public void Logs_of_an_ended_allocation_are_not_taken_from_where_a_link_leads()
    {
        var kept = new KeptLogs(Path.Combine(_root, "kept"), TimeSpan.FromHours(1), 1 << 20, TimeProvider.System);
        var allocation = AllocationId.From(Guid.NewGuid());
        ReplaceByLink(Logs);

        kept.Keep(allocation, Logs);

        Assert.Null(kept.Find(allocation));
        Assert.True(File.Exists(Path.Combine(Host, "shadow")));
    }

    [Fact]
    public async Task A_followed_file_ends_when_a_link_takes_the_place_of_its_directory()
    {
        var directory = Directory.CreateDirectory(Path.Combine(_root, "web", "local")).FullName;
        await File.WriteAllTextAsync(Path.Combine(directory, "shadow"), "task");
        var looks = 0;
        var read = new StringBuilder();

        await foreach (var piece in LogReader.ReadFileAsync(_root, Path.Combine(directory, "shadow"), "web/local/shadow", 0, fromEnd: false, limit: 0, () => looks++ < 3, CancellationToken.None))
        {
            read.Append(Encoding.UTF8.GetString(piece.Data.Span));
            if (new DirectoryInfo(directory).LinkTarget is null) ReplaceByLink(directory);
        }

        Assert.Equal("task", read.ToString());
    }

    [Fact]
    [Needs(Need.Root)]
    public async Task Chown_of_an_artifact_gives_no_files_of_the_host_away()
    {
        await using var client = await TestClient.StartAsync(o => o with { Artifacts = o.Artifacts with { LocalDirectories = [_root] } });
        await File.WriteAllTextAsync(Path.Combine(_root, "tool"), "tool");
        var main = Given.Shell("main", "true") with
        {
            User = "nobody",
            Artifacts = new[] { new TaskArtifact { Source = $"file://{_root}/tool", Destination = "${NOMAD_ALLOC_DIR}/data", Chown = true } }.ToEquatableList(),
        };
        var job = Given.Batch(
            Given.Shell("link", $"ln -s {Host} $NOMAD_ALLOC_DIR/data/l") with { Lifecycle = new TaskLifecycle { Hook = "prestart" } },
            main,
            Given.Shell("owners", $"stat -c %u {Host}/shadow $NOMAD_ALLOC_DIR/data/tool") with { Lifecycle = new TaskLifecycle { Hook = "poststop" } });
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);

        await client.Until(allocation.Id, AllocationClientStatus.Complete);

        Assert.Equal("0\n65534\n", client.LogOf(allocation.Id, "owners"));
    }

    [Fact]
    [Needs(Need.Root)]
    public async Task Tasks_of_another_user_do_not_reach_the_files_of_an_allocation()
    {
        await using var client = await TestClient.StartAsync();
        File.SetUnixFileMode(client.Data, File.GetUnixFileMode(client.Data) | UnixFileMode.OtherExecute);
        var own = Given.Job(Given.Shell("main", "echo secret >$NOMAD_ALLOC_DIR/data/x; sleep 1000") with { User = "nobody" });
        var allocation = Given.Allocation(own);
        client.Server.Want(allocation, own);
        var file = Path.Combine(client.Data, "alloc", allocation.Id.ToString(), "alloc", "data", "x");
        await TestClient.Until(() => File.Exists(file) ? file : null, "the task writes its file");

        var foreign = Given.Batch(Given.Shell("main", $"cat {file} || echo closed") with { User = "daemon" });
        var other = Given.Allocation(foreign);
        client.Server.Want(other, foreign);
        await client.Until(other.Id, AllocationClientStatus.Complete);

        Assert.Equal("closed\n", client.LogOf(other.Id, "main"));
    }

    private void ReplaceByLink(string directory)
    {
        Directory.Move(directory, directory + "-away");
        Directory.CreateSymbolicLink(directory, Host);
    }
}
