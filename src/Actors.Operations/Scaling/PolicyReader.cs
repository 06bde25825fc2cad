using Actors.Contracts.Jobs;
using Actors.Contracts.Periodic;
using Actors.Ingress;
using Actors.State.Jobs;

namespace Actors.Operations.Scaling;

/// <summary>Reads policies in the syntax of Nomad's autoscaler. What would behave differently here is refused.</summary>
public static class PolicyReader
{
    private const int MaxChecks = 20;
    private const int DefaultTrigger = 5;

    // Prometheus returns at most 11,000 points, and is asked for one per second.
    private static readonly TimeSpan MaxWindow = TimeSpan.FromHours(3);

    /// <param name="problem">Why the policy is refused, or null.</param>
    /// <returns>Null: the group has no enabled policy with checks, or it is refused.</returns>
    public static GroupPolicy? Read(Job job, TaskGroup group, out string? problem)
    {
        ArgumentNullException.ThrowIfNull(job);
        ArgumentNullException.ThrowIfNull(group);
        problem = null;
        try
        {
            return ScaledCounts.HasPolicy(group) ? ReadPolicy(job, group, group.Scaling!) : null;
        }
        catch (FormatException e)
        {
            problem = e.Message;
            return null;
        }
    }

    private static GroupPolicy ReadPolicy(Job job, TaskGroup group, ScalingPolicy scaling)
    {
        var block = new PolicyBlock("the policy", scaling.Policy);
        block.Allow("evaluation_interval", "cooldown", "cooldown_on_scale_up", "on_check_error", "schedule", "target", "check");
        if (job.Type is JobTypes.System or JobTypes.SysBatch) throw block.Error($"belongs to a {job.Type} job, which has no count");

        var onError = block.OneOf("on_check_error", "ignore", "fail");
        var checks = block.LabelledBlocks("check").ConvertAll(check => ReadCheck(check, onError));
        if (checks.Count is 0 or > MaxChecks) throw block.Error($"has {checks.Count} checks. It needs 1 to {MaxChecks}");

        var max = (int)Math.Clamp(scaling.Max ?? 0, 0, JobLimits.MaxInstances);
        var policy = new GroupPolicy((int)Math.Clamp(scaling.Min ?? 0, 0, max), max, checks)
        {
            EvaluationInterval = block.Duration("evaluation_interval") ?? TimeSpan.Zero,
            CooldownOnScaleUp = block.Duration("cooldown_on_scale_up"),
            Schedule = ReadSchedule(block),
            IsDryRun = block.LabelledBlocks("target").Count(target => ReadDryRun(target, job, group)) > 0,
            Services = FindOwnServices(job, group),
        };
        if (policy.Services.Count == 0 && checks.Exists(check => check.Source == CheckSource.Ingress))
            throw block.Error("uses the source ingress. It needs a service with an ingress address whose name no other group has");
        return policy with { Cooldown = block.Duration("cooldown") ?? policy.Cooldown };
    }

    /// <summary>The ingress counts by the name of a service, so it cannot tell groups apart that share one.</summary>
    private static List<string> FindOwnServices(Job job, TaskGroup group) =>
    [
        .. JobNames.ServicesOf(job)
            .GroupBy(offer => JobNames.Resolve(offer.Service.Name, job, offer))
            .Where(same => !same.Key.Contains("${", StringComparison.Ordinal) && same.All(offer => offer.Group.Name == group.Name))
            .Where(same => same.Any(offer => RuleReader.Asks(offer.Service.Meta, [], withTags: false) || offer.Service.Meta.ContainsKey(JobNames.Key)))
            .Select(same => same.Key),
    ];

    private static bool ReadDryRun(PolicyBlock target, Job job, TaskGroup group)
    {
        if (target.Label != "nomad-target") throw target.Error("is not supported. A group's policy scales that group: remove the block");
        target.Allow("Namespace", "Job", "Group", "dry-run");
        foreach (var (key, own) in (ReadOnlySpan<(string, string)>)[("Namespace", job.Namespace), ("Job", job.Id), ("Group", group.Name)])
        {
            if (target.Text(key) is { } other && other != own) throw target.Expected(key, $"\"{own}\", because a policy scales only its own group");
        }

        return target.Flag("dry-run");
    }

    private static ScalingCheck ReadCheck(PolicyBlock block, string? onError)
    {
        block.Allow("source", "query", "query_window", "query_window_offset", "group", "on_error", "schedule", "strategy", "total", "path");
        var strategy = block.LabelledBlocks("strategy") is [var only] ? ReadStrategy(only) : throw block.Error("needs exactly one strategy block");
        var source = strategy is FixedValue ? CheckSource.None : ReadSource(block);
        var check = new ScalingCheck(block.Label, source, source == CheckSource.None ? "" : ReadQuery(block, source), strategy)
        {
            WindowOffset = block.Duration("query_window_offset") ?? TimeSpan.Zero,
            Group = block.Text("group") ?? "",
            FailsOnError = (block.OneOf("on_error", "ignore", "fail") ?? onError) == "fail",
            Schedule = ReadSchedule(block),
            IsTotal = block.Flag("total"),
            Path = block.Text("path") ?? "",
        };
        var window = block.Text("query_window") == "instant" ? TimeSpan.Zero : block.Duration("query_window") ?? check.Window;
        return window <= MaxWindow ? check with { Window = window } : throw block.Expected("query_window", $"at most {GoDuration.Format(MaxWindow)}");
    }

    private static CheckSource ReadSource(PolicyBlock block) => block.OneOf("source", "nomad-apm", "ingress", "prometheus", "http") switch
    {
        "ingress" => CheckSource.Ingress,
        "prometheus" => CheckSource.Prometheus,
        "http" => CheckSource.Http,
        _ => CheckSource.Tasks,
    };

    private static string ReadQuery(PolicyBlock block, CheckSource source)
    {
        var query = block.Text("query") ?? throw block.Error("needs a query");
        return source switch
        {
            CheckSource.Ingress => block.OneOf("query", IngressQueries.Requests, IngressQueries.Open, IngressQueries.Errors, IngressQueries.Latency)!,
            CheckSource.Tasks when query.Split('_') is not ["avg" or "sum" or "min" or "max", "cpu" or "cpu-allocated" or "memory" or "memory-allocated"] =>
                throw block.Expected("query", "avg_, sum_, min_ or max_, followed by cpu, cpu-allocated, memory or memory-allocated"),
            CheckSource.Http when !Uri.TryCreate(query, UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https") =>
                throw block.Expected("query", "a URL"),
            _ => query,
        };
    }

    private static ScalingStrategy ReadStrategy(PolicyBlock block)
    {
        switch (block.Label)
        {
            case "target-value":
                block.Allow("target", "threshold", "max_scale_up", "max_scale_down");
                var target = block.Number("target") is > 0 and var given ? given : throw block.Error("needs a target above 0");
                return WithLimits(new TargetValue(target, block.Number("threshold", min: 0) ?? TargetValue.DefaultTolerance), block);
            case "pass-through":
                block.Allow("max_scale_up", "max_scale_down");
                return WithLimits(new PassThrough(), block);
            case "fixed-value":
                block.Allow("value");
                return new FixedValue(block.Number("value", min: 0) ?? throw block.Error("needs a value"));
            case "threshold":
                return ReadThreshold(block);
            default:
                throw block.Error($"is \"{block.Label}\". Use target-value, threshold, pass-through or fixed-value");
        }
    }

    private static ScalingStrategy WithLimits(ScalingStrategy strategy, PolicyBlock block) => strategy with
    {
        MaxScaleUp = block.Number("max_scale_up", min: 0) ?? strategy.MaxScaleUp,
        MaxScaleDown = block.Number("max_scale_down", min: 0) ?? strategy.MaxScaleDown,
    };

    private static Threshold ReadThreshold(PolicyBlock block)
    {
        block.Allow("lower_bound", "upper_bound", "within_bounds_trigger", "delta", "percentage", "value");
        var (lower, upper) = (block.Number("lower_bound"), block.Number("upper_bound"));
        double?[] actions = [block.Number("delta"), block.Number("percentage"), block.Number("value", min: 0)];
        if (lower is null && upper is null) throw block.Error("needs lower_bound, upper_bound or both");
        if (actions.Count(action => action is not null) != 1) throw block.Error("needs exactly one of delta, percentage and value");
        var trigger = (int)Math.Min(block.Number("within_bounds_trigger", min: 1) ?? DefaultTrigger, MaxWindow.TotalSeconds);
        return new Threshold(lower ?? double.NegativeInfinity, upper ?? double.PositiveInfinity, trigger, actions[0], actions[1], actions[2]);
    }

    private static ScalingSchedule? ReadSchedule(PolicyBlock owner)
    {
        if (owner.Block("schedule") is not { } block) return null;
        block.Allow("start", "end", "duration", "time_zone");
        var zone = block.Text("time_zone") ?? "UTC";
        if (!TimeZoneInfo.TryFindSystemTimeZoneById(zone, out _)) throw block.Expected("time_zone", "a time zone such as \"Europe/Berlin\"");
        var (start, end, duration) = (ReadCron("start"), ReadCron("end"), block.Duration("duration"));
        if (start is null || end is null == duration is null) throw block.Error("needs start, and either end or duration");
        return new ScalingSchedule(start, end, duration ?? TimeSpan.Zero);

        PeriodicSchedule? ReadCron(string key) => block.Text(key) is not { } text ? null
            : PeriodicSchedule.Of(new PeriodicConfig { Specs = [text], TimeZone = zone }) ?? throw block.Expected(key, "a cron expression such as \"0 8 * * 1-5\"");
    }
}
