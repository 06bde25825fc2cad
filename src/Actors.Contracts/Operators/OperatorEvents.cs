using System.Text.Json.Serialization;
using Actors.Contracts.Collections;
using Actors.Contracts.Scheduling;

namespace Actors.Contracts.Operators;

/// <summary>Something that an operator decided for the whole region.</summary>
public interface IOperatorEvent : IRegionEvent
{
    /// <summary>The request that made it: a retry is answered from it.</summary>
    string RequestId { get; }
}

/// <summary>The scheduler works otherwise from now on.</summary>
/// <param name="Configuration">How.</param>
/// <param name="RequestId">The request that made it.</param>
/// <param name="At">When.</param>
public sealed record SchedulerConfigured(SchedulerConfiguration Configuration, string RequestId, DateTimeOffset At) : IOperatorEvent;

/// <summary>A namespace is new, or changed.</summary>
/// <param name="Namespace">As it is from now on.</param>
/// <param name="RequestId">The request that made it.</param>
/// <param name="At">When.</param>
public sealed record NamespaceApplied(Namespace Namespace, string RequestId, DateTimeOffset At) : IOperatorEvent;

/// <summary>A namespace is gone.</summary>
/// <param name="Name">Its name.</param>
/// <param name="RequestId">The request that made it.</param>
/// <param name="At">When.</param>
public sealed record NamespaceDeleted(string Name, string RequestId, DateTimeOffset At) : IOperatorEvent
{
    /// <summary>The images that are deleted with it, each as <c>namespace/name@digest</c>; null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public EquatableList<string>? Images { get; init; }
}

/// <summary>A node pool is new, or changed.</summary>
/// <param name="Pool">As it is from now on.</param>
/// <param name="RequestId">The request that made it.</param>
/// <param name="At">When.</param>
public sealed record NodePoolApplied(NodePool Pool, string RequestId, DateTimeOffset At) : IOperatorEvent;

/// <summary>A node pool is gone.</summary>
/// <param name="Name">Its name.</param>
/// <param name="RequestId">The request that made it.</param>
/// <param name="At">When.</param>
public sealed record NodePoolDeleted(string Name, string RequestId, DateTimeOffset At) : IOperatorEvent;

/// <summary>The region's servers are looked after otherwise from now on.</summary>
/// <param name="Configuration">How.</param>
/// <param name="RequestId">The request that made it.</param>
/// <param name="At">When.</param>
public sealed record AutopilotConfigured(AutopilotConfiguration Configuration, string RequestId, DateTimeOffset At) : IOperatorEvent;

/// <summary>A saved state took the place of the region's. It is one event, so all servers switch at the same index.</summary>
/// <param name="State">All pieces of the saved state.</param>
/// <param name="RequestId">The request that made it.</param>
/// <param name="At">When.</param>
public sealed record RegionRestored(IReadOnlyList<SavedChunk> State, string RequestId, DateTimeOffset At) : IOperatorEvent
{
    /// <summary>All present volumes stay, and deleted ones stay deleted. Otherwise only those with owners or backups stay.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool KeepsVolumes { get; init; }

    /// <summary>A volume that the region has only adopted from its node gets its saved record back, with its settings and backups.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ReplacesAdoptedVolumes { get; init; }
}
