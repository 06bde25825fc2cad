using System.Globalization;
using Actors.Contracts.Jobs;
using Actors.State.Jobs;

namespace Actors.Operations.Scaling;

/// <param name="Readings">One for each check of the policy, in their order.</param>
/// <param name="Events">The group's scaling events, the oldest first. They are in the log, so pauses outlast a leader.</param>
public sealed record ScalingInput(int Count, IReadOnlyList<Reading> Readings, IReadOnlyList<ScalingEvent> Events, DateTimeOffset Now)
{
    /// <summary>All nodes have reported, and none has a request for the group.</summary>
    public bool IsIdle { get; init; }

    /// <summary>Why the group must have an instance although it may have no load, or null. It completes "because".</summary>
    public string? Need { get; init; }
}

/// <summary>What a leader remembers of a group.</summary>
/// <param name="Count">The count that it expects.</param>
/// <param name="Peaks">The counts that were needed during the cooldown and not exceeded since, the highest first.</param>
public sealed record ScalingMemory(int Count, IReadOnlyList<(DateTimeOffset At, int Count)> Peaks)
{
    public static ScalingMemory Empty { get; } = new(0, []);

    internal ScalingMemory With(int needed, DateTimeOffset now, TimeSpan cooldown) =>
        this with { Peaks = [.. Peaks.Where(peak => peak.Count > needed && now - peak.At < cooldown), (now, needed)] };
}

/// <param name="Reason">Completes "because".</param>
public sealed record ScalingDecision(int Count, string Reason, ScalingMemory Memory);

/// <summary>Decides the count of a group: up at once, and down to the highest count that the cooldown has needed.</summary>
public static class ScalingRules
{
    private static readonly TimeSpan MaxStep = TimeSpan.FromMinutes(1);

    // An autoscaler leaves no trace while it has nothing to change.
    private static readonly TimeSpan AutoscalerSilence = TimeSpan.FromDays(1);

    public static ScalingDecision Decide(GroupPolicy policy, ScalingInput input, ScalingMemory memory)
    {
        ArgumentNullException.ThrowIfNull(policy);
        ArgumentNullException.ThrowIfNull(input);
        ArgumentNullException.ThrowIfNull(memory);
        var proposal = Propose(policy, input);
        proposal = Limit(policy, proposal.Count == 0 && input.Need is { } need ? new Proposal(1, need) : proposal);

        // A new leader does not know why the count is as high as it is. Nor does a leader after somebody else has raised it.
        if (input.Count > memory.Count) memory = memory.With(input.Count, input.Now, policy.Cooldown);
        memory = memory.With(proposal.Count, input.Now, policy.Cooldown);

        var allowed = Math.Clamp(input.Count, policy.Min, policy.Max);
        var (count, reason) = allowed != input.Count ? (allowed, $"the policy allows {policy.Min} to {policy.Max}")
            : FindOtherScaler(policy, input) is { } other ? (input.Count, other)
            : proposal.Count > input.Count ? Increase(policy, input, proposal)
            : proposal.Count < input.Count ? Reduce(policy, input, proposal, memory)
            : (input.Count, proposal.Reason);
        return new ScalingDecision(count, reason, memory with { Count = Math.Max(count, input.Count) });
    }

    /// <summary>The shortest time between two reductions, and between two increases for latency.</summary>
    internal static TimeSpan StepOf(GroupPolicy policy) => policy.Cooldown / 5 < MaxStep ? policy.Cooldown / 5 : MaxStep;

    private static string Clock(DateTimeOffset time) => time.UtcDateTime.ToString("HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);

    private static Proposal Propose(GroupPolicy policy, ScalingInput input)
    {
        if (policy.Schedule?.IsActive(input.Now) == false) return new Proposal(input.Count, "the schedule of the policy is not active");

        var votes = new List<(ScalingCheck Check, Proposal Proposal)>();
        foreach (var (check, reading) in policy.Checks.Zip(input.Readings).Where(pair => pair.First.Schedule?.IsActive(input.Now) != false))
        {
            if (CheckRules.Propose(policy, check, reading, input.Count) is not { } proposal) continue;
            if (check.FailsOnError && proposal.LacksData && reading.Points.Count == 0) return proposal;
            votes.Add((check, AtZero(policy, check, proposal, input)));
        }

        var decided = votes.Where(vote => vote.Check.Group.Length > 0 && vote.Proposal.Count != input.Count).Select(vote => vote.Check.Group).ToHashSet();
        var highest = votes
            .Where(vote => vote.Proposal.Count != input.Count || vote.Proposal.LacksData || !decided.Contains(vote.Check.Group))
            .Select(vote => vote.Proposal)
            .MaxBy(proposal => proposal.Count) ?? new Proposal(input.Count, "no check asks for another count");
        return highest.Count == 0 && input.Count > 0 && policy.IsOnDemand && !input.IsIdle ? new Proposal(1, "it may still get requests") : highest;
    }

    /// <summary>A running program always uses some CPU and memory, and a stopped one cannot ask for more. So only requests decide between 0 and 1.</summary>
    private static Proposal AtZero(GroupPolicy policy, ScalingCheck check, Proposal proposal, ScalingInput input)
    {
        if (check.Source is not (CheckSource.Tasks or CheckSource.Ingress) || proposal.Count > 1) return proposal;
        if (policy.IsOnDemand && input.IsIdle && (!proposal.LacksData || input.Count == 0)) return new Proposal(0, "there were no requests");
        var canReturn = policy.IsOnDemand || policy.Checks.Any(other => other.Source != CheckSource.Tasks);
        return canReturn ? proposal : proposal with { Count = Math.Min(1, input.Count) };
    }

    private static Proposal Limit(GroupPolicy policy, Proposal proposal) =>
        proposal.Count > policy.Max ? proposal with { Count = policy.Max, Reason = $"{proposal.Reason}; that needs {proposal.Count}, but max is {policy.Max}" }
        : proposal.Count < policy.Min ? proposal with { Count = policy.Min, Reason = $"{proposal.Reason}; min is {policy.Min}" }
        : proposal;

    private static string? FindOtherScaler(GroupPolicy policy, ScalingInput input)
    {
        var ofAutoscaler = input.Events.LastOrDefault(e => e.Meta?.Keys.Any(key => key.StartsWith("nomad_", StringComparison.Ordinal)) == true);
        if (ofAutoscaler is not null && input.Now - ofAutoscaler.Time < AutoscalerSilence)
            return $"Nomad's autoscaler acted on it at {Clock(ofAutoscaler.Time)}; the region takes over after a day without it";

        return LastChange(input, change => !ScaledCounts.IsAutomatic(change)) is { } foreign && input.Now - foreign.Time < policy.Cooldown
            ? $"somebody else set the count to {foreign.Count}; scaling is paused until {Clock(foreign.Time + policy.Cooldown)}"
            : null;
    }

    private static (int Count, string Reason) Increase(GroupPolicy policy, ScalingInput input, Proposal proposal)
    {
        var pause = policy.CooldownOnScaleUp ?? proposal.Delay;
        return pause > TimeSpan.Zero && LastChange(input, _ => true)?.Time + pause is { } earliest && earliest > input.Now
            ? (input.Count, $"its cooldown lasts until {Clock(earliest)}; {proposal.Reason}, which needs {proposal.Count}")
            : (proposal.Count, proposal.Reason);
    }

    private static (int Count, string Reason) Reduce(GroupPolicy policy, ScalingInput input, Proposal proposal, ScalingMemory memory)
    {
        DateTimeOffset?[] pauses =
        [
            .. memory.Peaks.Where(peak => peak.Count >= input.Count).Select(peak => peak.At + policy.Cooldown),
            LastChange(input, change => change.Count > change.PreviousCount)?.Time + policy.Cooldown,
            LastChange(input, _ => true)?.Time + StepOf(policy),
        ];
        if (pauses.Max() is { } earliest && earliest > input.Now)
            return (input.Count, $"its cooldown lasts until {Clock(earliest)}; {proposal.Reason}, which needs {proposal.Count}");

        var (at, highest) = memory.Peaks[0];
        return (highest, highest == proposal.Count ? proposal.Reason : $"{proposal.Reason}; it needed {highest} at {Clock(at)}");
    }

    private static ScalingEvent? LastChange(ScalingInput input, Func<ScalingEvent, bool> which) => input.Events.LastOrDefault(e => e.Count is not null && which(e));
}
