using Actors.Machine;

namespace Actors.Client.Fingerprints;

// COMPAT(0.5): its servers and its pbm treat a node without these attributes as too old.
internal static class ReleaseAttributes
{
    private static readonly string[] OfAllNodes = ["actors.relay_proof", "actors.schedule_turns", "actors.wildcards"];

    private static readonly string[] OfLinux =
        ["plugins.host_volume.mkdir.database_setups", "plugins.host_volume.mkdir.databases", "plugins.host_volume.mkdir.file_standbys"];

    private static readonly string[] Engines = ["driver.docker", "driver.podman"];

    /// <param name="attributes">They must include those of the drivers.</param>
    public static void AddTo(Dictionary<string, string> attributes)
    {
        var ofEngines = Engines.Where(attributes.ContainsKey).Select(engine => $"{engine}.allow_lists");
        string[] names = [.. OfAllNodes, .. ThisMachine.HasNamespaces ? OfLinux : [], .. ofEngines];
        foreach (var name in names) attributes[name] = "1";
    }
}
