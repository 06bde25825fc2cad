using Actors.Aspire.Mapping;
using Actors.Contracts.Jobs;
using Actors.Deploy.Deploying;

namespace Actors.Aspire.Deploying;

/// <summary>The value that a deployment has for an item.</summary>
/// <param name="IsFallback">It counts only if the region has none.</param>
internal sealed record ItemValue(VariableItem Item, string Value, bool IsFallback);

/// <summary>The variable with the secrets of a job.</summary>
internal static class JobVariable
{
    /// <summary>The secrets of a deployment. An item that is escaped for URIs follows the value that the region will have.</summary>
    /// <param name="deployed">The job that the region has, or null.</param>
    public static async Task<IReadOnlyList<AppSecret>> ReadSecretsAsync(RegionSecrets region, Job? deployed, string path, IReadOnlyList<ItemValue> values)
    {
        if (values.Count == 0)
            return [];
        var stored = await region.ReadAsync(path).ConfigureAwait(false);
        await region.ReadRecordAsync(deployed).ConfigureAwait(false);
        var items = Merge(stored, values.Select(value => region.IsSetByHand(ToSecret(value)) ? value with { IsFallback = true } : value));
        var escaped = values.Where(value => value.Item.IsEscaped)
            .Select(value => new AppSecret(path, value.Item.Key, items[value.Item.Key], IsGiven: true) { IsDerived = true });
        return [.. values.Select(ToSecret).Concat(escaped).DistinctBy(secret => secret.Key).OrderBy(secret => secret.Key, StringComparer.Ordinal)];

        AppSecret ToSecret(ItemValue value) => new(path, VariableItem.KeyOf(value.Item.Parameter), value.Value, IsGiven: !value.IsFallback);
    }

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
}
