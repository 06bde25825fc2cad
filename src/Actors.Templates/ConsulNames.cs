namespace Actors.Templates;

/// <summary>
/// The attributes of a node that uses Consul. Nomad's <c>consul.version</c> is left out, because it would attract Connect gateways.
/// </summary>
public static class ConsulAttributes
{
    public const string Enabled = "consul.enabled";
    public const string Datacenter = "consul.datacenter";
    public const string NodeName = "unique.consul.name";

    /// <summary>Why requests to Consul fail. It is absent while they succeed.</summary>
    public const string Problem = "unique.consul.problem";
}

/// <summary>Where Consul's keys are stored without Consul: the key <c>app/db/host</c> is the item <c>host</c> of <c>nomad/consul/app/db</c>.</summary>
public static class KeyVariables
{
    public const string Root = "nomad/consul";

    public static (string Path, string Item) Locate(string key)
    {
        var slash = key.LastIndexOf('/');
        return (PathOf(key[..(slash + 1)]), key[(slash + 1)..]);
    }

    /// <summary>The variable of a folder. Bytes that a variable's path cannot contain are written as <c>~2E</c>.</summary>
    public static string PathOf(string folder) =>
        string.Join('/', folder.Split('/', StringSplitOptions.RemoveEmptyEntries).Select(Escape).Prepend(Root));

    public static string KeyOf(string path, string item) => Uri.UnescapeDataString($"{path}/"[(Root.Length + 1)..].Replace('~', '%')) + item;

    private static string Escape(string name) => Uri.EscapeDataString(name)
        .Replace("~", "%7E", StringComparison.Ordinal)
        .Replace(".", "%2E", StringComparison.Ordinal)
        .Replace('%', '~');
}
