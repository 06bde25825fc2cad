using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Xunit;

namespace Actors.State.Tests;

/// <summary>No command starts a second instance on the files of a database.</summary>
public sealed class SingleWriterSpecs
{
    private static readonly JobId Web = new("default", "web");
    private readonly TestRegion region = new();

    private TaskGroup Current => region.State.FindJob(Web)!.Job.TaskGroups[0];

    [Fact]
    public void A_single_writer_can_be_scaled_to_zero_and_to_one_but_no_further()
    {
        region.Register(JobOf(Marked("true", Writer("app:1"))));

        Assert.Contains("shop--db", Assert.IsType<CommandRefused>(Scale(2)).Message, StringComparison.Ordinal);
        Assert.IsType<JobChanged>(Scale(0));
        Assert.IsType<JobChanged>(Scale(1));
        Assert.Equal(1, Current.Count);
    }

    [Fact]
    public void A_job_that_would_start_a_second_writer_is_refused()
    {
        var group = Marked("true", Writer("app:1"));
        TaskGroup[] wrong =
        [
            group with { Count = 2 },
            group with { Update = new UpdateStrategy { Canary = 1 } },
            group with { Scaling = new ScalingPolicy { Min = 0, Max = 3 } },
        ];

        Assert.All(wrong, refused => Assert.IsType<CommandRefused>(Register(refused)));
        Assert.IsType<JobChanged>(Register(group with { Scaling = new ScalingPolicy { Min = 0, Max = 1 } }));
    }

    [Theory]
    [InlineData("postgres:16", "/data")]
    [InlineData("docker.io/library/mongo:7", "/data/db")]
    [InlineData("built-from-source:1", "/var/lib/postgresql/data")]
    public void A_database_without_the_mark_is_limited_on_the_only_volume_of_its_name(string image, string folder)
    {
        AddVolume("n1");
        region.Register(JobOf(Writer(image, folder)));

        Assert.IsType<CommandRefused>(Scale(2));
    }

    [Fact]
    public void Databases_that_can_have_a_volume_each_are_not_limited()
    {
        var group = Writer("mongo:7") with { Count = 2 };
        AddVolume("n1");
        Assert.IsType<JobChanged>(Register(Marked("false", group)));
        Assert.IsType<JobChanged>(Register(group with { Constraints = [new Constraint { Operand = Operands.DistinctHosts }] }));

        AddVolume("n2");

        Assert.IsType<JobChanged>(Register(group));
    }

    [Fact]
    public void A_database_that_has_several_instances_can_be_scaled_down_and_no_earlier_version_brings_them_back()
    {
        region.Register(JobOf(Writer("postgres:16") with { Count = 3, Update = new UpdateStrategy { Canary = 1, AutoPromote = true } }));
        AddVolume("n1");
        Assert.IsType<JobChanged>(Scale(2));

        Assert.IsType<JobChanged>(region.Send(new RevertJob(region.Context(), Web, 0)));

        Assert.Equal((1, 0, false), (Current.Count, Current.Update!.Canary, Current.Update.AutoPromote));
    }

    [Fact]
    public void A_rollback_starts_no_canary_beside_a_database()
    {
        region.Register(JobOf(Writer("postgres:16") with { Update = new UpdateStrategy { Canary = 1 } }));
        AddVolume("n1");
        var next = JobOf(Writer("postgres:17"));
        var evaluation = region.Register(next).EvaluationId!.Value;
        var deployment = region.NewDeployment(next);
        region.Write(region.PlanFor(evaluation) with { Deployment = deployment });

        region.Send(new ChangeDeployment(region.Context(), Web, new DeploymentChange(deployment.Id, DeploymentStatus.Failed, "failed", RevertTo: 0)));

        Assert.Equal(("postgres:16", 0), (Current.Tasks[0].Config["image"].AsString(), Current.Update!.Canary));
    }

    [Fact]
    public void Other_writers_are_scaled_with_a_warning()
    {
        AddVolume("n1");
        region.Register(JobOf(Writer("app:1")));

        Assert.Contains("share volume shop--db", Assert.Single(Assert.IsType<JobChanged>(Scale(2)).Warnings), StringComparison.Ordinal);
        Assert.Empty(Assert.IsType<JobChanged>(Scale(1)).Warnings);
    }

    private static Job JobOf(TaskGroup group) => TestRegion.NewJob() with { TaskGroups = [group] };

    private static TaskGroup Marked(string value, TaskGroup group) => group with { Meta = EquatableMap.Of(("single_writer", value)) };

    private static TaskGroup Writer(string image, string folder = "/data")
    {
        var group = TestRegion.NewJob().TaskGroups[0];
        var task = group.Tasks[0] with
        {
            Config = EquatableMap.Of(("image", ConfigValue.Of(image))),
            VolumeMounts = [new VolumeMount { Volume = "data", Destination = folder }],
        };
        return group with { Tasks = [task], Volumes = EquatableMap.Of(("data", new VolumeRequest { Name = "data", Type = "host", Source = "shop--db" })) };
    }

    private ICommandReply Register(TaskGroup group) => region.Send(new RegisterJob(region.Context(), Web, JobOf(group)));

    private ICommandReply Scale(int count) => region.Send(new ScaleJob(region.Context(), Web, "app", count, ""));

    private void AddVolume(string node)
    {
        var volume = new HostVolume { Id = $"{region.NewId()}", Name = "shop--db", Namespace = "default", NodeId = $"{region.AddNode(node)}" };
        Assert.IsType<CommandAccepted>(region.Send(new ApplyHostVolume(region.Context(), volume)));
    }
}
