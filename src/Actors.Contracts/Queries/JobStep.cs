using System.Text.Json.Serialization;

namespace Actors.Contracts.Queries;

/// <summary>A group of a workflow, which is a batch job whose groups wait for each other to complete.</summary>
public sealed record JobStep
{
    /// <summary>The name of the task group that this step runs.</summary>
    public required string Name { get; init; }

    /// <summary>The steps that must complete before it starts.</summary>
    public IReadOnlyList<string> After { get; init; } = [];

    /// <summary>The progress of the step, derived from its allocations and from the earlier steps.</summary>
    public StepState State { get; init; }

    /// <summary>Which allocation has failed and how, as a sentence. Null unless the step has failed.</summary>
    public string? Failure { get; init; }

    /// <summary>The number of allocations that must succeed for the step to complete.</summary>
    public int Wanted { get; init; }

    /// <summary>How many of its allocations have succeeded.</summary>
    public int Complete { get; init; }

    /// <summary>When its first allocation was placed, or null. After a rerun, only the allocations that still count are considered.</summary>
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>When its last allocation ended, or null until then.</summary>
    public DateTimeOffset? FinishedAt { get; init; }
}

/// <summary>The progress of a <see cref="JobStep"/>.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<StepState>))]
public enum StepState
{
    /// <summary>An earlier step has not completed yet.</summary>
    [JsonStringEnumMemberName("waiting")] Waiting,

    /// <summary>It may start, and waits for room or for a retry.</summary>
    [JsonStringEnumMemberName("pending")] Pending,

    /// <summary>At least one of its allocations is starting or running.</summary>
    [JsonStringEnumMemberName("running")] Running,

    /// <summary>All of its allocations have succeeded.</summary>
    [JsonStringEnumMemberName("complete")] Complete,

    /// <summary>An allocation has failed with no retry left, or has reached its maximum run time.</summary>
    [JsonStringEnumMemberName("failed")] Failed,

    /// <summary>It does not run, because an earlier step has failed or was skipped.</summary>
    [JsonStringEnumMemberName("skipped")] Skipped,

    /// <summary>The job was stopped before the step completed.</summary>
    [JsonStringEnumMemberName("stopped")] Stopped,
}
