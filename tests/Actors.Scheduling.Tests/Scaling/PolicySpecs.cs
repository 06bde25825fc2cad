using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Operations.Scaling;
using Actors.Scheduling.Tests.Support;
using Actors.State.Jobs;
using static Actors.Scheduling.Tests.Scaling.Policies;

namespace Actors.Scheduling.Tests.Scaling;

/// <summary>Policies in the syntax of Nomad's autoscaler.</summary>
public class PolicySpecs
{
    private const string Prometheus = "source = \"prometheus\"\nquery = \"load\"";

    [Theory]
    [InlineData("target-value", "target = 50", 110, 9)]
    [InlineData("target-value", "target = 50", 54, 4)]
    [InlineData("target-value", "target = 50\nthreshold = 0.01", 54, 5)]
    [InlineData("target-value", "target = \"50\"", 20, 2)]
    [InlineData("target-value", "target = 50\nmax_scale_up = 2", 110, 6)]
    [InlineData("target-value", "target = 50\nmax_scale_down = 1", 0, 3)]
    [InlineData("target-value", "target = 50", 1e300, 20)]
    [InlineData("target-value", "target = 50", -5, 1)]
    [InlineData("pass-through", "", 7.9, 7)]
    [InlineData("fixed-value", "value = 11", 0, 11)]
    [InlineData("threshold", "lower_bound = 70\ndelta = 2", 70, 6)]
    [InlineData("threshold", "lower_bound = 70\ndelta = 2\nwithin_bounds_trigger = 6", 70, 4)]
    [InlineData("threshold", "upper_bound = 30\ndelta = -1", 30, 4)]
    [InlineData("threshold", "upper_bound = 30\npercentage = -40", 29, 3)]
    [InlineData("threshold", "lower_bound = 1\nupper_bound = 30\nvalue = 8", 29, 8)]
    public void A_strategy_turns_five_points_into_the_count_of_a_group_of_four(string strategy, string settings, double value, int count) =>
        Assert.Equal(count, Decide(Check(Prometheus, strategy, settings), [Of(value)]).Count);

    [Fact]
    public void A_total_is_not_multiplied_by_the_count() =>
        Assert.Equal(3, Decide(Check($"{Prometheus}\ntotal = true", "target-value", "target = 50"), [Of(110)]).Count);

    [Theory]
    [InlineData("", 9, 6, 9)]
    [InlineData("", 2, 3, 3)]
    [InlineData("", 2, 4, 4)]
    [InlineData("group = \"both\"", 2, 4, 2)]
    [InlineData("group = \"both\"", 2, null, 4)]
    [InlineData("", 9, null, 9)]
    [InlineData("on_error = \"fail\"", 9, null, 4)]
    public void Of_two_checks_the_safer_one_wins(string keys, int first, int? second, int count)
    {
        var check = Check($"{Prometheus}\n{keys}", "pass-through");
        Assert.Equal(count, Decide(check + check, [Of(first), second is { } value ? Of(value) : Reading.Missing("no answer")]).Count);
    }

    // The time is 03:04 UTC.
    [Theory]
    [InlineData("start = \"0 3 * * *\"\nend = \"0 4 * * *\"", 9)]
    [InlineData("start = \"0 22 * * *\"\nend = \"0 6 * * *\"", 9)]
    [InlineData("start = \"0 8 * * *\"\nend = \"0 18 * * *\"", 2)]
    [InlineData("start = \"0 3 * * *\"\nduration = \"5m\"", 9)]
    [InlineData("start = \"0 3 * * *\"\nduration = \"4m\"", 2)]
    public void A_check_counts_during_its_schedule(string schedule, int count) =>
        Assert.Equal(count, Decide(Check($"schedule {{\n{schedule}\n}}", "fixed-value", "value = 9") + ByRequests, [Of(0), Of(50)]).Count);

    [Theory]
    [InlineData(900, 5)]
    [InlineData(10, 4)]
    public void Latency_adds_a_quarter_and_never_removes(double milliseconds, int count) =>
        Assert.Equal(count, Decide(Check("source = \"ingress\"\nquery = \"latency_p95\"", "target-value", "target = 200"), [Of(milliseconds)]).Count);

    [Fact]
    public void A_value_that_lags_behind_the_count_waits_for_the_cooldown_and_requests_do_not()
    {
        var own = Change(TimeSpan.FromMinutes(1), ScaledCounts.Mark);
        Assert.Equal(4, Decide(Check(Prometheus, "target-value", "target = 100"), [Of(200)], own).Count);
        Assert.Equal(4, Decide($"cooldown_on_scale_up = \"2m\"\n{ByRequests}", [Of(200)], own).Count);
        var decision = Decide(ByRequests, [Of(200)], own);
        Assert.Equal((8, "requests per second were 800, target 100 per instance"), (decision.Count, decision.Reason));
    }

    [Theory]
    [InlineData("by", 4, "somebody else set the count to 4; scaling is paused until 03:05:05 UTC")]
    [InlineData("by", 6, "requests per second")]
    [InlineData("nomad_policy_id", 600, "Nomad's autoscaler acted on it")]
    [InlineData("nomad_policy_id", 1500, "requests per second")]
    public void Another_scaler_is_not_fought(string key, int minutesAgo, string reason) =>
        Assert.StartsWith(reason, Decide(ByRequests, [Of(200)], Change(TimeSpan.FromMinutes(minutesAgo), EquatableMap.Of((key, ConfigValue.True)))).Reason);

    [Theory]
    [InlineData(true, null, 0)]
    [InlineData(false, null, 1)]
    [InlineData(true, "a node does not report", 1)]
    public void The_last_instance_stops_only_without_requests(bool isIdle, string? gap, int count)
    {
        var policy = PolicyOf(JobWith(Check("query = \"avg_cpu\"", "target-value", "target = 70"), min: 0));
        var input = new ScalingInput(1, [new Reading([0.3], 1, gap)], [], Any.Now) { IsIdle = isIdle };
        Assert.Equal(count, ScalingRules.Decide(policy, input, new ScalingMemory(1, [])).Count);
    }

    [Theory]
    [InlineData("source = \"datadog\"", "pass-through", "", "check \"load\" has source = \"datadog\". It must be one of nomad-apm, ingress, prometheus, http")]
    [InlineData("query = \"avg_disk\"", "pass-through", "", "followed by cpu")]
    [InlineData("qurey = \"avg_cpu\"", "pass-through", "", "the unknown key \"qurey\". Use query")]
    [InlineData("", "pass-through", "", "needs a query")]
    [InlineData("source = \"http\"\nquery = \"queue\"", "pass-through", "", "must be a URL")]
    [InlineData("schedule {\nstart = \"daily\"\n}", "fixed-value", "value = 1", "a cron expression")]
    [InlineData(Prometheus, "app-sizing-max", "", "Use target-value")]
    [InlineData(Prometheus, "target-value", "target = 0", "needs a target above 0")]
    [InlineData(Prometheus, "threshold", "lower_bound = 1\ndelta = 1\nvalue = 2", "exactly one of")]
    public void What_cannot_be_carried_out_is_refused_with_a_reason(string keys, string strategy, string settings, string reason)
    {
        var job = JobWith(Check(keys, strategy, settings));
        Assert.Null(PolicyReader.Read(job, job.TaskGroups[0], out var problem));
        Assert.Contains(reason, problem);
    }

    private static Reading Of(double value) => new([.. Enumerable.Repeat(value, 5)], Instances: 4);

    private static ScalingEvent Change(TimeSpan ago, EquatableMap<ConfigValue> meta) => new("app", Any.Now - ago, 4, 3, "", false, null, Meta: meta);

    private static ScalingDecision Decide(string policy, Reading[] readings, params ScalingEvent[] events) =>
        ScalingRules.Decide(PolicyOf(JobWith(policy)), new ScalingInput(4, readings, events, Any.Now), new ScalingMemory(4, []));
}
