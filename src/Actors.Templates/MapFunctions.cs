using Tree = System.Collections.Generic.SortedDictionary<string, object?>;

namespace Actors.Templates;

/// <summary>The helpers of consul-template that group keys and services, or build maps.</summary>
internal static class MapFunctions
{
    private const int MaxDepth = 60;

    public static object GroupByKey(TemplateArguments given) => Group(
        from pair in given.Exactly(1).Items(0)
        let parts = TextOf(pair, "Key").Split('/', 2)
        where parts.Length == 2 && parts[1].Length > 0
        select (parts[0], WithKey(pair, parts[1])));

    public static object GroupByTag(TemplateArguments given) => Group(
        from service in given.Exactly(1).Items(0)
        from tag in TemplateValues.Items(TemplateValues.Field(service, "Tags", 0), 0)
        select (TemplateValues.Show(tag.Value), service));

    public static object GroupByPort(TemplateArguments given) => Group(given.Exactly(1).Items(0).Select(service => (TextOf(service, "Port"), service)));

    public static object GroupByMeta(TemplateArguments given)
    {
        var keys = given.Exactly(2).Text(0).Split(',');
        return Group(given.Items(1).Select(service => (NameOf(service), service)));

        string NameOf(object? service) => string.Join('_', keys.Select(key => MetaOf(service, key)));
    }

    public static object Explode(TemplateArguments given) =>
        Nest(given.Exactly(1).Items(0).Select(pair => (TextOf(pair, "Key"), TemplateValues.Field(pair, "Value", 0))), given);

    public static object ExplodeMap(TemplateArguments given) => Nest(given.Exactly(1).Entries(0), given);

    public static object SplitToMap(TemplateArguments given)
    {
        var map = new Tree(StringComparer.Ordinal);
        foreach (var entry in given.Exactly(3).Text(2).Trim().Split(given.Text(0)))
        {
            if (entry.Split(given.Text(1), 2) is [var key, var value]) map[key] = value;
        }

        return map;
    }

    /// <summary>Merges the second map into the first. The results of <c>explode</c> are merged on every level.</summary>
    public static object Merge(TemplateArguments given, bool overrides)
    {
        var merged = given.Exactly(2).Entries(0).ToDictionary(StringComparer.Ordinal);
        foreach (var (key, value) in given.Entries(1)) MergeEntry(merged, key, value, overrides);
        return merged;
    }

    private static void MergeEntry(IDictionary<string, object?> target, string key, object? value, bool overrides)
    {
        var exists = target.TryGetValue(key, out var present);
        if (present is Tree lower && value is Tree upper)
        {
            var merged = new Tree(lower, StringComparer.Ordinal);
            foreach (var entry in upper) MergeEntry(merged, entry.Key, entry.Value, overrides);
            target[key] = merged;
        }
        else if (overrides || !exists)
        {
            target[key] = value;
        }
    }

    private static Tree Nest(IEnumerable<(string Path, object? Value)> entries, TemplateArguments given)
    {
        var root = new Tree(StringComparer.Ordinal);
        var created = new HashSet<Tree>();
        foreach (var (path, value) in entries)
        {
            var names = path.Split('/');
            if (names.Length > MaxDepth) throw given.Wrong($"takes keys with at most {MaxDepth} levels");
            var folder = root;
            foreach (var name in names[..^1])
            {
                var empty = new Tree(StringComparer.Ordinal);
                if (folder.TryAdd(name, empty)) created.Add(empty);
                if (folder[name] is not Tree inner || !created.Contains(inner)) throw given.Wrong($"finds both a value and a folder at \"{name}\"");
                folder = inner;
            }

            if (names[^1].Length > 0) folder[names[^1]] = value;
        }

        return root;
    }

    private static Tree Group(IEnumerable<(string Name, object? Item)> items)
    {
        var groups = new Tree(StringComparer.Ordinal);
        foreach (var named in items.GroupBy(item => item.Name, item => item.Item)) groups[named.Key] = named.ToList();
        return groups;
    }

    private static string MetaOf(object? service, string key)
    {
        var name = key.Split('|')[0];
        var value = TextOf(TemplateValues.Field(service, "ServiceMeta", 0), name);
        if (key.EndsWith("|int", StringComparison.Ordinal)) return value.PadLeft(5, '0');
        return value.Length > 0 ? value : $"_no_{name}_";
    }

    private static object? WithKey(object? pair, string key)
    {
        var copy = TemplateValues.Items(pair, 0).ToDictionary(entry => TemplateValues.Show(entry.Key), entry => entry.Value);
        copy["Key"] = key;
        return copy;
    }

    private static string TextOf(object? item, string name) => TemplateValues.Show(TemplateValues.Field(item, name, 0) ?? "");
}
