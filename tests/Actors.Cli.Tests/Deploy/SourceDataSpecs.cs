using Actors.Contracts.Jobs;
using Actors.Deploy;
using Actors.Deploy.Source;
using Actors.JobSpec;
using Actors.Scheduling.Reconciliation;
using Actors.State.Jobs;

namespace Actors.Cli.Tests.Deploy;

/// <summary>The services of <c>deploy.hcl</c> keep the data of their images, and a database has one instance.</summary>
public sealed class SourceDataSpecs : TestSource
{
    [Theory]
    [InlineData("mongo:7", "/data/db", false)]
    [InlineData("timescale/timescaledb:2.17-pg17", "/var/lib/postgresql/data", false)]
    [InlineData("linuxserver/mariadb:11.4", "/config", false)]
    [InlineData("lscr.io/linuxserver/mariadb", "/config", false)]
    [InlineData("bitnami/mysql:8", "/bitnami/mysql", false)]
    [InlineData("bitnamilegacy/postgresql:17", "/bitnami/postgresql", false)]
    [InlineData("somebody/mysql", "/var/lib/mysql", false)]
    [InlineData("mariadb:11", "/var/lib/mysql", true)]
    [InlineData("public.ecr.aws/docker/library/mysql:8", "/var/lib/mysql", true)]
    [InlineData("postgres:18", "/var/lib/postgresql/data", true)]
    public void A_database_gets_a_volume_where_its_image_keeps_data(string image, string folder, bool getsPassword)
    {
        var group = Map(Database(image)).TaskGroups[0];

        Assert.Equal([$"shop--db {folder}"], MountsOf(group));
        Assert.Equal("true", group.Meta.GetValueOrDefault("single_writer"));
        Assert.Equal(getsPassword, ImageServices.CreatePasswords(Read(Database(image))).Count > 0);
    }

    [Theory]
    [InlineData("postgres:17", "count = 2")]
    [InlineData("postgres:17", "scale = { max = 2 }")]
    [InlineData("mongo:7", "volume = \"/data/db\"\ncount = 2")]
    public void A_second_instance_of_a_database_is_refused(string image, string lines) =>
        Assert.Contains("is a database", Assert.Throws<DeployException>(() => Map(Database(image, lines))).Message, StringComparison.Ordinal);

    [Fact]
    public void The_limit_does_not_restart_a_database_that_runs_without_it()
    {
        var job = Map(Database("postgres:17"));
        var released = job with { TaskGroups = [job.TaskGroups[0] with { Meta = Contracts.Collections.EquatableMap<string>.Empty }] };

        Assert.NotEqual(released, job);
        Assert.Null(TasksUpdated.Reason(released, job, "db"));
    }

    [Fact]
    public void Several_instances_of_a_cache_get_no_common_volume()
    {
        Assert.Empty(Map(Database("redis:7", "count = 2")).TaskGroups[0].Volumes);
        Assert.Contains(Report.Notes, note => note.Contains("/data", StringComparison.Ordinal));
    }

    [Fact]
    public void An_image_that_runs_without_a_volume_for_its_data_is_refused_until_a_printed_line_decides()
    {
        var running = WithImage(Map(Database("memcached")), "mongo:7");

        var lines = RefusalOf(() => Update("", running)).Split('\n')[1..].Select(line => line.Split("deploy.hcl: ")[1]).ToList();

        Assert.Equal(["shop--db /data/db"], MountsOf(Update(lines[0], running)));
        Assert.Empty(MountsOf(Update(lines[1], running)));
        Assert.Equal(["shop--db /data/db"], MountsOf(Update("", running with { Stop = true })));

        TaskGroup Update(string line, Job job) => Map(Database("mongo:7", line) with { Running = new(job) }).TaskGroups[0];
    }

    [Fact]
    public void A_disposable_folder_keeps_the_volume_that_it_has()
    {
        var target = Database("mongo:7", "disposable = [\"/data/db\"]") with { Running = new(Map(Database("mongo:7"))) };

        Assert.Equal(["shop--db /data/db"], MountsOf(Map(target).TaskGroups[0]));
    }

    [Fact]
    public void Another_publishers_image_with_a_generated_account_is_refused_until_it_has_the_printed_settings()
    {
        const string Image = "somebody/mysql:8";
        var running = WithImage(Map(Database("mysql:8")), Image);

        var lines = RefusalOf(() => Update("")).Split("deploy.hcl:")[1];

        var group = Update(lines).TaskGroups[0];
        Assert.Equal(MountsOf(running.TaskGroups[0]), MountsOf(group));
        Assert.Equal(running.TaskGroups[0].Tasks[0].Env, group.Tasks[0].Env);
        Assert.Contains("MYSQL_ROOT_PASSWORD", Assert.Single(group.Tasks[0].Templates).Data, StringComparison.Ordinal);

        Job Update(string settings) => Map(Database(Image, settings) with { Running = new(running) });
    }

    [Fact]
    public void A_volume_stays_at_its_folder_when_a_new_version_of_the_image_has_another_one()
    {
        var running = Map(Database("timescale/timescaledb:2.17-pg17"));

        var job = Map(Database("timescale/timescaledb:2.23-pg18") with { Running = new(running) });

        Assert.Equal(["shop--db /var/lib/postgresql/data"], MountsOf(job.TaskGroups[0]));
    }

    [Fact]
    public void The_key_volume_cannot_take_a_volume_away_from_the_data_of_an_image()
    {
        var running = Map(Database("mongo:7"));

        Assert.Throws<DeployException>(() => Map(Database("mongo:7", "volume = \"/backup\"") with { Running = new(running) }));
        Assert.Equal(["shop--db /data/db"], MountsOf(Map(Database("mongo:7", "volume = \"/data/db\"") with { Running = new(running) }).TaskGroups[0]));
    }

    [Fact]
    public void A_database_whose_files_are_in_another_folder_needs_only_that_volume()
    {
        var job = Map(Database("postgres:17", "volume = \"/pg\"\nenv { PGDATA = \"/pg/data\" }"));

        Assert.Equal(["shop--db /pg"], MountsOf(job.TaskGroups[0]));
        Assert.Equal(2, Map(Database("postgres:17", "volume = \"/pg\"")).TaskGroups[0].Volumes.Count);
    }

    [Fact]
    public void Each_VOLUME_of_a_built_image_is_kept_by_one_instance_also_when_a_later_image_has_none()
    {
        var target = Target() with { ImageVolumes = new Dictionary<string, IReadOnlyList<string>> { ["web"] = ["/uploads", "/tmp", "/index/"] } };

        var job = Map(target, Web());

        Assert.Equal(["/index", "/uploads"], job.TaskGroups[0].Tasks[0].VolumeMounts.Select(mount => mount.Destination));
        Assert.Equal((1, null), (job.TaskGroups[0].Count, job.TaskGroups[0].Update!.Canary));
        Assert.Equal(job, Map(Target() with { Running = new(job), Counts = new Dictionary<string, int> { ["web"] = 1 } }, Web()));
    }

    [Theory]
    [InlineData("postgres:17")]
    [InlineData("mongo:7")]
    public void A_renamed_service_keeps_its_volume_and_password_with_the_line_that_the_refusal_names(string image)
    {
        const string Line = "data_name = \"db\"";
        var before = Map(Database(image), Web());
        Assert.Contains(Line, DataGuard.WhyUnfit(before, Map(Renamed(""), Web()), _ => true), StringComparison.Ordinal);

        var kept = Map(Renamed(Line), Web());

        Assert.Null(DataGuard.DescribeLeftData(before, kept));
        Assert.DoesNotContain("store_password", JobHcl.Write(kept), StringComparison.Ordinal);
        Assert.All(ImageServices.CreatePasswords(Read(Renamed(Line))), password => Assert.Equal("db_password", password.Key));

        SourceTarget Renamed(string line) => Target($"service \"store\" {{\nimage = \"{image}\"\n{line}\n}}") with { Running = new(before) };
    }

    [Fact]
    public void Two_services_cannot_have_the_same_data()
    {
        var refusal = Assert.Throws<DeployException>(() => Map(Database("postgres:17", "data_name = \"web\""), Web()));
        Assert.Contains("web and db would both have", refusal.Message, StringComparison.Ordinal);
    }

    private static SourceTarget Database(string image, string lines = "") => Target($"service \"db\" {{\nimage = \"{image}\"\n{lines}\n}}");

    private static IEnumerable<string> MountsOf(TaskGroup group) =>
        group.Tasks[0].VolumeMounts.Select(mount => $"{group.Volumes[mount.Volume].Source} {mount.Destination}");

    private static Job WithImage(Job job, string image)
    {
        var group = job.TaskGroups[0];
        var task = group.Tasks[0] with { Config = group.Tasks[0].Config.SetItem("image", Contracts.Collections.ConfigValue.Of(image)) };
        return job with { TaskGroups = [group with { Tasks = [task] }] };
    }
}
