namespace Actors.Server.Usage;

/// <summary>The names are columns of the history and keys of the HTTP API. Add new ones at the end.</summary>
public enum UsageMetric
{
    CpuMhz,
    CpuReservedMhz,
    MemoryMb,
    MemoryReservedMb,
    DiskPercent,

    /// <summary>Allocations with a running task.</summary>
    Instances,

    /// <summary>HTTP requests through the ingress, per second.</summary>
    Requests,

    /// <summary>Failed requests and connections per second.</summary>
    Errors,

    /// <summary>The time within which 95 % of the requests were answered.</summary>
    LatencyMs,
    Restarts,
    Deployments,
    CountChanges,
}

/// <summary>A value for each metric of a job, a node or the region; null: it was not measured.</summary>
public sealed class UsageValues
{
    private readonly float[] _values = new float[Metrics.Count];

    public UsageValues() => Array.Fill(_values, float.NaN);

    public static IReadOnlyList<UsageMetric> Metrics { get; } = Enum.GetValues<UsageMetric>();

    public double? this[UsageMetric metric]
    {
        get => float.IsFinite(_values[(int)metric]) ? _values[(int)metric] : null;
        set => _values[(int)metric] = (float)(value ?? double.NaN);
    }

    /// <summary>Events are added up over time. Everything else is averaged.</summary>
    public static bool IsEvent(UsageMetric metric) => metric is UsageMetric.Restarts or UsageMetric.Deployments or UsageMetric.CountChanges;

    public void Add(UsageMetric metric, double? value)
    {
        if (value is not null) this[metric] = (this[metric] ?? 0) + value;
    }
}

/// <summary>Joins the values of several moments.</summary>
public sealed class UsageMean
{
    private readonly UsageValues _sums = new();
    private readonly int[] _counts = new int[UsageValues.Metrics.Count];

    public void Add(UsageValues values)
    {
        for (var i = 0; i < _counts.Length; i++)
        {
            if (values[(UsageMetric)i] is not { } value) continue;
            _sums.Add((UsageMetric)i, value);
            _counts[i]++;
        }
    }

    public UsageValues ToValues()
    {
        var values = new UsageValues();
        foreach (var metric in UsageValues.Metrics) values[metric] = _sums[metric] / (UsageValues.IsEvent(metric) ? 1 : _counts[(int)metric]);
        return values;
    }
}
