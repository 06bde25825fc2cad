using System.Text.Json.Serialization;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.State.Previews;

namespace Actors.State.Jobs;

/// <summary>A job with its history: what the region's state holds of it, and what the job's own actor lives from.</summary>
public sealed record JobState
{
    /// <summary>How many versions are kept, the current one included (Nomad's <c>job_tracked_versions</c>); tagged ones come on top.</summary>
    public const int TrackedVersions = 6;

    /// <summary>How many scaling events of a group are kept, as Nomad does.</summary>
    public const int TrackedScalings = 20;

    /// <summary>How many recorded changes are kept.</summary>
    public const int TrackedChanges = 5;

    public required Job Job { get; init; }

    /// <summary>Earlier versions, the newest first. (Versions that are no longer listed, but run somewhere, are found by <see cref="RegionState.FindJobVersion"/> only.)</summary>
    public EquatableList<Job> Earlier { get; init; } = [];

    /// <summary>It was purged, and only waits for its allocations to end: for users it is gone.</summary>
    public bool Purged { get; init; }

    /// <summary>The latest requests that were carried out, the oldest first.</summary>
    public EquatableList<HandledRequest> RecentRequests { get; init; } = [];

    /// <summary>Of a periodic job: its schedule's times up to here were launched, skipped, or are none of its own.</summary>
    public DateTimeOffset? PeriodicFrom { get; init; }

    /// <summary>Of a periodic job: until when its schedule last skipped launches, and why; null: none is known.</summary>
    public SkippedLaunch? SkippedLaunch { get; init; }

    /// <summary>The texts that listed versions were made from; null: none is known.</summary>
    public EquatableList<VersionSubmission>? Submissions { get; init; }

    /// <summary>How groups were scaled, the oldest first; null: never.</summary>
    public EquatableList<ScalingEvent>? Scalings { get; init; }

    /// <inheritdoc cref="JobRegistered.SubmittedCounts"/>
    public EquatableMap<int>? SubmittedCounts { get; init; }

    /// <summary>The latest recorded changes, the newest first; null if there was none.</summary>
    public EquatableList<AppChange>? Changes { get; init; }

    /// <summary>Null for a job that is no preview.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PreviewExpiry? Expiry { get; init; }

    /// <inheritdoc cref="JobRegistered.RebalancesByDefault"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RebalancesByDefault { get; init; }

    [JsonIgnore]
    public bool IsApplication => AppJobs.IsGenerated(Job);

    [JsonIgnore]
    public AppChange? LatestChange => Changes?[0];

    [JsonIgnore]
    public AppChange? RunningChange => !Purged && LatestChange is { IsRunning: true } ? LatestChange : null;

    /// <summary>Of a periodic job: launches after this time are yet to be made.</summary>
    [JsonIgnore]
    public DateTimeOffset LaunchedUntil => PeriodicFrom ?? JobTransitions.SubmittedAt(Job);

    public JobId Id => new(Job.Namespace, Job.Id);

    /// <summary>All versions, the newest (the current one) first.</summary>
    public IEnumerable<Job> Versions => Earlier.Prepend(Job);

    /// <summary>A listed version, or null.</summary>
    public Job? FindVersion(ulong version) => Versions.FirstOrDefault(v => v.Version == version);

    /// <summary>The text that a version was made from, or null when it is not known.</summary>
    public JobSubmission? FindSubmission(ulong version) => Submissions?.FirstOrDefault(s => s.Version == version)?.Submission;

    /// <summary>What was answered to a request, or null when it is not (or no longer) known.</summary>
    public HandledRequest? FindRequest(string requestId) => RecentRequests.LastOrDefault(r => r.RequestId == requestId);
}

/// <summary>Why a periodic job's schedule skipped launches.</summary>
/// <param name="Due">The last time that was skipped, or the first that was launched again.</param>
public sealed record SkippedLaunch(DateTimeOffset Due, string Reason);

/// <summary>The text that a version of a job was made from.</summary>
/// <param name="Submission">The text.</param>
public sealed record VersionSubmission(ulong Version, JobSubmission Submission);
