using Actors.Connection.Answers;

namespace Actors.Connection.Operations;

public sealed class IngressOperations(RegionClient client) : ApiArea(client)
{
    public Task<ApiList<ApiRoute>> ListRoutesAsync(string? jobNamespace, CancellationToken cancellation) =>
        Get("/v1/ingress/routes").In(jobNamespace).ListAsync<ApiRoute>(cancellation);

    /// <summary>The listeners and the traffic of a node's proxy.</summary>
    public Task<ApiProxy> GetStatisticsAsync(string nodeId, CancellationToken cancellation) =>
        Get("/v1/client/ingress/stats").With("node_id", nodeId).ReadAsync<ApiProxy>(cancellation);
}
