using System.Text.Json.Serialization;
using Actors.Api.Models;
using Actors.Contracts.Jobs;
using Actors.Operations.Changes;
using Actors.State.Jobs;

namespace Actors.Api.Changes;

/// <summary>A change that somebody asks for.</summary>
internal sealed record ChangeRequest
{
    /// <summary>Remove, Refresh, Password or Upgrade.</summary>
    public string? Kind { get; init; }

    /// <summary>The version of the release in the plan that was confirmed, or null.</summary>
    public ulong? Version { get; init; }

    /// <summary>The running load whose progress the client reports, or null to begin a change.</summary>
    [JsonPropertyName("ChangeID")]
    public string? ChangeId { get; init; }

    /// <summary>The progress of that load: <c>Staging</c>, <c>Done</c> or <c>Failed</c>.</summary>
    public string? Phase { get; init; }

    /// <summary>Refresh: the job that has the data. For a preview, null means the one that its namespace names.</summary>
    public string? FromJob { get; init; }

    /// <summary>Refresh: its namespace; null for the same one.</summary>
    public string? FromNamespace { get; init; }

    /// <summary>Refresh: the ID, age or time of a backup; null makes one now.</summary>
    public string? At { get; init; }

    /// <summary>Password: the task that runs PostgreSQL; null if there is only one.</summary>
    public string? Task { get; init; }

    /// <summary>Upgrade: the name of the database's volume.</summary>
    public string? Volume { get; init; }

    /// <summary>Upgrade: the version with the new image. Refresh of a new preview: the version that starts its programs.</summary>
    public JobRegisterRequest? Registration { get; init; }
}

/// <summary>What a change does.</summary>
/// <param name="Version">That of the release to which it applies.</param>
/// <param name="Obstacle">Why it cannot be done like this, or "".</param>
/// <param name="ChangeId">The change that has begun; "" for a dry run.</param>
internal sealed record ChangePlanModel(
    ulong Version, IReadOnlyList<ChangePlanLine> Lines, string Obstacle, [property: JsonPropertyName("ChangeID")] string ChangeId)
{
    /// <summary>The rules of a policy that the caller lacks for it.</summary>
    public IReadOnlyList<string> MissingRules { get; init; } = [];
}

/// <param name="Topic">Such as Code, Secrets or Data.</param>
internal sealed record ChangePlanLine(string Topic, string Text);

/// <summary>A recorded change.</summary>
/// <param name="Phase">Done and Failed are the last ones.</param>
/// <param name="Description">What it does now, or how it has ended.</param>
/// <param name="Problem">Why it waits or has failed, or "".</param>
/// <param name="Deadline">When its phase should have ended; null after its end.</param>
internal sealed record ChangeModel(
    [property: JsonPropertyName("ID")] string Id, string Kind, string Phase, string Description, string Problem, string Author,
    DateTimeOffset StartedAt, DateTimeOffset? Deadline, bool IsRunning, bool CanCancel)
{
    public static ChangeModel Of(AppChange change, DateTimeOffset now) => new(
        change.Id,
        change.Kind.ToString(),
        change.Phase.ToString(),
        change.Describe(),
        change.Problem ?? "",
        change.Author ?? "",
        change.StartedAt,
        change.IsRunning ? change.Deadline : null,
        change.IsRunning,
        CanCancel: change.IsRunning && AppChangeRules.WhyNotCancellable(change, now) is null);
}
