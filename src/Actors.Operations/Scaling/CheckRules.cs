using System.Globalization;

namespace Actors.Operations.Scaling;

/// <summary>What a source says about a check.</summary>
/// <param name="Points">The values of the check's window, the latest last; empty: it has no data.</param>
/// <param name="Instances">How many instances share the load that the latest value shows.</param>
/// <param name="Gap">What is missing, or null. With a gap, a check may add instances but not remove any.</param>
public sealed record Reading(IReadOnlyList<double> Points, int Instances, string? Gap = null)
{
    public static Reading Missing(string reason) => new([], 0, reason);
}

/// <param name="Reason">Completes "because".</param>
internal sealed record Proposal(int Count, string Reason)
{
    /// <summary>The time that an increase needs to show in the check's value.</summary>
    public TimeSpan Delay { get; init; }

    public bool LacksData { get; init; }
}

/// <summary>The count that one check asks for.</summary>
internal static class CheckRules
{
    private const double LatencyStep = 1.25;

    // 3 * (100 / 3) must not be rounded up to 101.
    private const double RoundingError = 1e-6;

    /// <returns>Null: the check leaves the count to the others.</returns>
    public static Proposal? Propose(GroupPolicy policy, ScalingCheck check, Reading reading, int count)
    {
        if (check.Strategy is FixedValue always) return new Proposal((int)always.Value, $"check \"{check.Name}\" asks for {Format(always.Value)}");
        if (reading.Points.Count == 0) return new Proposal(count, $"check \"{check.Name}\" has no data ({reading.Gap})") { LacksData = true };

        var value = reading.Points[^1];
        var (wanted, goal) = check.Strategy switch
        {
            TargetValue target when check.OnlyAdds => (value > target.Target * (1 + target.Tolerance) ? Math.Ceiling(count * LatencyStep) : count, Goal(target)),
            TargetValue target => (Reach(target, check.IsTotal ? value : value * Math.Max(1, reading.Instances), count), Goal(target)),
            Threshold threshold => Step(threshold, reading.Points, count),
            _ => (Math.Floor(value), ""),
        };
        var limited = (int)Math.Clamp(Math.Max(0, wanted), count - check.Strategy.MaxScaleDown, count + check.Strategy.MaxScaleUp);
        if (limited <= count && reading.Gap is { } gap) return new Proposal(count, gap) { LacksData = true };
        if (limited <= count && check.OnlyAdds) return null;
        return new Proposal(limited, Describe(check, value, reading.Instances) + goal) { Delay = DelayOf(policy, check) };

        string Goal(TargetValue target) => $", target {Format(target.Target)}{(check.Query == IngressQueries.Latency ? " ms" : " per instance")}";
    }

    private static double Reach(TargetValue target, double load, int count)
    {
        var needed = load / target.Target;
        return count > 0 && Math.Abs((needed / count) - 1) <= target.Tolerance ? count : Math.Ceiling(needed - RoundingError);
    }

    private static (double Count, string Goal) Step(Threshold threshold, IReadOnlyList<double> points, int count)
    {
        var within = points.Count(point => point >= threshold.Lower && point < threshold.Upper);
        var changed = threshold.Value ?? count + threshold.Delta ?? Math.Ceiling((count * (1 + (threshold.Percentage!.Value / 100))) - RoundingError);
        return (within >= threshold.Trigger ? changed : count, $", with {within} of {points.Count} points within its bounds ({threshold.Trigger} needed)");
    }

    /// <summary>A check that starts from the current count would add to its own increase again and again, until its value has fallen.</summary>
    private static TimeSpan DelayOf(GroupPolicy policy, ScalingCheck check) => check switch
    {
        { OnlyAdds: true } => ScalingRules.StepOf(policy),
        { Strategy: Threshold { Value: null } } => policy.Cooldown,
        { Strategy: TargetValue, IsTotal: false, IsExternal: true } => policy.Cooldown,
        { Strategy: TargetValue, IsTotal: false, Source: CheckSource.Tasks } when !check.Query.StartsWith("avg_", StringComparison.Ordinal) => policy.Cooldown,
        _ => TimeSpan.Zero,
    };

    private static string Describe(ScalingCheck check, double value, int instances)
    {
        var total = Format(check.IsTotal ? value : value * instances);
        return (check.Source, check.Query) switch
        {
            (CheckSource.Ingress, IngressQueries.Requests) => $"requests per second were {total}",
            (CheckSource.Ingress, IngressQueries.Open) => $"open requests were {total}",
            (CheckSource.Ingress, IngressQueries.Errors) => $"errors per second were {total}",
            (CheckSource.Ingress, _) => $"95 % of the requests took up to {Format(value)} ms",
            (CheckSource.Tasks, "avg_cpu") => $"the mean CPU use was {Format(value)} % of a core",
            (CheckSource.Tasks, _) => $"{check.Query} was {Format(value)}",
            _ => $"check \"{check.Name}\" was {Format(value)}",
        };
    }

    private static string Format(double number) => number.ToString(Math.Abs(number) < 10 ? "0.##" : "#,0", CultureInfo.InvariantCulture);
}
