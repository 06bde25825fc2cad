using Actors.Contracts;
using Actors.Ingress;
using Actors.Operations.Scaling;
using Actors.Server.Hosting;

namespace Actors.Server.Usage;

/// <summary>The reports that a server has received from its own clients.</summary>
internal sealed record UsageForwarded(IReadOnlyList<ForwardedReport> Reports) : IServerMessage;

/// <param name="Report">As on the client link.</param>
internal sealed record ForwardedReport(NodeId Node, byte[] Report);

/// <summary>The ingress of a node holds requests for services without instances.</summary>
internal sealed record ServicesAwaited(NodeId Node, IReadOnlyList<JobService> Services) : IServerMessage;

/// <summary>Starts a group that has scaled to zero, or keeps it from doing so. It is repeated while the need lasts.</summary>
internal sealed record GroupNeeded(GroupNeed Need) : IServerMessage;

/// <summary>Something that only the leader notices about a group.</summary>
/// <param name="Subject">The scheduled command or the scaling check.</param>
/// <param name="Text">Whole sentences.</param>
public sealed record GroupProblem(JobId Job, string Group, string Subject, string Text);

/// <summary>The scheduled commands that do not run. It replaces the last message.</summary>
/// <param name="Running">The instances that run a command now.</param>
internal sealed record SchedulesExplained(IReadOnlyList<GroupProblem> Problems, IReadOnlyList<Contracts.AllocationId> Running) : IServerMessage;

/// <summary>What the leader says about each group with a scaling policy. It replaces the last message.</summary>
internal sealed record ScalingExplained(IReadOnlyList<ScalingNote> Notes) : IServerMessage
{
    /// <summary>The checks whose sources give no data.</summary>
    public IReadOnlyList<GroupProblem> Problems { get; init => field = value ?? []; } = [];
}

/// <summary>Why a group has its count.</summary>
public sealed record ScalingNote(string Namespace, string Job, string Group, int Count, string Text);

internal sealed record AskHistory(long Series, string Range) : IServerMessage;

/// <param name="Steps">The values of all metrics, by Unix time in seconds.</param>
internal sealed record HistoryFound(Dictionary<long, double?[]> Steps) : IServerMessage
{
    public static HistoryFound Of(IEnumerable<HistoryPoint> points) =>
        new(points.ToDictionary(point => point.At.ToUnixTimeSeconds(), point => UsageValues.Metrics.Select(metric => point.Values[metric]).ToArray()));

    public IEnumerable<HistoryPoint> ToPoints()
    {
        foreach (var (time, numbers) in Steps)
        {
            var values = new UsageValues();
            foreach (var (metric, number) in UsageValues.Metrics.Zip(numbers)) values[metric] = number;
            yield return new HistoryPoint(DateTimeOffset.FromUnixTimeSeconds(time), values);
        }
    }
}
