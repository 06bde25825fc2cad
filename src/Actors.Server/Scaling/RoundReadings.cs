using Actors.Contracts;
using Actors.Operations.Scaling;
using Actors.Server.Usage;

namespace Actors.Server.Scaling;

/// <summary>Answers a group's checks from the samples of one round.</summary>
/// <param name="running">How many instances of the group run.</param>
internal sealed class RoundReadings(UsageRound round, JobId job, ScaledGroup group, int running)
{
    private readonly JobUse? _use = round.Jobs.GetValueOrDefault(job);

    public bool IsIdle => Traffic is { Requests: 0, Open: 0 } && TrafficGap is null;

    private Traffic Traffic => field ??= Traffic.Sum(group.Policy!.Services.Select(name => _use?.Services.GetValueOrDefault(name)).OfType<Traffic>());

    private string? TrafficGap => (Traffic.SilentNode ?? round.SilentNode) is { } node ? $"node {node} does not report its requests"
        : round.Nodes.Count == 0 ? "no node reports"
        : null;

    public Reading Read(ScalingCheck check) => check.Source == CheckSource.Ingress ? ReadIngress(check) : ReadTasks(check.Query.Split('_'));

    /// <summary>Divides by the wanted count, so that instances that still start are not asked for again.</summary>
    private Reading ReadIngress(ScalingCheck check)
    {
        var instances = check.IsTotal ? 1 : Math.Max(1, group.Count);
        var value = check.Query switch
        {
            IngressQueries.Requests => Traffic.Requests / instances,
            IngressQueries.Open => (double)Traffic.Open / instances,
            IngressQueries.Errors => Traffic.Errors / instances,
            _ => Traffic.LatencyMs ?? 0,
        };
        return new Reading([value], instances, TrafficGap);
    }

    private Reading ReadTasks(string[] query)
    {
        if (_use?.Groups.GetValueOrDefault(group.Name) is not { CpuPercent.Count: > 0 } use)
            return Reading.Missing(running == 0 ? "no instance runs" : "its instances are starting, or their nodes do not report");

        var samples = query[1] switch
        {
            "cpu" => use.CpuPercent,
            "cpu-allocated" => use.CpuPercentOfReserved,
            "memory" => use.MemoryBytes,
            _ => use.MemoryPercentOfReserved,
        };
        var value = query[0] switch
        {
            "sum" => samples.Sum,
            "min" => samples.Min,
            "max" => samples.Max,
            _ => samples.Sum / samples.Count,
        };

        // A rollout has more instances than the count, which is no reason to raise it.
        var expected = Math.Min(running, group.Count);
        var gap = samples.Count < expected ? $"{expected - samples.Count} of {expected} instances are starting, or their nodes do not report" : null;
        return new Reading([value], Math.Min(samples.Count, group.Count), gap);
    }
}
