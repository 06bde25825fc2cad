using System.Text.Json.Serialization;
using Actors.Contracts;
using Actors.Server.Variables;
using Actors.State;

namespace Actors.Server.Following;

[JsonConverter(typeof(JsonStringEnumConverter<JobPhase>))]
public enum JobPhase
{
    /// <summary>Its file has changed, and it waits for the jobs before it.</summary>
    Pending,
    Deploying,
    Applied,
    Failed,

    /// <summary>It was changed by hand.</summary>
    Drifted,

    /// <summary>It runs, but its file is gone.</summary>
    Orphaned,
}

public enum FollowState
{
    /// <summary>The leader has not checked the repository with these settings yet.</summary>
    Pending,
    Applying,
    Synced,
    Drifted,
    Failed,
    Invalid,
    Unreachable,
    Paused,
}

/// <summary>A job that comes from a repository.</summary>
public sealed record FollowedJob(JobId Id, string File, JobPhase Phase)
{
    /// <summary>The <see cref="PlannedJob.Hash"/> of what was last registered or refused; "": the file must be applied whatever it contains.</summary>
    public string Hash { get; init; } = "";

    /// <summary>The commit from which the job was last registered; "": never.</summary>
    public string Commit { get; init; } = "";

    public ulong Version { get; init; }

    /// <summary>Identifies the registered version also if the job was purged and created again.</summary>
    public ulong JobModifyIndex { get; init; }

    /// <summary>The region refused the file, so the registered version is an earlier one.</summary>
    public bool IsRefused { get; init; }

    /// <summary>It may be collected: it is a batch job, or is stopped by its file.</summary>
    public bool Ends { get; init; }

    public string Reason { get; init; } = "";
}

/// <summary>How far a source is applied. The leader stores it, and the next leader continues from it.</summary>
public sealed record FollowStatus(string SourceId)
{
    /// <summary>The last of <see cref="FollowSource.Requests"/> after which the repository was checked.</summary>
    public long Answered { get; init; }

    public GitCommit? Commit { get; init; }

    /// <summary>The <see cref="FollowPlan.Digest"/> of the last valid commit.</summary>
    public string Digest { get; init; } = "";

    /// <summary>Why the commit cannot be applied, or "".</summary>
    public string Problem { get; init; } = "";

    /// <summary>Why the repository could not be read, or "".</summary>
    public string FetchProblem { get; init; } = "";

    /// <summary>Why the git server did not accept the commit's status, or "".</summary>
    public string ReportProblem { get; init; } = "";

    /// <summary>In the order in which they are applied.</summary>
    public IReadOnlyList<FollowedJob> Jobs { get; init; } = [];

    /// <summary>Joins the two <see cref="StatusRecords"/>; null: there is only one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Revision { get; init; }
}

/// <summary>A source with its status, as the CLI, the web UI, alerts and the git server show it.</summary>
public sealed record Followed(FollowSource Source, FollowStatus Status)
{
    public const string Prefix = "follow/";

    public FollowState State => Summary.State;

    public string Reason => Summary.Reason;

    private (FollowState State, string Reason) Summary => this switch
    {
        { Source.Paused: true } => (FollowState.Paused, $"Nothing is applied. To continue: pbm follow update -paused=false {Source.Name}"),
        _ when Status.Answered < Source.SettingsRequest => (FollowState.Pending, "The leader has not checked the repository yet."),
        { Status.FetchProblem.Length: > 0 } => (FollowState.Unreachable, Status.FetchProblem),
        { Status.Problem.Length: > 0 } => (FollowState.Invalid, Status.Problem),
        _ when First(JobPhase.Failed) is { } job => (FollowState.Failed, $"Job {job.Id.Id} ({job.File}) failed. {job.Reason}"),
        _ when (First(JobPhase.Deploying) ?? First(JobPhase.Pending)) is { } job => (FollowState.Applying, $"Waiting for job {job.Id.Id}. {job.Reason}".TrimEnd()),
        _ when First(JobPhase.Drifted) is { } job => (FollowState.Drifted, $"Job {job.Id.Id} differs from {job.File}. {job.Reason} To undo this: pbm follow sync -enforce {Source.Name}"),
        _ => (FollowState.Synced, ""),
    };

    public static RecordKey<FollowSource> SourceKey(string name) => new(Prefix + name, FollowJson.Default.FollowSource);

    public static RecordKey<FollowStatus> StatusKey(string name) => new($"follow-status/{name}", FollowJson.Default.FollowStatus);

    /// <exception cref="KeyringException">This server cannot decrypt the records.</exception>
    public static Followed? Find(RegionRecords records, RegionState state, string name) => records.Find(state, SourceKey(name)) is { } source
        ? new Followed(source, StatusRecords.Find(records, state, name) is { } status && status.SourceId == source.Id ? status : new FollowStatus(source.Id))
        : null;

    /// <inheritdoc cref="Find"/>
    public static IReadOnlyList<Followed> All(RegionRecords records, RegionState state) =>
        [.. RegionRecords.NamesIn(state, Prefix).Order(StringComparer.Ordinal).Select(name => Find(records, state, name)!)];

    private FollowedJob? First(JobPhase phase) => Status.Jobs.FirstOrDefault(job => job.Phase == phase);
}

[JsonSerializable(typeof(FollowSource))]
[JsonSerializable(typeof(FollowStatus))]
internal sealed partial class FollowJson : JsonSerializerContext;
