using Actors.Connection.Answers;

namespace Actors.Connection.Operations;

public sealed class VariableOperations(RegionClient client) : ApiArea(client)
{
    public Task<ApiVariable?> FindAsync(string path, string? jobNamespace, CancellationToken cancellation) =>
        Get($"/v1/var/{path:path}").In(jobNamespace).FindAsync<ApiVariable>(cancellation);

    /// <summary>Creates or replaces a variable.</summary>
    /// <param name="expectedIndex">The modify index that it must have; 0: it must not exist; null: any.</param>
    /// <exception cref="ApiException"><see cref="ApiException.IsConflict"/>: it has another index, or is locked.</exception>
    public Task<ApiVariable> WriteAsync(
        string path, IEnumerable<KeyValuePair<string, string>> items, long? expectedIndex, string? jobNamespace, CancellationToken cancellation) =>
        Put($"/v1/var/{path:path}").With("cas", expectedIndex).In(jobNamespace).Members(writer =>
        {
            writer.WriteString("Path", path);
            writer.WriteMap("Items", items.OrderBy(item => item.Key, StringComparer.Ordinal));
        }).ReadAsync<ApiVariable>(cancellation);
}
