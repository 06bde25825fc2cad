using Actors.Connection.Answers;

namespace Actors.Connection.Operations;

public sealed class NodeOperations(RegionClient client) : ApiArea(client)
{
    public Task<ApiList<ApiNode>> ListAsync(CancellationToken cancellation) => Get("/v1/nodes").ListAsync<ApiNode>(cancellation);

    public Task<ApiNode> GetAsync(string id, CancellationToken cancellation, BlockingQuery? after = null) =>
        Get($"/v1/node/{id}").After(after).ReadAsync<ApiNode>(cancellation);

    public Task<ApiNode?> FindAsync(string id, CancellationToken cancellation) => Get($"/v1/node/{id}").FindAsync<ApiNode>(cancellation);
}
