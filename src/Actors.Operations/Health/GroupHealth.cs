using Actors.Contracts.Allocations;

namespace Actors.Operations.Health;

/// <summary>Whether a service works, the best first.</summary>
public enum ServiceStatus
{
    Healthy,

    /// <summary>Instances are missing, but they are on their way and nothing went wrong.</summary>
    Starting,

    /// <summary>It answers, but not with all instances, or not reliably.</summary>
    Degraded,

    Down,
}

/// <summary>The kinds of causes. One that can lead to others comes before them.</summary>
public enum CauseKind
{
    Node,
    Disk,
    Password,
    Driver,
    Network,
    Task,
    Check,
    Ingress,
    Placement,
}

/// <param name="Text">One or two sentences without a final full stop.</param>
public sealed record HealthCause(CauseKind Kind, string Text)
{
    /// <summary>An allocation whose logs may tell more, or null.</summary>
    public Allocation? Allocation { get; init; }

    /// <summary>Null: it explains only the group that has it.</summary>
    public CauseOrigin? Origin { get; init; }

    /// <summary>The group waits for a switchover, and no machine is known to have failed.</summary>
    public bool IsSwitchover { get; init; }
}

/// <summary>A cause that explains the failures of the job's other groups too.</summary>
/// <param name="Summary">A clause such as <c>Node c is down</c>.</param>
/// <param name="Node">The name of the machine that fails, or null.</param>
public sealed record CauseOrigin(string Summary, string? Node)
{
    /// <summary>The machine has just fallen silent, and its heartbeats are not overdue yet.</summary>
    public bool IsSuspected { get; init; }
}

/// <summary>Whether a group of a service or system job works.</summary>
/// <param name="Healthy">The instances that work, of all versions.</param>
/// <param name="Causes">Why it is degraded or down, the most likely root cause first.</param>
public sealed record GroupHealth(string Group, ServiceStatus Status, int Wanted, IReadOnlyList<Allocation> Healthy, IReadOnlyList<HealthCause> Causes)
{
    public bool IsFailing => Status is ServiceStatus.Degraded or ServiceStatus.Down;

    /// <summary>Nothing is broken, but no node can take some of its allocations.</summary>
    public bool OnlyLacksRoom => Causes is [{ Kind: CauseKind.Placement }, ..];

    /// <summary>The origin of its first cause, or null.</summary>
    public CauseOrigin? Origin => Causes is [var first, ..] ? first.Origin : null;

    public string StatusWord => Status.ToString().ToLowerInvariant();

    /// <summary>Such as <c>1 of 2 healthy</c>.</summary>
    public string Count => $"{Math.Min(Healthy.Count, Wanted)} of {Wanted} healthy";

    /// <summary>The causes as sentences; "": there are none.</summary>
    public string Reason => string.Join(' ', Causes.Select(cause => $"{cause.Text}."));

    public string Text => $"Group {Group} is {StatusWord}: {Count}. {Reason}".TrimEnd();
}
