using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit.Abstractions;

namespace Actors.Cli.Tests.Deploy;

[Collection(DataJourney.ThreeServers)]
[Needs(Need.Root, Need.Engine, Need.Programs, Need.Night)]
public sealed class FileFailoverJourney(ITestOutputHelper log) : FailoverCase(log)
{
    private const string Uploads = "site--uploads";
    private const string Rows = "site--rows";

    /// <summary>The writer needs at least a second for each, so this many outlast a lease.</summary>
    private const int UploadsBeyondLease = 30;

    [Fact]
    public async Task A_site_with_standbys_runs_without_agents_and_fails_over_when_its_machine_is_cut_off()
    {
        await DeploySiteAsync();
        var volume = await WaitForStandbysAsync();
        var primary = MachineOf(volume);
        var containers = await ListContainersAsync();
        Region.Entrance = ContainerRegion.Others(primary).First();

        await Region.Agent(primary).KillHardAsync();
        await WaitAsync("the node keeps its tasks", found => ((string)found["Obstacle"]!).Contains("runs without its agent"), Uploads);
        foreach (var machine in ContainerRegion.Others(primary)) await Region.Agent(machine).KillHardAsync();
        await WaitForUploadsAsync(volume, UploadsBeyondLease);
        for (var machine = 0; machine < ContainerRegion.Machines; machine++) await Region.CrashAgentAsync(machine);
        await WaitAsync("the standby has joined again", found => PhaseOf(found) == "InSync" && EpochOf(found) > EpochOf(volume), Uploads);
        await WaitForStandbysAsync();
        Assert.Empty(containers.Except(await ListContainersAsync()));

        await Region.CutOffAsync(primary);
        await Region.Agent(primary).KillHardAsync();
        var moved = await WaitAsync("the volume fails over", found => MachineOf(found) != primary && (string?)found["State"] == "ready", Uploads);
        Assert.DoesNotContain("writer-", await DockerAsync(primary, "ps", "--format", "{{.Names}}"), StringComparison.Ordinal);
        Assert.InRange(ListUploads(moved).Intersect(ListUploads(volume)).Count(), UploadsBeyondLease, int.MaxValue);
        await WaitForUploadsAsync(moved, count: 1);

        await MergeLateUploadsAsync(volume, moved);
        await ForceFailoverAsync();
    }

    // The old node works, so it sends its last files.
    private async Task ForceFailoverAsync()
    {
        var before = await WaitForStandbysAsync();
        var uploads = ListUploads(before);

        await PbmAsync("volume", "failover", "-force", "-yes", Uploads);

        var after = await WaitAsync("the volume is ready", found => (string?)found["State"] == "ready", Uploads);
        Assert.NotEqual(MachineOf(before), MachineOf(after));
        Assert.Empty(uploads.Except(ListUploads(after)));
    }

    private static long EpochOf(JsonNode volume) => (long)volume["Data"]!["Standby"]!["Epoch"]!;

    private async Task MergeLateUploadsAsync(JsonNode earlier, JsonNode moved)
    {
        await File.WriteAllTextAsync(Path.Combine(FolderOf(earlier), "late"), "after the last copy");
        var uploads = ListUploads(earlier);
        await PowerOnAsync(MachineOf(earlier));
        await WaitAsync("the old copy is reported", found => ((string)found["DataProblem"]!).Contains("pbm volume merge -copy 0"), Uploads);

        await PbmAsync("volume", "merge", "-yes", "-copy", "0", Uploads);

        Assert.Empty(uploads.Except(ListUploads(moved)));
        await WaitAsync("nothing is left to decide", found => (string?)found["DataProblem"] == "", Uploads);
    }

    // Each upload follows a commit, which waits for the standby of the database.
    private async Task DeploySiteAsync()
    {
        var postgres = $"postgres:{ReleaseRegion.PostgresVersion}";
        await Region.ImportPostgresAsync();
        for (var machine = 0; machine < ContainerRegion.Machines; machine++) await DockerAsync(machine, "tag", postgres, "shell:1");
        using var folder = new TemporaryFolder();
        await File.WriteAllTextAsync(folder.At("compose.yaml"), $$"""
            name: site
            services:
              db:
                image: {{postgres}}
                environment: { POSTGRES_PASSWORD: secret }
                volumes: ['rows:/var/lib/postgresql/data']
                x-standby: true
              writer:
                image: shell:1
                environment: { PGHOST: db, PGUSER: postgres, PGPASSWORD: secret, PGCONNECT_TIMEOUT: 5 }
                entrypoint: [sh, -c, 'while sleep 1; do id=$$(psql -Atc "SELECT lo_create(0)") && touch /uploads/$$id; done']
                volumes: ['uploads:/uploads']
                x-standby: 1m
            volumes: { rows: {}, uploads: {} }
            """);
        await PbmAsync("up", "-yes", folder.Path);
    }

    private async Task<JsonNode> WaitForStandbysAsync()
    {
        await WaitAsync("the database is in sync", IsInSync, Rows);
        return await WaitAsync("the uploads are in sync", IsInSync, Uploads);

        static bool IsInSync(JsonNode volume) => PhaseOf(volume) == "InSync" && volume["Data"]!["Operation"] is null;
    }

    private Task WaitForUploadsAsync(JsonNode volume, int count)
    {
        var wanted = ListUploads(volume).Count + count;
        return Eventually.BecomesAsync(() => Task.FromResult(ListUploads(volume).Count), found => found >= wanted, "the writer keeps working", Patience);
    }

    private string FolderOf(JsonNode volume) =>
        Directory.GetDirectories(Path.Combine(Region.Data(MachineOf(volume)), "host_volumes"), $"{volume["ID"]}*").Single();

    private List<string> ListUploads(JsonNode volume) => [.. new DirectoryInfo(FolderOf(volume)).GetFiles().Select(file => file.Name)];

    /// <summary>The IDs of the writer and the database.</summary>
    private async Task<string[]> ListContainersAsync()
    {
        var machines = Enumerable.Range(0, ContainerRegion.Machines);
        var lists = await Task.WhenAll(machines.Select(machine => DockerAsync(machine, "ps", "-q", "-f", "name=^writer-", "-f", "name=^db-")));
        var ids = string.Join('\n', lists).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(2, ids.Length);
        return ids;
    }

    private async Task PbmAsync(params string[] arguments)
    {
        await using var pbm = PbmProcess.Start(arguments, Region.User);
        var code = await pbm.EndAsync(Patience);
        Log.WriteLine(pbm.Output);
        Assert.Equal(0, code);
    }

    private Task<string> DockerAsync(int machine, params string[] arguments) => BaseImage.RunAsync("docker", ["-H", Region.Socket(machine), .. arguments]);
}
