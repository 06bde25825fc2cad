using Actors.Connection.Answers;

namespace Actors.Connection.Operations;

/// <summary>Settings that are null stay as they are.</summary>
public sealed record FollowRequest
{
    public string? Url { get; init; }
    public string? Namespace { get; init; }
    public string? Branch { get; init; }
    public string? Folder { get; init; }
    public string? Interval { get; init; }
    public bool? Enforce { get; init; }
    public bool? Prune { get; init; }
    public bool? Paused { get; init; }
    public IEnumerable<string>? OtherNamespaces { get; init; }
    public IEnumerable<string>? HostVolumes { get; init; }
    public IEnumerable<KeyValuePair<string, string>>? Variables { get; init; }
    public string? Username { get; init; }
    public string? Password { get; init; }
    public string? CaCert { get; init; }
    public string? SshKey { get; init; }
    public string? KnownHosts { get; init; }
    public string? WebhookSecret { get; init; }
    public string? CommitStatus { get; init; }
    public bool? Insecure { get; init; }
}

/// <summary>The folders of git repositories that the region follows.</summary>
public sealed class FollowOperations(RegionClient client) : ApiArea(client)
{
    /// <summary>Where a git server reports pushes.</summary>
    public static string WebhookPathOf(string name) => $"/v1/follow/{name}/webhook";

    public Task<ApiList<ApiFollow>> ListAsync(CancellationToken cancellation) => Get("/v1/follows").ListAsync<ApiFollow>(cancellation);

    public Task<ApiFollow> GetAsync(string name, CancellationToken cancellation, BlockingQuery? after = null) =>
        Get($"/v1/follow/{name}").After(after).ReadAsync<ApiFollow>(cancellation);

    public Task<ApiFollow> WriteAsync(string name, FollowRequest request, bool isNew, CancellationToken cancellation) =>
        Put($"/v1/follow/{name}").With("create", isNew).Members(json => json
            .Add("URL", request.Url)
            .Add("Namespace", request.Namespace)
            .Add("Branch", request.Branch)
            .Add("Folder", request.Folder)
            .Add("Interval", request.Interval)
            .Add("Enforce", request.Enforce)
            .Add("Prune", request.Prune)
            .Add("Paused", request.Paused)
            .Add("OtherNamespaces", request.OtherNamespaces)
            .Add("HostVolumes", request.HostVolumes)
            .Add("Variables", request.Variables)
            .Add("Username", request.Username)
            .Add("Password", request.Password)
            .Add("CACert", request.CaCert)
            .Add("SSHKey", request.SshKey)
            .Add("KnownHosts", request.KnownHosts)
            .Add("WebhookSecret", request.WebhookSecret)
            .Add("CommitStatus", request.CommitStatus)
            .Add("Insecure", request.Insecure)).ReadAsync<ApiFollow>(cancellation);

    /// <param name="enforce">Also undo manual changes, once.</param>
    public Task<ApiFollow> SyncAsync(string name, bool enforce, CancellationToken cancellation) =>
        Put($"/v1/follow/{name}/sync").With("enforce", enforce).ReadAsync<ApiFollow>(cancellation);

    public Task RemoveAsync(string name, CancellationToken cancellation) => Delete($"/v1/follow/{name}").SendAsync(cancellation);
}
