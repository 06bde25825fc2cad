using Actors.Aspire.Mapping;

namespace Actors.Aspire.Deploying;

/// <summary>The value that a deployment has for an item.</summary>
/// <param name="IsFallback">It counts only if the region has none.</param>
internal sealed record ItemValue(VariableItem Item, string Value, bool IsFallback);

/// <summary>The variable with the secrets of a job.</summary>
internal static class JobVariable
{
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
