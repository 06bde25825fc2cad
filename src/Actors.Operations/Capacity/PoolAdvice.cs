using Actors.Contracts;
using Actors.Contracts.Nodes;

namespace Actors.Operations.Capacity;

/// <summary>How many nodes a pool may have, and how fast that may change.</summary>
public sealed record PoolLimits
{
    public int Min { get; init; } = 1;

    /// <summary>Required for a pool whose machines are added automatically.</summary>
    public int? Max { get; init; }

    /// <summary>Nodes are missing when more than this share of the pool's CPU or memory is reserved.</summary>
    public int TargetPercent { get; init; } = 100;

    /// <summary>Holds for additions and for removals separately, so that removals never prevent an addition.</summary>
    public int ChangesPerHour { get; init; } = 10;

    public TimeSpan UnneededTime { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>How long nodes may take to join, to drain, and to stop.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(15);
}

/// <param name="Template">Stands for new nodes while the pool has none.</param>
public sealed record PoolFacts(string Name, PoolLimits Limits, Node? Template = null);

/// <param name="Jobs">The jobs whose allocations would move.</param>
/// <param name="Reason">Completes "because".</param>
public sealed record SpareNode(Node Node, IReadOnlyList<JobId> Jobs, string Reason);

/// <summary>What a pool lacks or can spare. Its texts name no jobs, because they are shown to all who may read nodes.</summary>
/// <param name="Nodes">The number of nodes that are not down.</param>
public sealed record PoolAdvice(string Pool, int Nodes)
{
    public int Missing { get; init; }

    /// <summary>Why nodes are missing. Completes "because".</summary>
    public string Reason { get; init; } = "";

    /// <summary>The jobs that wait for the missing nodes.</summary>
    public IReadOnlyList<JobId> Waiting { get; init; } = [];

    /// <summary>The number of waiting instances that a new node would not take.</summary>
    public int Unplaceable { get; init; }

    /// <summary>Nodes that can all be removed together.</summary>
    public IReadOnlyList<SpareNode> Spare { get; init; } = [];

    /// <summary>Why nodes stay although little of them is reserved.</summary>
    public IReadOnlyList<string> Kept { get; init; } = [];

    internal static string Count(int count, string noun) => count == 1 ? $"1 {noun}" : $"{count} {noun}s";
}
