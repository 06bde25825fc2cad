namespace Actors.Deploy.Compose;

/// <summary>Merges compose files, and a service with the one that it extends. Of two mounts at one path, the readers take the later one.</summary>
internal static class YamlMerge
{
    private const string Reset = "!reset";
    private const string Override = "!override";
    private const string OfService = "services/*/";

    public static YamlValue Files(YamlValue? first, YamlValue second) => Merge(first, second, "");

    public static YamlValue Services(YamlValue first, YamlValue second) => Merge(first, second, OfService);

    /// <summary>The name of <c>NAME: value</c> or <c>- NAME=value</c>.</summary>
    public static string NameOf(YamlValue pair) => pair.Key.Length > 0 ? pair.Key : pair.Text?.Split('=', 2)[0] ?? "";

    private static YamlValue Merge(YamlValue? first, YamlValue second, string path)
    {
        var key = path.StartsWith(OfService, StringComparison.Ordinal) ? path[OfService.Length..].TrimEnd('/') : "";
        if (first is null or { IsNull: true } || second.Tag == Override || key is "command" or "entrypoint" or "healthcheck/test")
            return second.Entries is null ? second : Maps(second with { Entries = [] }, second, path);
        if (second.IsNull)
            return first;
        return key switch
        {
            "environment" or "sysctls" or "extra_hosts" or "build/args" or "build/additional_contexts" => Pairs(first, second),
            "depends_on" or "networks" => Maps(NamesAsMap(first), NamesAsMap(second), path),
            "build" => Maps(BuildAsMap(first), BuildAsMap(second), path),
            _ when first.Entries is not null && second.Entries is not null => Maps(first, second, path),
            _ when (first.Items is not null && second.Items is not null) || key is "env_file" or "dns" or "dns_search" or "dns_opt" or "tmpfs" =>
                second with { Text = null, Items = [.. ItemsOf(first).Concat(ItemsOf(second)).DistinctBy(item => item.Text ?? (object)item.Span)] },
            _ => second,
        };
    }

    private static YamlValue Maps(YamlValue first, YamlValue second, string path)
    {
        var entries = new OrderedDictionary<string, YamlValue?>(StringComparer.Ordinal);
        foreach (var entry in first.Entries!)
            entries[entry.Key] = entry;
        foreach (var entry in second.Entries!)
        {
            var inner = path == "services/" ? OfService : $"{path}{entry.Key}/";
            entries[entry.Key] = entry.Tag == Reset ? null : Merge(entries.GetValueOrDefault(entry.Key), entry, inner);
        }

        return first with { Entries = [.. entries.Values.OfType<YamlValue>()] };
    }

    // The result is a list whose items may have keys, because only lists can have variables in names.
    private static YamlValue Pairs(YamlValue first, YamlValue second)
    {
        var latest = (first.Entries ?? ItemsOf(first)).Concat(second.Entries ?? ItemsOf(second)).GroupBy(NameOf, (_, same) => same.Last());
        return second with { Text = null, Entries = null, Items = [.. latest.Where(pair => pair.Tag != Reset)] };
    }

    private static IEnumerable<YamlValue> ItemsOf(YamlValue value) => value.Items ?? [value with { Key = "" }];

    private static YamlValue NamesAsMap(YamlValue value) => value.Entries is not null
        ? value
        : value with { Text = null, Items = null, Entries = [.. ItemsOf(value).Select(item => item with { Key = item.Text ?? "", Text = null })] };

    private static YamlValue BuildAsMap(YamlValue value) =>
        value.Entries is not null ? value : value with { Text = null, Items = null, Entries = [value with { Key = "context" }] };
}
