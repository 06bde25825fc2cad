using Actors.Contracts.Jobs;
using Actors.Deploy;
using Actors.JobSpec;
using Actors.Scheduling.Reconciliation;
using Actors.State.Jobs;

namespace Actors.Cli.Tests.Deploy;

/// <summary>The services of a compose file keep the data of their images, and a database has one instance.</summary>
public sealed class ComposeDataSpecs : TestCompose
{
    private const string Postgres = "volumes: { data: {} }\nservices:\n  db:\n    image: postgres:17\n    volumes: [data:/var/lib/postgresql/data]\n    ";
    private const string Blog = "services:\n  web:\n    image: wordpress\n";

    [Fact]
    public void A_database_is_limited_to_one_instance()
    {
        Assert.Equal("true", Valid(Postgres).Job.TaskGroups[0].Meta.GetValueOrDefault("single_writer"));
        Assert.Throws<DeployException>(() => Create(Postgres + "deploy: { replicas: 2 }"));
    }

    [Fact]
    public void A_database_stops_before_its_new_version_starts()
    {
        var result = Valid(Postgres + "deploy: { update_config: { order: start-first } }");

        Assert.Null(result.Job.TaskGroups[0].Update!.Canary);
        Assert.Contains("stops before", Assert.Single(result.Report.Notes), StringComparison.Ordinal);
    }

    [Fact]
    public void A_scale_above_one_is_refused_for_a_database_and_noted_for_other_writers()
    {
        var settings = DeployFile.Parse("service \"db\" { scale = { min = 0, max = 3 } }", DeployFile.Name).Settings!;
        var target = Target with { Settings = settings };

        var job = Valid("volumes: { data: {} }\nservices:\n  db:\n    image: busybox\n    volumes: [data:/data]", target).Job;

        Assert.Contains("share volume shop--data", VolumeWriters.DescribeSharing(job, job.TaskGroups[0]), StringComparison.Ordinal);
        Assert.Throws<DeployException>(() => Create(Postgres, target));
    }

    [Fact]
    public void An_image_of_linuxserver_keeps_its_own_folder()
    {
        var task = Valid("services:\n  db:\n    image: linuxserver/mariadb:11.4").Job.TaskGroups[0].Tasks[0];

        Assert.Equal("/config", Assert.Single(task.VolumeMounts).Destination);
    }

    [Fact]
    public void A_service_that_was_scaled_by_a_command_keeps_the_volume_of_its_image()
    {
        var running = Valid(Blog).Job;

        var job = Valid(Blog, Target with { Running = new(running), Counts = new Dictionary<string, int> { ["web"] = 2 } }).Job;

        Assert.Equal(Assert.Single(running.TaskGroups[0].Volumes), Assert.Single(job.TaskGroups[0].Volumes));
    }

    [Fact]
    public void A_service_that_runs_without_a_volume_for_a_folder_of_its_image_is_refused_until_it_is_stopped_or_has_the_printed_line()
    {
        var running = Valid(Service("")).Job;
        var target = Target with { Running = new(running), ImageVolumes = new Dictionary<string, IReadOnlyList<string>> { ["web"] = ["/files"] } };

        var error = Assert.Single(Create(Service(""), target).Problems, problem => problem.Severity == DiagnosticSeverity.Error);

        Assert.Contains("without a volume at /files", error.Message, StringComparison.Ordinal);
        Assert.Empty(Valid(Service(error.Suggestion!.Split("add: ")[1]), target).Job.TaskGroups[0].Volumes);
        Assert.Single(Valid(Service("volumes: [/files]"), target).Job.TaskGroups[0].Volumes);
        Assert.Single(Valid(Service(""), target with { Running = new(running with { Stop = true }) }).Job.TaskGroups[0].Volumes);
    }

    [Theory]
    [InlineData("services: { db: { image: 'postgres:17' } }")]
    [InlineData("services: { store: { image: 'postgres:17', volumes: ['old:/var/lib/postgresql/data'] } }\nvolumes: { old: {} }")]
    [InlineData("services: { store: { image: 'postgres:17', volumes: ['./old:/var/lib/postgresql/data'] } }")]
    public void A_renamed_service_or_volume_keeps_its_data_with_the_line_that_the_refusal_names(string text)
    {
        var before = Valid(text).Job;
        var line = $"name: {before.TaskGroups[0].Volumes.Values.Single().Source}";

        Assert.Contains(line, DataGuard.WhyUnfit(before, Renamed(""), _ => true), StringComparison.Ordinal);
        Assert.Null(DataGuard.DescribeLeftData(before, Renamed(line)));

        Job Renamed(string name) => Valid($$"""
            services: { store: { image: 'postgres:17', volumes: ['rows:/var/lib/postgresql/data'] } }
            volumes: { rows: { {{name}} } }
            """, Target with { Running = new(before) }).Job;
    }

    [Fact]
    public void An_instance_is_replaced_when_it_loses_the_addresses_that_it_has_looked_up()
    {
        var present = Valid(Service("")).Job;
        var earlier = present with { TaskGroups = present.TaskGroups.Map(group => group with { Meta = GroupMeta.OfTasks(group) }) };

        Assert.Null(TasksUpdated.Reason(earlier, present, "web"));
        Assert.NotNull(TasksUpdated.Reason(present, earlier, "web"));
    }
}
