using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.Operations.Changes;
using Actors.Operations.Releases;
using Actors.Scheduling.Tests.Support;
using Actors.State.Access;
using Actors.State.Jobs;

namespace Actors.Scheduling.Tests.Releases;

public sealed class ReleaseSpecs
{
    private static readonly SchemaChange Additive = new("1_AddNote", null);
    private static readonly SchemaChange Breaking = new("2_DropText", "drops the column Tickets.Text");
    private static readonly UndoChoice Plain = new(DataChoice.None, Secrets: false);
    private static readonly RequestCount Calm = new(400, 0);
    private static readonly RequestCount Failing = new(61, 14);

    private readonly Region _region = new();
    private ReleaseRecord _record = new(Any.IdOf(Any.Job()));
    private UndoOrder? _rollback;
    private string _key = "old";

    public ReleaseSpecs()
    {
        _region.Add(Any.Node(1) with { HostVolumes = new Dictionary<string, HostVolumeInfo> { ["data"] = new("/data", false) } });
        Deploy("first");
        _record = _record with { RollsBack = true };
    }

    private JobState Job => _region.State.FindJob(_record.Job)!;

    private SecretValues[] Secrets => [new("nomad/jobs/web", 1, new Dictionary<string, string> { ["key"] = _key, ["data_protection_key_1"] = _key })];

    [Theory]
    [InlineData(0, 100, 4, false)]
    [InlineData(0, 100, 5, true)]
    [InlineData(0, 1000, 49, false)]
    [InlineData(6, 100, 22, false)]
    [InlineData(6, 100, 24, true)]
    [InlineData(40, 100, 99, true)]
    public void A_release_is_worse_with_five_errors_and_three_times_the_share_plus_five_points(int percentBefore, int requests, int errors, bool isWorse) =>
        Assert.Equal(isWorse, ReleaseWatch.IsWorse(new RequestCount(100, percentBefore), new RequestCount(requests, errors)));

    [Fact]
    public void A_release_that_fails_its_users_is_undone_with_both_rates_also_after_an_additive_migration()
    {
        Deploy("second", Additive);

        Watch(Calm, Failing);

        Assert.Equal("Rolled back to version 0: 14 of 61 requests failed at service web, and 0 of 400 before.", _rollback!.Rollback!.Finding);
        Assert.Equal((1UL, 0UL, DataChoice.None), (_rollback.Release, _rollback.Target, _rollback.Data));
    }

    [Theory]
    [InlineData("breaking", "so the earlier version may fail too")]
    [InlineData("no baseline", "There is nothing to compare it with")]
    [InlineData("not asked", "set rollback = true")]
    public void Some_releases_that_fail_only_get_a_finding(string kind, string reason)
    {
        _record = _record with { RollsBack = kind != "not asked" };
        Deploy("second", kind == "breaking" ? [Breaking] : []);

        Watch(kind == "no baseline" ? default : Calm, Failing);

        Assert.Equal(ReleaseVerdict.Failing, _record.Latest!.Verdict);
        Assert.Contains(reason, _record.Latest.Finding, StringComparison.Ordinal);
        Assert.Null(_rollback);
    }

    [Theory]
    [InlineData(0, ReleaseVerdict.NotConfirmed)]
    [InlineData(50, ReleaseVerdict.Confirmed)]
    public void A_release_without_errors_stays(int requests, ReleaseVerdict verdict)
    {
        Deploy("second");

        Watch(Calm, new RequestCount(requests, 0));

        Assert.Equal(verdict, _record.Latest!.Verdict);
        Assert.Null(_rollback);
    }

    [Fact]
    public void A_release_after_a_failing_one_is_compared_with_the_last_good_one_and_returns_to_it()
    {
        DeployFailing("bad1");
        Deploy("bad2");

        Watch(before: Failing, Failing);

        Assert.Equal("Rolled back to version 0: 14 of 61 requests failed at service web, and 0 of 400 before.", _rollback!.Rollback!.Finding);
        Assert.Contains("Version 1 is skipped", Plan().Describe(Plain)[0].Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Errors_that_arrive_late_from_the_rollout_do_not_count_against_a_release()
    {
        Deploy("second");
        var traffic = new EarlyErrors(_region.Now);

        for (var minute = 0; minute <= 12; minute++)
            (_record, _rollback) = ReleaseWatch.Look(_record, _region.State, Job, traffic, _region.Now.AddMinutes(minute));

        Assert.Equal("Version 1 is confirmed: 0 of 400 requests failed.", _record.Latest!.Finding);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_outage_of_a_restore_or_a_takeover_does_not_count_against_a_release(bool isTakeover)
    {
        Deploy("second");
        Restore(_region.Now.AddMinutes(11), isTakeover);

        Watch(Calm, Failing);

        Assert.Null(_rollback);
        Assert.Equal(ReleaseVerdict.Pending, _record.Latest!.Verdict);
    }

    [Theory]
    [InlineData(true, ReleaseVerdict.Confirmed)]
    [InlineData(false, ReleaseVerdict.Failing)]
    public void A_release_that_failed_is_watched_again_on_restored_data(bool works, ReleaseVerdict verdict)
    {
        DeployFailing("second");
        _record = _record with { RollsBack = false };
        _region.Now += TimeSpan.FromMinutes(15);
        Restore(_region.Now);

        Watch(Calm, works ? Calm : Failing);

        Assert.Equal(verdict, _record.Latest!.Verdict);
    }

    [Theory]
    [InlineData("unique.storage.fault", "The disk is read-only")]
    [InlineData("unique.network.packet-loss", null)]
    [InlineData("no reports", null)]
    public void A_release_is_judged_only_from_a_minute_after_its_node_works_again(string fault, string? value)
    {
        Deploy("second");
        var working = _region.State.FindNode(Any.Node(1).Id)!;
        _region.Add(Any.Node(2));
        _region.Add(working with { Attributes = new Dictionary<string, string>(working.Attributes) { [fault] = value ?? $"{Any.Node(2).Id}=40" } });

        Watch(Calm, Failing, silentNode: fault == "no reports" ? "node-1" : null);
        Assert.Equal((ReleaseVerdict.Pending, null), (_record.Current!.Verdict, _record.Current.WatchedFrom));
        Assert.Contains("is not judged yet: node", _record.Current.Finding, StringComparison.Ordinal);

        _region.Now += TimeSpan.FromMinutes(12);
        _region.Add(working);
        Watch(Calm, Calm);
        Assert.Equal((ReleaseVerdict.Confirmed, _region.Now.AddMinutes(1)), (_record.Current.Verdict, _record.Current.WatchedFrom));
    }

    [Fact]
    public void A_release_that_cannot_be_watched_for_an_hour_is_not_confirmed()
    {
        Deploy("second");
        Watch(Calm, Failing, silentNode: "node-2");
        _region.Now += TimeSpan.FromHours(1);

        Watch(Calm, Failing, silentNode: "node-2");

        Assert.Equal(ReleaseVerdict.NotConfirmed, _record.Current!.Verdict);
    }

    [Fact]
    public void A_new_leader_discards_the_window_that_it_has_not_seen()
    {
        Deploy("second");
        var traffic = new Traffic(_record.Current!.At, Calm, Failing, SilentNode: null);
        for (var minute = 0; minute <= 1; minute++)
            (_record, _) = ReleaseWatch.Look(_record, _region.State, Job, traffic, _region.Now.AddMinutes(minute));

        var elected = _region.Now.AddMinutes(2);
        var (record, rollback) = ReleaseWatch.Look(_record, _region.State, Job, traffic, elected, leaderSince: elected);

        Assert.Equal((null, null), (rollback, record.Current!.WatchedFrom));
    }

    [Fact]
    public void A_verdict_that_an_earlier_server_gave_beside_an_outage_is_withdrawn()
    {
        DeployFailing("second");
        _record = _record.With(_record.Current! with { Disturbance = "node b did not answer" });

        var (record, _) = ReleaseWatch.Look(_record, _region.State, Job, new EarlyErrors(_region.Now), _region.Now.AddMinutes(6));

        Assert.Equal(ReleaseVerdict.Pending, record.Current!.Verdict);
    }

    [Fact]
    public void A_release_that_fails_most_requests_is_never_confirmed()
    {
        Deploy("second");

        Watch(new RequestCount(500, 499), new RequestCount(584, 583));

        Assert.Contains("The version before was no better", _record.Latest!.Finding, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("first")]
    [InlineData("mended")]
    public void A_return_to_a_failed_version_is_watched_and_rolled_back_again(string between)
    {
        DeployFailing("bad");
        Deploy(between);
        Watch(before: Failing, Calm);
        Deploy("bad");
        Assert.Equal(ReleaseVerdict.Pending, _record.Reported!.Verdict);

        Watch(Calm, Failing);

        Assert.Equal((3UL, 2UL), (_rollback!.Rollback!.Version, _rollback.Target));
    }

    [Fact]
    public void A_return_that_fails_too_does_not_lead_further_back()
    {
        Deploy("second");
        DeployFailing("bad");
        Deploy("second");

        Watch(before: Failing, Failing);

        Assert.Null(_rollback);
        Assert.Contains("Version 3 fails its users", _record.Reported!.Finding, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void A_failed_deployment_does_not_return_to_a_failing_version_if_another_one_fits(bool isBreaking, int unmarked)
    {
        DeployFailing("bad", isBreaking ? Breaking : Additive);

        Assert.Equal(unmarked, ReleaseWatch.FindFalselyStable(_record, _region.State, Job, _region.Now).Count());
    }

    [Fact]
    public void Scaling_is_no_release_and_an_undo_goes_back_before_it()
    {
        Deploy("second");
        _region.Scale(Job.Job, 2);
        _region.Settle();
        Follow();

        Assert.Equal(1UL, _record.Latest!.Version);
        Assert.Equal(0UL, Plan().Target!.Version);
        Assert.Contains(Plan().Describe(Plain), line => line.Text.StartsWith("The count of app returns from 2", StringComparison.Ordinal));
    }

    [Fact]
    public void After_a_breaking_migration_a_person_must_choose()
    {
        Deploy("second", Additive, Breaking);

        Assert.Equal("Confirm that with -keep-data", Plan().FindObstacle(Plain));
        Assert.Equal("No backup was made before its migrations", Plan().FindObstacle(Plain with { Data = DataChoice.Return }));
        Assert.Null(Plan().FindObstacle(Plain with { Data = DataChoice.Keep }));
    }

    [Theory]
    [InlineData(false, "so this version is compatible")]
    [InlineData(true, "This version may fail on it")]
    public void A_return_to_an_earlier_version_says_whether_it_fits(bool isBreaking, string verdict)
    {
        Deploy("second", isBreaking ? Breaking : Additive);
        Deploy("first");

        Assert.True(_record.Latest!.IsReplaced);
        Assert.Contains(verdict, NewerSchema.Describe(Job.Job, _record, Job), StringComparison.Ordinal);
    }

    [Fact]
    public void What_a_failed_release_may_have_applied_counts_until_a_later_one_is_healthy()
    {
        Register("failing", Breaking);
        Follow();
        Deploy("first");
        Assert.Contains("may have been applied", NewerSchema.Describe(Job.Job, _record, Job), StringComparison.Ordinal);

        Deploy("third");

        Assert.Null(NewerSchema.Describe(Job.Job, _record, Job));
    }

    [Theory]
    [InlineData("migrate@")]
    [InlineData("Squashed")]
    public void An_undo_returns_the_data_no_further_than_the_code(string prefix)
    {
        foreach (var build in (string[])["a", "b", "c"]) Deploy(build, Breaking with { Id = prefix + build });

        Assert.Equal($"{prefix}c", Assert.Single(Plan().Schema.Changes).Id);
        Assert.Equal(Job.Job.Version, Plan().Schema.Origin!.Version);
    }

    [Fact]
    public void Earlier_builds_do_not_count_when_the_job_has_only_returns_to_a_version_left()
    {
        foreach (var build in "abcbdbebfbg")
        {
            Deploy($"{build}", Breaking with { Id = $"migrate@{build}" });
            Watch(Calm, Calm);
        }

        Assert.Null(Job.FindVersion(2));
        Assert.Equal("cdefg", string.Concat(Plan().Schema.Changes.Select(change => change.Id[^1])));
    }

    [Fact]
    public void Earlier_builds_do_not_count_for_a_version_without_migrations_whose_first_registration_is_gone()
    {
        foreach (var build in "abcbdbebfbg")
        {
            Deploy($"{build}", build is 'a' or 'g' ? [Breaking with { Id = $"migrate@{build}" }] : []);
            Watch(Calm, Calm);
        }

        Assert.Null(Job.FindVersion(2));
        Assert.Equal("migrate@g", Assert.Single(Plan().Schema.Changes).Id);
        Assert.Equal(Job.Job.Version, Plan().Schema.Origin!.Version);
    }

    [Fact]
    public void Only_a_later_build_of_a_migrating_program_makes_the_database_newer()
    {
        foreach (var build in (string[])["a", "b", "c"]) Deploy(build, Breaking with { Id = $"migrate@{build}" });
        Assert.Null(NewerSchema.Describe(Job.Job, _record, Job));

        Deploy("b", Breaking with { Id = "migrate@b" });

        Assert.Equal("migrate@c", Assert.Single(NewerSchema.Than(Job.Job, _record, Job).Changes).Id);
    }

    [Fact]
    public void Secrets_return_only_on_request_and_key_rings_never()
    {
        _key = "new";
        Deploy("second");

        Assert.Empty(Plan().ToOrder(Plain).Secrets);
        Assert.Equal([new("key", "old")], Assert.Single(Plan().ToOrder(Plain with { Secrets = true }).Secrets).Items);
    }

    [Fact]
    public void Secrets_return_after_reverts_have_displaced_the_version_that_brought_them()
    {
        _key = "typo";
        for (var attempt = 0; attempt < 4; attempt++)
        {
            Deploy($"attempt {attempt}");
            Deploy("first");
        }

        Assert.Null(Job.FindVersion(0));
        Assert.Equal([new("key", "old")], Assert.Single(Plan().ToOrder(Plain with { Secrets = true }).Secrets).Items);
    }

    [Theory]
    [InlineData(400, 0, ReleaseVerdict.Pending)]
    [InlineData(20, 0, ReleaseVerdict.Failing)]
    public void A_failing_release_is_watched_anew_when_its_errors_have_ended(int requests, int errors, ReleaseVerdict expected)
    {
        DeployFailing("second");

        var later = new Traffic(_record.Current!.At, Calm, new RequestCount(requests, errors), SilentNode: null);
        var (record, _) = ReleaseWatch.Look(_record, _region.State, Job, later, _region.Now.AddMinutes(30));

        Assert.Equal(expected, record.Current!.Verdict);
    }

    [Fact]
    public void A_release_is_not_judged_while_its_service_is_down_with_a_machine()
    {
        Deploy("second");
        _region.Set(Any.Node(1), NodeStatus.Down, [Job.Job]);

        Watch(Calm, Failing);

        Assert.Equal(ReleaseVerdict.Pending, _record.Current!.Verdict);
    }

    [Theory]
    [InlineData(TaskEventTypes.LeaseExpired, "", ReleaseVerdict.Pending)]
    [InlineData(TaskEventTypes.Terminated, TaskEvent.NodeRestart, ReleaseVerdict.Pending)]
    [InlineData(TaskEventTypes.Terminated, "", ReleaseVerdict.Failing)]
    public void A_verdict_is_withdrawn_when_a_node_reports_that_it_had_stopped_the_service(string type, string detail, ReleaseVerdict expected)
    {
        DeployFailing("second");
        _region.Now += TimeSpan.FromMinutes(3);
        var allocation = Assert.Single(_region.Live(Job.Job));
        var stop = new TaskEvent(type, _region.Now, "", new Dictionary<string, string> { [detail] = "true" });
        var tasks = new Dictionary<string, TaskState> { ["main"] = allocation.TaskStates["main"] with { Events = [stop] } };
        var report = new AllocationReport(allocation.Id, AllocationClientStatus.Running, "", tasks, allocation.Health, _region.Now);
        _region.SendToNode(new ReportAllocations(_region.Context, allocation.NodeId, [report]));

        var traffic = new Traffic(_record.Current!.At, Calm, Failing, SilentNode: null);
        var (record, _) = ReleaseWatch.Look(_record, _region.State, Job, traffic, _region.Now);

        Assert.Equal(expected, record.Current!.Verdict);
    }

    [Fact]
    public void A_person_can_return_to_a_version_despite_its_verdict()
    {
        DeployFailing("second");
        _region.Send(new SetJobStability(_region.Context, Job.Id, 1, Stable: false));
        Deploy("third");

        var forced = new UndoPlan(_region.State, Job, _record, Secrets, _region.Now, overridesVerdicts: true);

        Assert.Equal((0UL, 1UL), (Plan().Target!.Version, forced.Target!.Version));
        Assert.Null(forced.FindObstacle(Plain));
        Assert.Contains(forced.Describe(Plain), line => line.Topic == "Warning" && line.Text.Contains("14 of 61", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Migrations_that_are_turned_on_later_belong_to_that_release_and_can_be_undone_if_it_applied_them(bool isApplied)
    {
        Deploy("second", Breaking);
        var group = Job.Job.TaskGroups[0];
        var hook = group.Tasks[0] with { Env = EquatableMap.Of((JobSchema.HookVariable, JobSchema.HookPath)) };

        _region.Register(Job.Job with { TaskGroups = [group with { Tasks = [hook] }] });
        _region.Settle();
        Follow();
        _record = _record.With(_record.Latest! with { Applied = new Dictionary<string, bool> { [Breaking.Id] = isApplied } });

        Assert.Equal([Breaking], _record.Latest!.Migrations);
        Assert.Equal(isApplied ? 2UL : null, Plan().Schema.Origin?.Version);
        Assert.Empty(JobSchema.Pending(Job.Job, Job.Job));
    }

    [Fact]
    public void An_undo_needs_the_CSI_capabilities_of_the_version_that_it_returns_to()
    {
        var group = Job.Job.TaskGroups[0];
        var plugin = group.Tasks[0] with { CsiPluginConfig = new CsiPluginConfig { Id = "disks", Type = "node" } };
        _region.Register(Job.Job with { TaskGroups = [group with { Tasks = [plugin] }] });
        _region.Settle();
        Follow();
        Assert.False(NeedsRightForPlugins());

        Deploy("third");

        Assert.True(NeedsRightForPlugins());

        bool NeedsRightForPlugins() => Plan().ToPlan(Plain).Rights.Any(right => right.AnyOf.Contains(Capabilities.CsiRegisterPlugin));
    }

    private UndoPlan Plan() => new(_region.State, Job, _record, Secrets, _region.Now);

    private void Follow() => _record = ReleaseHistory.Follow(_record, _region.State, Job, Secrets, _region.Now);

    private void Deploy(string build, params SchemaChange[] migrations)
    {
        _region.Now += TimeSpan.FromMinutes(15);
        Register(build, migrations);
        _region.Settle();
        Follow();
    }

    private void DeployFailing(string build, params SchemaChange[] migrations)
    {
        _record = _record with { RollsBack = false };
        Deploy(build, migrations);
        Watch(Calm, Failing);
        _record = _record with { RollsBack = true };
    }

    private void Register(string build, params SchemaChange[] migrations)
    {
        var job = Any.Job() with { SubmitTime = _region.Now.ToUnixTimeMilliseconds() * 1_000_000 };
        var group = job.TaskGroups[0];
        var task = group.Tasks[0] with { Env = EquatableMap.Of(("BUILD", build)), Meta = JobSchema.Migrations.With(EquatableMap<string>.Empty, migrations) };
        var update = new UpdateStrategy { MaxParallel = 1, HealthCheck = "task_states", ProgressDeadline = TimeSpan.FromMinutes(10) };
        var volumes = EquatableMap.Of(("data", new VolumeRequest { Name = "data", Type = "host", Source = "data", ReadOnly = true }));
        _region.Register(job with { TaskGroups = [group with { Update = update, Tasks = [task], Volumes = volumes }] });
    }

    private void Restore(DateTimeOffset endedAt, bool isTakeover = false)
    {
        var id = Any.Id(71).ToString();
        var restore = new VolumeOperation(id, VolumeOperationKind.Restore, _region.Now) { IsExclusive = true, EndedAt = endedAt };
        if (isTakeover) restore = restore with { Kind = VolumeOperationKind.Move, IsExclusive = false, CopyGeneration = 1 };
        var volume = new HostVolume { Id = id, Name = "data", Namespace = "default", NodeId = $"{Any.Node(1).Id}", Data = new() { Ended = [restore] } };
        _region.Append("operator", new HostVolumeApplied(volume, id, _region.Now));
    }

    private void Watch(RequestCount before, RequestCount after, string? silentNode = null)
    {
        var traffic = new Traffic(_record.Current!.At, before, after, silentNode);
        for (var minute = 0; minute <= 11; minute++)
            (_record, _rollback) = ReleaseWatch.Look(_record, _region.State, Job, traffic, _region.Now.AddMinutes(minute));
    }

    private sealed record EarlyErrors(DateTimeOffset Release) : IJobTraffic
    {
        public string? SilentNode => null;

        public IReadOnlyDictionary<string, RequestCount> Count(DateTimeOffset from, DateTimeOffset until) =>
            new Dictionary<string, RequestCount> { ["web"] = from == Release ? Failing : Calm };
    }

    private sealed record Traffic(DateTimeOffset Release, RequestCount Before, RequestCount After, string? SilentNode) : IJobTraffic
    {
        public IReadOnlyDictionary<string, RequestCount> Count(DateTimeOffset from, DateTimeOffset until) =>
            new Dictionary<string, RequestCount> { ["web"] = from < Release ? Before : After };
    }
}
