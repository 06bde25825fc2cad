using Actors.Contracts;
using Actors.Operations.Scaling;
using Actors.Server.Usage;
using Actors.State;

namespace Actors.Server.Scaling;

/// <summary>What the scaler keeps of one group during a term.</summary>
internal sealed class GroupWatch(JobId job, ScaledGroup group)
{
    private static readonly TimeSpan NeedLasts = TimeSpan.FromSeconds(30);

    private readonly Dictionary<int, double[]> _points = [];
    private (string? Reason, DateTimeOffset At) _need;
    private ScalingMemory _memory = ScalingMemory.Empty;
    private DateTimeOffset _evaluatedAt;

    public JobId Job => job;

    public ScaledGroup Group { get; set; } = group;

    /// <summary>The sentence about the last decision.</summary>
    public string Note { get; set; } = "";

    /// <summary>A command is under way.</summary>
    public bool IsChanging { get; set; }

    /// <summary>The checks whose sources gave no data for the last decision.</summary>
    public IReadOnlyList<GroupProblem> Problems { get; private set; } = [];

    /// <summary>Whether the region itself would start it now.</summary>
    public bool IsAsleep => !IsChanging && Group is { Count: 0, Obstacle: null, Policy.Max: > 0 };

    public IEnumerable<ExternalQuery> Queries => Group.Policy!.Checks.Where(check => check.IsExternal).Select(ExternalQuery.Of);

    // Rounds are not exactly one interval apart.
    public bool IsDue(UsageRound round) =>
        !IsChanging && Group.Policy is { } policy && (round.At - _evaluatedAt).Duration() >= policy.EvaluationInterval - (round.Interval / 2);

    public void KeepAwake(string reason, DateTimeOffset now) => _need = (reason, now);

    public ScalingDecision Decide(RegionState state, UsageRound round, IReadOnlyDictionary<ExternalQuery, Reading> external, DateTimeOffset now)
    {
        var policy = Group.Policy!;
        var running = state.SummaryOf(job)?.Groups.GetValueOrDefault(Group.Name).Running ?? 0;
        var samples = new RoundReadings(round, job, Group, running);
        var step = policy.EvaluationInterval > round.Interval ? policy.EvaluationInterval : round.Interval;
        var readings = policy.Checks.Select((check, index) => AddEarlierPoints(index, check, Read(check), step)).ToList();
        var events = state.FindJob(job)?.Scalings?.Where(scaling => scaling.Group == Group.Name).ToList() ?? [];

        // Without instances, a deployment would succeed whether or not its version works.
        var isIdle = samples.IsIdle && state.LatestDeployment(job) is not { Active: true };
        var input = new ScalingInput(Group.Count, readings, events, now) { IsIdle = isIdle, Need = now - _need.At < NeedLasts ? _need.Reason : null };
        var decision = ScalingRules.Decide(policy, input, _memory);
        Problems =
        [
            .. from pair in Enumerable.Zip(policy.Checks, readings)
               where pair.First.IsExternal && pair.Second.Points.Count == 0
               select new GroupProblem(job, Group.Name, pair.First.Name, $"Check \"{pair.First.Name}\" has no data ({pair.Second.Gap})."),
        ];
        (_memory, _evaluatedAt) = (decision.Memory, round.At);
        return decision;

        Reading Read(ScalingCheck check) => check.Source is CheckSource.Tasks or CheckSource.Ingress
            ? samples.Read(check)
            : external.GetValueOrDefault(ExternalQuery.Of(check), Reading.Missing("it is new")) with { Instances = Group.Count };
    }

    /// <summary>A threshold counts points, and only Prometheus returns more than one.</summary>
    private Reading AddEarlierPoints(int index, ScalingCheck check, Reading reading, TimeSpan step)
    {
        _points.Remove(index, out var earlier);
        if (check is not { Strategy: Threshold threshold, Source: not CheckSource.Prometheus } || reading.Points.Count == 0) return reading;
        var kept = Math.Max(threshold.Trigger, (int)(check.Window / step));
        return reading with { Points = _points[index] = [.. (earlier ?? []).Concat(reading.Points).TakeLast(kept)] };
    }
}
