using Actors.Contracts.Periodic;

namespace Actors.Operations.Scaling;

/// <summary>A group's <c>scaling</c> block, in the terms of Nomad's autoscaler.</summary>
public sealed record GroupPolicy(int Min, int Max, IReadOnlyList<ScalingCheck> Checks)
{
    /// <summary>Zero: whenever there are new samples.</summary>
    public TimeSpan EvaluationInterval { get; init; }

    /// <summary>The count is never lower than the highest one that was needed during this time.</summary>
    public TimeSpan Cooldown { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The pause between a change and the next increase; null: it depends on the check.</summary>
    public TimeSpan? CooldownOnScaleUp { get; init; }

    public ScalingSchedule? Schedule { get; init; }

    public bool IsDryRun { get; init; }

    /// <summary>The group's services that are called through the ingress.</summary>
    public IReadOnlyList<string> Services { get; init; } = [];

    /// <summary>The group stops without requests, and the next request starts it.</summary>
    public bool IsOnDemand => Min == 0 && Max > 0 && Services.Count > 0;
}

public enum CheckSource
{
    /// <summary>A fixed value needs no measurement.</summary>
    None,
    Tasks,
    Ingress,
    Prometheus,
    Http,
}

public sealed record ScalingCheck(string Name, CheckSource Source, string Query, ScalingStrategy Strategy)
{
    public TimeSpan Window { get; init; } = TimeSpan.FromMinutes(1);

    public TimeSpan WindowOffset { get; init; }

    /// <summary>Among the checks of a group, one that wants no change does not prevent a reduction.</summary>
    public string Group { get; init; } = "";

    /// <summary>While it has no data, other checks add no instances either.</summary>
    public bool FailsOnError { get; init; }

    public ScalingSchedule? Schedule { get; init; }

    /// <summary>The value is that of all instances together, such as the length of a queue.</summary>
    public bool IsTotal { get; init; }

    /// <summary>Where the number is in a JSON answer, such as <c>queues.0.length</c>.</summary>
    public string Path { get; init; } = "";

    public bool IsExternal => Source is CheckSource.Prometheus or CheckSource.Http;

    /// <summary>Latency and errors do not fall in proportion to the count, so they cannot tell how few instances are enough.</summary>
    public bool OnlyAdds => this is { Source: CheckSource.Ingress, Query: IngressQueries.Latency or IngressQueries.Errors, Strategy: TargetValue };
}

public static class IngressQueries
{
    public const string Requests = "requests";
    public const string Open = "open";
    public const string Errors = "errors";
    public const string Latency = "latency_p95";
}

public abstract record ScalingStrategy
{
    public double MaxScaleUp { get; init; } = double.PositiveInfinity;

    public double MaxScaleDown { get; init; } = double.PositiveInfinity;
}

public sealed record TargetValue(double Target, double Tolerance = TargetValue.DefaultTolerance) : ScalingStrategy
{
    public const double DefaultTolerance = 0.1;
}

/// <summary>Exactly one of the last three values is set.</summary>
/// <param name="Trigger">How many points must be within the bounds.</param>
public sealed record Threshold(double Lower, double Upper, int Trigger, double? Delta, double? Percentage, double? Value) : ScalingStrategy;

public sealed record PassThrough : ScalingStrategy;

public sealed record FixedValue(double Value) : ScalingStrategy;

/// <param name="End">Null: it ends after <paramref name="Duration"/>.</param>
public sealed record ScalingSchedule(PeriodicSchedule Start, PeriodicSchedule? End, TimeSpan Duration)
{
    public bool IsActive(DateTimeOffset now) =>
        Start.LatestDue(now.AddYears(-1), now) is { } began && (End is null ? now - began < Duration : !(End.Next(began) <= now));
}
