using System.Collections;
using System.Diagnostics.CodeAnalysis;
using Actors.Contracts.Variables;
using Actors.Templates;

namespace Actors.Client.Templates;

/// <summary>The result of <c>nomadVar</c>: the items by key. <c>.Keys</c>, <c>.Parent</c> and Nomad's other methods are there too, but a loop does not see them.</summary>
/// <param name="isStrict">A missing item is an error. Otherwise it is the empty string, as in Go.</param>
internal sealed class VariableItems(TaskVariable variable, bool isStrict) : IReadOnlyDictionary<string, object?>
{
    public int Count => variable.Items.Count;

    public IEnumerable<string> Keys => variable.Items.Keys;

    public IEnumerable<object?> Values => variable.Items.Values;

    public object? this[string key] => TryGetValue(key, out var value) ? value : throw new KeyNotFoundException(key);

    /// <summary>A variable without its items, which prints as its path.</summary>
    public static Dictionary<string, object?> MetadataOf(TaskVariable variable) => new FieldsWithText(variable.Path)
    {
        ["Namespace"] = variable.Namespace,
        ["Path"] = variable.Path,
        ["CreateIndex"] = (long)variable.CreateIndex,
        ["ModifyIndex"] = (long)variable.ModifyIndex,
    };

    public bool ContainsKey(string key) => variable.Items.ContainsKey(key);

    public bool TryGetValue(string key, [MaybeNullWhen(false)] out object? value)
    {
        value = variable.Items.TryGetValue(key, out var text) ? ToItem(key, text) : FindMethod(key);
        if (value is null && !isStrict) value = ToItem("", "");
        return value is not null;
    }

    public IEnumerator<KeyValuePair<string, object?>> GetEnumerator() =>
        variable.Items.Select(item => KeyValuePair.Create(item.Key, (object?)ToItem(item.Key, item.Value))).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private object? FindMethod(string name) => name switch
    {
        "Keys" => Keys.ToList<object?>(),
        "Values" => Values.ToList(),
        "Tuples" => variable.Items.Select(item => (object?)new Dictionary<string, object?> { ["K"] = item.Key, ["V"] = item.Value }).ToList(),
        "Metadata" => MetadataOf(variable),
        "Parent" => DescribeParent(),
        "ItemsMap" => variable.Items.ToDictionary(item => item.Key, item => (object?)item.Value),
        _ => null,
    };

    private Dictionary<string, object?> DescribeParent() => new(MetadataOf(variable)) { ["Items"] = this };

    private TextWithFields ToItem(string key, string text) => new(text, new Dictionary<string, object?>
    {
        ["Key"] = key,
        ["Value"] = text,
        ["String"] = text,
        ["Metadata"] = MetadataOf(variable),
        ["Parent"] = DescribeParent(),
    });
}
