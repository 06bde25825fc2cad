using Actors.Connection.Answers;

namespace Actors.Connection.Operations;

public sealed class ImageOperations(RegionClient client) : ApiArea(client)
{
    public Task<ApiList<ApiImage>> ListAsync(string? prefix, CancellationToken cancellation) =>
        Get("/v1/images").With("prefix", prefix).ListAsync<ApiImage>(cancellation);
}
