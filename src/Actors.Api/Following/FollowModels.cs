using System.Text.Json.Serialization;
using Actors.Server.Following;

namespace Actors.Api.Following;

/// <summary>Settings of a followed folder. What is null stays as it is.</summary>
internal sealed record FollowRequest(
    [property: JsonPropertyName("URL")] string? Url,
    string? Branch,
    string? Folder,
    string? Namespace,
    IReadOnlyList<string>? OtherNamespaces,
    IReadOnlyList<string>? HostVolumes,
    IReadOnlyDictionary<string, string>? Variables,
    string? Interval,
    bool? Enforce,
    bool? Prune,
    bool? Paused,
    bool? Insecure,
    string? Username,
    string? Password,
    [property: JsonPropertyName("SSHKey")] string? SshKey,
    string? KnownHosts,
    [property: JsonPropertyName("CACert")] string? CaCert,
    string? WebhookSecret,
    string? CommitStatus);

/// <summary>A followed folder and its status, without secrets.</summary>
/// <param name="Requests">Counts the requests to check the repository at once.</param>
/// <param name="Answered">The last of them that the status reflects.</param>
internal sealed record FollowModel(
    string Name,
    [property: JsonPropertyName("URL")] string Url,
    string Branch,
    string Folder,
    IReadOnlyList<string> Namespaces,
    IReadOnlyList<string> HostVolumes,
    string Interval,
    bool Enforce,
    bool Prune,
    bool Webhook,
    string CommitStatus,
    string CommitStatusProblem,
    string State,
    string Reason,
    string Commit,
    string CommitSubject,
    long Requests,
    long Answered,
    IReadOnlyList<FollowedJobModel> Jobs)
{
    public static FollowModel Of(Followed followed)
    {
        var (source, status) = followed;
        return new FollowModel(
            source.Name, source.Url, source.Branch, source.Folder, [.. source.AllNamespaces()], source.HostVolumes, Contracts.Jobs.GoDuration.Format(source.Interval), source.Enforce, source.Prune,
            source.WebhookSecret.Length > 0, source.CommitStatus, status.ReportProblem, followed.State.ToString().ToLowerInvariant(), followed.Reason, status.Commit?.Id ?? "", status.Commit?.Subject ?? "",
            source.Requests, status.Answered,
            [.. status.Jobs.Select(job => new FollowedJobModel(job.Id.Id, job.Id.Namespace, job.File, job.Phase.ToString().ToLowerInvariant(), job.Commit, job.Reason))]);
    }
}

/// <param name="Commit">The commit from which it was last registered, or "".</param>
internal sealed record FollowedJobModel([property: JsonPropertyName("ID")] string Id, string Namespace, string File, string State, string Commit, string Reason);
