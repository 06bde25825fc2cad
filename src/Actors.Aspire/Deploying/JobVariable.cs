using System.Net;
using System.Text.Json.Nodes;
using Actors.Aspire.Mapping;
using Actors.Connection.Answers;
using Actors.Deploy;
using Actors.Deploy.Jobs;

namespace Actors.Aspire.Deploying;

/// <summary>The value that a deployment has for an item.</summary>
/// <param name="IsFallback">It counts only if the region has none.</param>
internal sealed record ItemValue(VariableItem Item, string Value, bool IsFallback);

/// <summary>The variable with the secrets of a job.</summary>
internal sealed class JobVariable(RegionApi api, string path)
{
    private const int Attempts = 10;

    /// <summary>The items after a deployment. Those that it does not know stay.</summary>
    public static Dictionary<string, string> Merge(IReadOnlyDictionary<string, string> stored, IEnumerable<ItemValue> values)
    {
        var items = new Dictionary<string, string>(stored, StringComparer.Ordinal);
        foreach (var (item, value, isFallback) in values)
        {
            var key = VariableItem.KeyOf(item.Parameter);
            items[key] = isFallback ? stored.GetValueOrDefault(key, value) : value;
            if (item.IsEscaped)
                items[item.Key] = Uri.EscapeDataString(items[key]);
        }

        return items;
    }

    public async Task<(Dictionary<string, string> Items, ulong Index)> ReadAsync(CancellationToken cancellation)
    {
        var variable = (await api.FindAsync($"/v1/var/{path}", $"read the variable {path}", cancellation).ConfigureAwait(false)).As<ApiVariable>();
        return (variable.Items.ToDictionary(item => item.Name, item => item.Value, StringComparer.Ordinal), (ulong)(variable.ModifyIndex ?? 0));
    }

    /// <summary>Stores what has changed. Of two first deployments at the same time, both end up with the same passwords.</summary>
    /// <returns>The keys of the items that were written.</returns>
    public async Task<IReadOnlyList<string>> WriteAsync(IReadOnlyList<ItemValue> values, CancellationToken cancellation)
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            var (stored, index) = await ReadAsync(cancellation).ConfigureAwait(false);
            var items = Merge(stored, values);
            var changed = items.Except(stored).Select(item => item.Key).Order(StringComparer.Ordinal).ToList();
            if (changed.Count == 0 || await TryWriteAsync(new StoredItems(items, index), cancellation).ConfigureAwait(false))
                return changed;
        }

        throw new DeployException($"Cannot write the variable {path}: it is locked or changes too often. Try again later.");
    }

    /// <returns>False: the variable is locked, or has another version.</returns>
    public async Task<bool> TryWriteAsync(StoredItems next, CancellationToken cancellation)
    {
        var items = new JsonObject(next.Items.Select(item => KeyValuePair.Create(item.Key, (JsonNode?)item.Value)));
        var body = new JsonObject { ["Path"] = path, ["Items"] = items };
        try
        {
            await api.ChangeAsync($"/v1/var/{path}?cas={next.Index}", body, $"write the variable {path}", cancellation).ConfigureAwait(false);
            return true;
        }
        catch (DeployException e) when (e.InnerException is ApiException { Status: HttpStatusCode.Conflict })
        {
            return false;
        }
    }
}
