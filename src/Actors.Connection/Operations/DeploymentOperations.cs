using System.Text.Json;
using Actors.Connection.Answers;

namespace Actors.Connection.Operations;

public sealed class DeploymentOperations(RegionClient client) : ApiArea(client)
{
    public Task<ApiList<ApiDeployment>> ListAsync(ListOptions options, string? jobNamespace, CancellationToken cancellation) =>
        Get("/v1/deployments").With(options).In(jobNamespace).ListAsync<ApiDeployment>(cancellation);

    public Task<ApiDeployment> GetAsync(string id, CancellationToken cancellation, BlockingQuery? after = null) =>
        Get($"/v1/deployment/{id}").After(after).ReadAsync<ApiDeployment>(cancellation);

    public Task<ApiList<ApiAllocation>> ListAllocationsAsync(string id, CancellationToken cancellation) =>
        Get($"/v1/deployment/allocations/{id}").OrEmpty().ListAsync<ApiAllocation>(cancellation);

    public Task<ApiExplanation> ExplainAsync(string id, CancellationToken cancellation, bool withNodes = false) =>
        Get($"/v1/deployment/{id}/explain").With("nodes", withNodes).ReadAsync<ApiExplanation>(cancellation);

    /// <param name="groups">None: all groups.</param>
    public Task<ApiChange> PromoteAsync(string id, IReadOnlyList<string> groups, CancellationToken cancellation) =>
        ChangeAsync("promote", id, cancellation, json => json.Add("All", groups.Count == 0).Add("Groups", groups));

    public Task<ApiChange> FailAsync(string id, CancellationToken cancellation) => ChangeAsync("fail", id, cancellation);

    public Task<ApiChange> PauseAsync(string id, CancellationToken cancellation) => ChangeAsync("pause", id, cancellation, json => json.Add("Pause", true));

    public Task<ApiChange> ResumeAsync(string id, CancellationToken cancellation) => ChangeAsync("pause", id, cancellation, json => json.Add("Pause", false));

    public Task<ApiChange> UnblockAsync(string id, CancellationToken cancellation) => ChangeAsync("unblock", id, cancellation);

    private Task<ApiChange> ChangeAsync(string action, string id, CancellationToken cancellation, Action<Utf8JsonWriter>? more = null) =>
        Put($"/v1/deployment/{action}/{id}").Members(json =>
        {
            json.Add("DeploymentID", id);
            more?.Invoke(json);
        }).ReadAsync<ApiChange>(cancellation);
}
