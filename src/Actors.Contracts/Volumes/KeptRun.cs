using System.Text.Json.Serialization;
using Actors.Contracts.Collections;

namespace Actors.Contracts.Volumes;

/// <summary>What has become of the files of a <see cref="KeptRun"/>.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<KeptState>))]
public enum KeptState
{
    /// <summary>They stay until they expire.</summary>
    Kept,

    /// <summary>They include a database that no container has. They do not expire.</summary>
    SetAside,

    /// <summary>A container or a volume has got them.</summary>
    Restored,

    /// <summary>A person has given them up. They stay until they expire.</summary>
    Discarded,
}

/// <summary>The files that a container wrote outside of its volumes. Its node keeps them after it has ended.</summary>
/// <param name="Id">The short ID of the container.</param>
/// <param name="JobId">The job of the container.</param>
/// <param name="Group">The name of its group.</param>
/// <param name="Task">The name of its task.</param>
/// <param name="Allocation">The allocation in which it ran.</param>
public sealed record KeptRun([property: JsonPropertyName("ID")] string Id, JobId JobId, string Group, string Task, AllocationId Allocation)
{
    internal const string Feature = "kept-files";

    /// <summary>Tells the job from a later one of the same name.</summary>
    public ulong JobCreateIndex { get; init; }

    /// <summary>The index in the name of the allocation.</summary>
    public int NameIndex { get; init; }

    /// <summary>When the container was created.</summary>
    public DateTimeOffset StartedAt { get; init; }

    /// <summary>When the files were stored.</summary>
    public DateTimeOffset EndedAt { get; init; }

    /// <summary>When the node deletes the files, unless they are <see cref="KeptState.SetAside"/>.</summary>
    public DateTimeOffset ExpiresAt { get; init; }

    /// <summary>The disk space that the files take.</summary>
    public long Bytes { get; init; }

    /// <summary>A few files and folders that describe the content.</summary>
    public EquatableList<string> Paths { get; init => field = value ?? []; } = [];

    /// <summary>The paths of a few database files.</summary>
    public EquatableList<string> Databases { get; init => field = value ?? []; } = [];

    /// <summary>What has become of the files.</summary>
    public KeptState State { get; init; }

    /// <summary>The allocation whose container was given the files, or null.</summary>
    public AllocationId? TakenBy { get; init; }

    /// <summary>The name of the stopped container that has the files because they could not be copied, or null.</summary>
    public string? Container { get; init; }

    /// <summary>The node has deleted the files early, because it needed the disk space.</summary>
    public bool IsDropped { get; init; }

    internal bool IsOfTask(Jobs.Job job, string group, string task) =>
        JobId == new JobId(job.Namespace, job.Id) && JobCreateIndex == job.CreateIndex && Group == group && Task == task;

    /// <summary>Whether it has a database that waits for a container or for a decision.</summary>
    internal bool HasWaitingDatabase() => State == KeptState.SetAside && !IsDropped;

    /// <summary>Whether only a stopped container has the files, and nobody has given them up.</summary>
    internal bool IsUncopied() => Container is not null && State is KeptState.Kept or KeptState.SetAside;

    /// <summary>Whether the node has dropped files that nothing else has and nobody has given up.</summary>
    internal bool IsLost() => IsDropped && State is KeptState.Kept or KeptState.SetAside;
}
