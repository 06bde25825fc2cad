using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Ingress;
using Akka.Actor;

namespace Actors.Server.Usage;

/// <summary>The latest samples of all nodes, added up. Nothing in it changes after <see cref="RoundBuilder"/> has returned it.</summary>
/// <param name="Interval">The time between two rounds.</param>
public sealed record UsageRound(DateTimeOffset At, TimeSpan Interval) : INoSerializationVerificationNeeded
{
    public UsageValues Region { get; } = new();

    public Dictionary<NodeId, UsageValues> Nodes { get; } = [];

    /// <summary>All jobs that are not dead. What launched and dispatched jobs use counts for their parent.</summary>
    public Dictionary<JobId, JobUse> Jobs { get; } = [];

    /// <summary>The name of a ready node whose traffic is not known, or null.</summary>
    public string? SilentNode { get; internal set; }
}

public sealed class JobUse(Job job)
{
    public Job Job => job;

    public UsageValues Values { get; } = new();

    /// <summary>The groups with samples.</summary>
    public Dictionary<string, GroupUse> Groups { get; } = [];

    /// <summary>The services with traffic.</summary>
    public Dictionary<string, Traffic> Services { get; } = [];
}

/// <summary>The statistics of a group have its settled instances only. An instance that starts uses more than its load explains.</summary>
public sealed class GroupUse
{
    /// <summary>Percent of one core.</summary>
    public Statistic CpuPercent { get; } = new();

    public Statistic CpuPercentOfReserved { get; } = new();

    public Statistic MemoryBytes { get; } = new();

    public Statistic MemoryPercentOfReserved { get; } = new();

    /// <summary>Includes the instances that start.</summary>
    public Dictionary<string, TaskUse> Tasks { get; } = [];
}

public sealed class TaskUse
{
    public Statistic CpuMhz { get; } = new();

    public Statistic MemoryMb { get; } = new();
}

/// <summary>One value of each instance.</summary>
public sealed class Statistic
{
    public int Count { get; private set; }

    public double Sum { get; private set; }

    public double Min { get; private set; }

    public double Max { get; private set; }

    public void Add(double value) => (Min, Max, Sum, Count) = (Count == 0 ? value : Math.Min(Min, value), Math.Max(Max, value), Sum + value, Count + 1);
}

/// <summary>What goes through the ingress.</summary>
public sealed class Traffic
{
    private readonly float[] _latencies = new float[LatencyBuckets.Count];

    /// <summary>Requests and TCP connections per second.</summary>
    public double Requests { get; private set; }

    public double Errors { get; private set; }

    public long Open { get; private set; }

    public double? LatencyMs => LatencyBuckets.Percentile95(_latencies);

    /// <summary>The name of a node that had a part of this traffic and no longer reports, or null.</summary>
    public string? SilentNode { get; internal set; }

    internal void Add(ServiceReport report) => Add(report.Requests, report.Errors, report.Open, report.Latencies);

    internal static Traffic Sum(IEnumerable<Traffic> parts)
    {
        var sum = new Traffic();
        foreach (var part in parts)
        {
            sum.Add(part.Requests, part.Errors, part.Open, part._latencies);
            sum.SilentNode ??= part.SilentNode;
        }

        return sum;
    }

    internal void WriteTo(UsageValues values) =>
        (values[UsageMetric.Requests], values[UsageMetric.Errors], values[UsageMetric.LatencyMs]) = (_latencies.Sum(), Errors, LatencyMs);

    private void Add(double requests, double errors, long open, IReadOnlyList<float> latencies)
    {
        (Requests, Errors, Open) = (Requests + requests, Errors + errors, Open + open);
        for (var i = 0; i < Math.Min(latencies.Count, _latencies.Length); i++) _latencies[i] += latencies[i];
    }
}
