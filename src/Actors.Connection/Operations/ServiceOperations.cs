using Actors.Connection.Answers;

namespace Actors.Connection.Operations;

public sealed class ServiceOperations(RegionClient client) : ApiArea(client)
{
    public Task<ApiList<ApiNamespaceServices>> ListAsync(string? jobNamespace, CancellationToken cancellation) =>
        Get("/v1/services").In(jobNamespace).ListAsync<ApiNamespaceServices>(cancellation);

    public Task<ApiList<ApiServiceInstance>> ListInstancesAsync(string name, ListOptions options, CancellationToken cancellation) =>
        Get($"/v1/service/{name}").With(options).ListAsync<ApiServiceInstance>(cancellation);

    public Task DeregisterAsync(string name, string instanceId, CancellationToken cancellation) =>
        Delete($"/v1/service/{name}/{instanceId}").SendAsync(cancellation);
}
