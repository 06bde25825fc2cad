using Actors.Contracts.Jobs;
using Actors.Deploy;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Model;
using Actors.Deploy.Verifying;
using Actors.State.Jobs;

namespace Actors.Cli.Tests.Deploy;

/// <summary><c>keep</c> and <c>disposable</c> in <c>deploy.hcl</c>.</summary>
public sealed class KeptFolderSpecs : TestSource
{
    [Fact]
    public void Each_kept_folder_gets_a_volume_on_a_node_that_merges_the_image_into_it()
    {
        var group = GroupOf("""
            keep       = ["/var/notes", "."]
            disposable = ["thumbnails"]
            """);

        var task = Assert.Single(group.Tasks);
        Assert.Equal(["/app", "/var/notes"], task.VolumeMounts.Select(mount => mount.Destination));
        Assert.All([0, 1], index => Assert.Equal(TaskMeta.Merge, TaskMeta.Seed(index).Read(task.Meta)));
        Assert.Equal(["/app/thumbnails"], TaskMeta.Disposable.Read(task.Meta));
        Assert.Equal(1, group.Count);
        Assert.Null(group.Update!.Canary);
    }

    [Fact]
    public void A_folder_stays_on_its_volume_when_others_are_added()
    {
        var before = Map(Settings("keep = [\"uploads\"]"), Web());

        var after = Map(Settings("keep = [\"/app\", \"/app/uploads\"]\nvolume = \"Data\"") with { Running = new(before) }, Web());

        Assert.Null(DataGuard.DescribeLeftData(before, after));
        Assert.Contains(before.TaskGroups[0].Tasks[0].VolumeMounts[0], after.TaskGroups[0].Tasks[0].VolumeMounts);
    }

    [Theory]
    [InlineData("keep = [\"/\"]", "docker", "no volume can be mounted there")]
    [InlineData("keep = [\"app.db\"]", "docker", "Name its folder")]
    [InlineData("keep = [\"C:/data\"]", "docker", "Expected a path")]
    [InlineData("keep = [\"Data\"]\nvolume = \"Data\"", "docker", "has a volume there already")]
    [InlineData("keep = [\"/app/*\"]", "docker", "Expected a path")]
    [InlineData("}\nservice \"db\" {\nimage = \"postgres:17\"\nkeep = [\"/exports\"]", "docker", "mount a volume there")]
    [InlineData("volume = \"/var/lib/postgresql/data\"\nkeep = [\"/exports\"]", "docker", "mount a volume there")]
    [InlineData("keep = [\"/var/lib/postgresql/data\"]", "docker", "mount a volume there")]
    [InlineData("keep = [\"Data\"]", "exec", "with \"volume\" instead")]
    public void What_cannot_be_kept_is_refused(string settings, string driver, string reason)
    {
        var refusal = Assert.Throws<DeployException>(() => Map(Settings(settings, driver), Web()));

        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_new_volume_is_created_on_the_node_of_its_files()
    {
        var sets = VolumePlan.Of(Map(Settings("keep = [\"/app\", \"/data\"]"), Web()), [], (_, problem) => Assert.Fail(problem));
        var source = new NodeVolume(sets[0].Missing[1].Name, "2", "two", "");

        Assert.Equal("2", Assert.Single(VolumePlan.NearFiles(sets, [source])).Node?.NodeId);
        Assert.Throws<DeployException>(() => VolumePlan.NearFiles([sets[0] with { Node = new NodeVolume("other", "1", "one", "") }], [source]));
    }

    [Theory]
    [InlineData("keep = [\".\"]")]
    [InlineData("keep = [\".\"]\nmigrate = true")]
    [InlineData("volume = \"Data\"\n}\nservice \"db\" {\nimage = \"postgres:17\"")]
    public void A_solution_with_migrations_gets_the_advice_for_solutions(string lines)
    {
        var web = Web(dotnet: new() { HasMigrations = true, Version = 10 });

        var refusal = DataGuard.WhyUnfit(Map(Settings(lines), web), Map(Settings($"data_name = \"other\"\n{lines}"), web), _ => true);

        Assert.Contains("deploy.hcl", refusal, StringComparison.Ordinal);
    }

    [Fact]
    public void A_service_that_keeps_a_wider_folder_instead_is_told_to_keep_both()
    {
        var refusal = DataGuard.WhyUnfit(Map(Settings("keep = [\"/app/uploads\"]"), Web()), Map(Settings("keep = [\"/app\"]"), Web()), _ => true);

        Assert.Contains("leave /app/uploads among the kept folders of web", refusal, StringComparison.Ordinal);
    }

    private static Actors.Deploy.Source.SourceTarget Settings(string lines, string driver = "docker") => Target($"service \"web\" {{\n{lines}\n}}", driver);

    private TaskGroup GroupOf(string lines) => Assert.Single(Map(Settings(lines), Web()).TaskGroups);
}

public sealed class ComposeKeptFolderSpecs : TestCompose
{
    [Fact]
    public void A_service_of_a_compose_file_keeps_folders_and_stays_the_same_when_it_runs()
    {
        var text = Service("x-keep: [\"/app\"]\n    x-disposable: [/srv/thumbnails]");
        var job = Valid(text).Job;

        var task = job.TaskGroups[0].Tasks[0];
        Assert.Equal("/app", Assert.Single(task.VolumeMounts).Destination);
        Assert.Equal(TaskMeta.Merge, TaskMeta.Seed(0).Read(task.Meta));
        Assert.Equal(["/srv/thumbnails"], TaskMeta.Disposable.Read(task.Meta));
        Assert.Equal(job, Valid(text, Target with { Running = new(job) }).Job);
    }

    [Theory]
    [InlineData("", Reach.Unknown)]
    [InlineData("x-keep: [/app]", Reach.Works)]
    public void A_database_without_a_volume_gets_no_tick(string line, Reach expected)
    {
        var target = Target with { Dotnet = new Dictionary<string, DotnetProgram?> { ["web"] = new() { HasFileDatabase = true } } };

        var report = Valid($"services: {{ web: {{ image: web, {line} }} }}", target).Report;

        Assert.Equal(expected, report.Review(new GroupVerdict("web", "", true, [], [], Reach.Works)).Reach);
    }
}
