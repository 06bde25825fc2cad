using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Operations.Releases;
using Actors.Operations.Secrets;
using Actors.Scheduling.Tests.Support;
using Actors.State.Variables;
using static Actors.Scheduling.Tests.Secrets.SecretApp;

namespace Actors.Scheduling.Tests.Secrets;

public sealed class SecretSpecs
{
    private const int RoomForOne = 300;
    private const int RoomForTwo = 600;
    private const int RoomForThree = 800;

    [Fact]
    public void A_job_whose_secrets_have_never_changed_is_the_one_that_was_submitted()
    {
        var app = new SecretApp();

        app.Deploy();

        Assert.Equal(0UL, app.Job.Job.Version);
        Assert.Null(app.Job.Job.SecretRevisions);
    }

    [Theory]
    [InlineData(1, 0, RoomForOne, 0)]
    [InlineData(1, 1, RoomForTwo, 1)]
    [InlineData(1, 1, RoomForOne, 0)]
    [InlineData(2, 2, RoomForTwo, 1)]
    [InlineData(2, 2, RoomForThree, 1)]
    public void A_new_value_arrives_even_without_room_for_canaries(int count, int canaries, int memory, int fewestServing)
    {
        var app = new SecretApp(count, canaries, memory);

        app.Set(("KEY", "better"));

        Assert.Equal(Enumerable.Repeat("better", count), app.ValuesOf("KEY"));
        Assert.Equal(DeploymentStatus.Successful, app.Region.DeploymentOf(app.Job.Job)!.Status);
        Assert.InRange(app.FewestServing, fewestServing, count);
    }

    [Theory]
    [InlineData(1, 0, RoomForOne, 0)]
    [InlineData(1, 1, RoomForTwo, 1)]
    [InlineData(1, 1, RoomForOne, 0)]
    [InlineData(2, 2, RoomForTwo, 1)]
    [InlineData(2, 0, RoomForTwo, 1)]
    public void A_wrong_value_is_tried_once_and_other_changes_still_arrive(int count, int canaries, int memory, int fewestServing)
    {
        var app = new SecretApp(count, canaries, memory);

        app.Set(("KEY", Typo));
        Assert.InRange(app.FewestServing, fewestServing, count);
        app.Set(("OTHER", "two"));
        app.Deploy();

        Assert.Equal(1, app.Crashes);
        Assert.Equal(Enumerable.Repeat("good", count), app.ValuesOf("KEY"));
        Assert.Equal(Enumerable.Repeat("two", count), app.ValuesOf("OTHER"));
        Assert.Equal("KEY", SecretName.Join(Assert.Single(app.Ledger.Failures).Names));
    }

    [Fact]
    public void New_code_leaves_out_a_failed_value_until_somebody_sets_it_again()
    {
        var app = new SecretApp();
        app.Set(("KEY", Typo));

        app.Deploy(build: "2");
        Assert.Equal(1, app.Crashes);
        Assert.Equal("2", app.Job.Job.Meta["build"]);

        app.Ledger = app.Ledger.WithoutFailuresOf(["KEY"]);
        app.Settle();
        Assert.Equal(2, app.Crashes);
    }

    [Fact]
    public void Values_that_failed_together_arrive_when_the_wrong_one_is_corrected()
    {
        var app = new SecretApp();
        app.Set(("KEY", Typo), ("OTHER", "two"));
        Assert.Equal(["one"], app.ValuesOf("OTHER"));

        app.Set(("KEY", "better"));

        Assert.Equal(["two"], app.ValuesOf("OTHER"));
        Assert.Empty(app.Ledger.Failures);
    }

    [Fact]
    public void Setting_the_value_that_is_in_use_restarts_nothing_and_forgets_the_wrong_one()
    {
        var app = new SecretApp();
        app.Set(("KEY", Typo));
        var instance = app.Instances[0].Id;

        app.Set(("KEY", "good"));

        Assert.Equal(instance, app.Instances[0].Id);
        Assert.Empty(app.Ledger.Failures);
        Assert.DoesNotContain(app.Ledger.Secrets.SelectMany(secret => secret.Revisions), revision => revision.Value == Typo);
    }

    [Fact]
    public void A_service_that_does_not_read_the_secret_keeps_running()
    {
        var app = new SecretApp(others: Any.Group("worker"));
        var worker = app.Region.Live(app.Job.Job).Single(instance => instance.TaskGroup == "worker");

        app.Set(("KEY", "better"));

        Assert.False(app.Region.State.FindAllocation(worker.Id)!.Terminal);
    }

    [Fact]
    public void A_removed_secret_keeps_its_last_value()
    {
        var app = new SecretApp();

        app.Remove("OTHER");

        Assert.Equal(["one"], app.ValuesOf("OTHER"));
        Assert.True(app.Ledger.Find(new SecretName(SecretApp.Path, "OTHER"))!.IsRemoved);
    }

    [Fact]
    public void A_Compose_service_gets_a_value_with_the_next_deployment_and_returns_from_a_wrong_one()
    {
        var app = new SecretApp(kind: ApplicationKinds.Compose);
        app.Set(("KEY", Typo));
        Assert.Equal(0, app.Crashes);

        app.Deploy();
        app.Deploy(build: "2");

        Assert.Equal(1, app.Crashes);
        Assert.Equal(["good"], app.ValuesOf("KEY"));
    }

    [Fact]
    public void A_value_that_failed_with_new_code_is_not_blamed_and_is_tried_if_the_previous_one_fails_too()
    {
        var app = new SecretApp(kind: ApplicationKinds.Compose);
        app.Set(("KEY", "rotated"));
        app.IsBroken = instance => instance.JobVersion is 1 or 2;

        app.Deploy(build: "2");
        app.Region.Now += TimeSpan.FromHours(1);
        app.Settle();

        Assert.Empty(app.Ledger.Failures);
        Assert.Equal(["rotated"], app.ValuesOf("KEY"));
        Assert.Empty(app.Job.Job.Meta);
    }

    [Fact]
    public void A_return_to_earlier_code_keeps_the_present_values()
    {
        var app = new SecretApp();
        var first = app.Job.Job;
        app.Deploy(build: "2");
        app.Set(("OTHER", "two"));
        app.Set(("KEY", Typo));

        var returned = SecretRollouts.ForReturn(app.Ledger, app.Job.Job, first);

        var values = app.Ledger.ValuesOf(returned, SecretApp.Path, runningSince: null).ToDictionary();
        Assert.Equal(("good", "two"), (values["KEY"], values["OTHER"]));
    }

    [Fact]
    public void All_versions_get_a_new_database_password_at_once_also_in_connection_strings()
    {
        var app = new SecretApp(others: Database());
        app.Set(("URL", "db?pw=first&pool=5"));
        var version = app.Job.Job.Version;

        app.Set(("db_password", "second"), ("URL", "db?pw=second&pool=5"));

        Assert.Equal(version, app.Job.Job.Version);
        var values = app.Job.Versions.SelectMany(earlier => app.Ledger.ValuesOf(earlier, SecretApp.Path, runningSince: null));
        Assert.DoesNotContain(values, item => item.Value.Contains("first", StringComparison.Ordinal));
    }

    [Fact]
    public void A_value_is_tried_again_if_the_database_was_down()
    {
        var app = new SecretApp(others: Database());
        app.Region.Report(AllocationClientStatus.Failed, false, [.. app.Region.Live(app.Job.Job).Where(instance => instance.TaskGroup == "db")]);
        app.IsBroken = instance => instance.JobVersion == 1;
        app.Set(("KEY", "better"));
        Assert.Equal(["good"], app.ValuesOf("KEY"));

        app.Region.Now = Assert.Single(app.Ledger.Failures).RetryAt!.Value;
        app.Settle();

        Assert.Equal(["better"], app.ValuesOf("KEY"));
    }

    [Fact]
    public void With_an_inherited_failure_a_running_task_keeps_what_its_node_rendered_and_the_next_gets_the_earlier_value()
    {
        var app = new SecretApp();
        var now = app.Region.Now;
        SecretValues[] stored = [new(SecretApp.Path, 1, new Dictionary<string, string> { ["KEY"] = Typo })];
        var first = SecretTracking.Follow(ledger: null, app.Region.State, app.Job, stored, now);
        var secret = Assert.Single(first.Secrets);
        var (good, bad) = (secret.Stored, secret.Stored + 1);
        var ledger = first with
        {
            Secrets = [secret with { Stored = bad, Highest = bad, Revisions = [new(good, "good"), new(bad, Typo)] }],
            Failures = [new SecretFailure(app.Instances[0].JobVersion, [new FailedSecret(secret.Name, bad, Fallback: good)], Cause: "") { InheritedAt = now }],
        };

        ledger = SecretTracking.Follow(ledger, app.Region.State, app.Job, stored, now);

        Assert.Null(SecretRollouts.FindNext(ledger, app.Region.State, app.Job));
        Assert.Empty(ledger.ValuesOf(app.Job.Job, SecretApp.Path, runningSince: now.AddHours(-1)));
        Assert.Equal("good", Assert.Single(ledger.ValuesOf(app.Job.Job, SecretApp.Path, runningSince: null)).Value);
    }

    private static TaskGroup Database()
    {
        var password = new Template { Destination = "secrets/db.env", Data = $$$"""{{ with nomadVar "{{{SecretApp.Path}}}" }}{{ .db_password }}{{ end }}""" };
        var group = Any.Group("db");
        var task = group.Tasks[0] with
        {
            Config = EquatableMap.Of(("image", ConfigValue.Of("postgres:17"))),
            Templates = [password],
            VolumeMounts = [new VolumeMount { Volume = "data", Destination = "/var/lib/postgresql/data" }],
        };
        return group with { Tasks = [task], Volumes = EquatableMap.Of(("data", new VolumeRequest { Name = "data", Type = "host", Source = "data" })) };
    }
}
