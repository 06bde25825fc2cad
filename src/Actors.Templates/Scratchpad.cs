using System.Collections.Immutable;

namespace Actors.Templates;

/// <summary>The <c>scratch</c> functions of consul-template, which keep values during one rendering.</summary>
internal sealed class Scratchpad
{
    public const string Prefix = "scratch.";

    public static readonly string[] Names =
        ["scratch.Get", "scratch.Key", "scratch.MapSet", "scratch.MapSetX", "scratch.MapValues", "scratch.Set", "scratch.SetX"];

    private readonly Dictionary<string, object?> _values = [];

    public object? Call(string name, TemplateArguments given)
    {
        var key = given.AtLeast(1).Text(0);
        switch (name[Prefix.Length..])
        {
            case "Get":
                return _values.GetValueOrDefault(key);
            case "Key":
                return _values.ContainsKey(key);
            case "MapValues":
                return FindMap(key, given).Values.ToList();
            case "Set":
                _values[key] = given.Exactly(2).Value(1);
                return "";
            case "SetX":
                _values.TryAdd(key, given.Exactly(2).Value(1));
                return "";
            case "MapSetX" when FindMap(key, given).ContainsKey(given.Exactly(3).Text(1)):
                return "";
            default:
                _values[key] = FindMap(key, given).SetItem(given.Exactly(3).Text(1), given.Value(2));
                return "";
        }
    }

    // An immutable map cannot come to contain itself.
    private ImmutableSortedDictionary<string, object?> FindMap(string key, TemplateArguments given) => _values.GetValueOrDefault(key) switch
    {
        null => ImmutableSortedDictionary.Create<string, object?>(StringComparer.Ordinal),
        IReadOnlyDictionary<string, object?> map => map.ToImmutableSortedDictionary(StringComparer.Ordinal),
        _ => throw given.Wrong($"finds no map at \"{key}\""),
    };
}
