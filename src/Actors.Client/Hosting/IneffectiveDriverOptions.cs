using System.Text.Json.Nodes;
using Actors.Contracts.Text;
using Actors.Drivers;
using Actors.Drivers.Plugins;

namespace Actors.Client.Hosting;

/// <summary>Finds options for drivers that the node lacks, and keys of Nomad's drivers that are accepted only so that its files can be read.</summary>
public static class IneffectiveDriverOptions
{
    private const string Leftovers = "Set client.gc.leftover-interval instead.";
    private const string Remove = "It can be removed.";

    /// <summary>What to do instead, by driver and key.</summary>
    public static IReadOnlyDictionary<string, string> Ignored { get; } = new Dictionary<string, string>
    {
        ["docker.extra_labels"] = "Containers always have the labels of their job, group, task, namespace and node.",
        ["docker.gc.dangling_containers.period"] = Leftovers,
        ["docker.gc.dangling_containers.creation_grace"] = Leftovers,
        ["docker.infra_image_pull_timeout"] = Remove,
        ["docker.tls"] = "TLS to an engine is not supported.",
        ["docker.windows_allow_insecure_container_admin"] = Remove,
        ["podman.recover_stopped"] = "The restart policy decides about containers that have stopped.",
        ["raw_exec.no_cgroups"] = Remove,
    };

    /// <returns>Each setting, with what to do.</returns>
    internal static IEnumerable<(string Setting, string Advice)> Find(
        ClientOptions options, IReadOnlyList<ITaskDriver> own, IReadOnlyList<PluginDriver> plugins)
    {
        var files = plugins.Select(plugin => Path.GetFileName(plugin.Program)).ToList();
        var drivers = own.Concat(plugins).Select(driver => driver.Name).ToList();
        foreach (var name in options.DriverOptions.Keys.Except(drivers).Except(files))
            yield return ($"client.drivers.{name}", Missing("driver", name, drivers));
        foreach (var name in options.PluginArgs.Keys.Except(files))
            yield return ($"client.plugins.{name}", Missing("plugin", name, files));
        foreach (var name in options.DriverAllowList.Except(drivers))
            yield return ($"\"{name}\" in client.driver-allowlist", Missing("driver", name, drivers));

        // A plugin that replaces a driver reads these keys itself.
        var builtIn = options.DriverOptions.Where(driver => plugins.All(plugin => plugin.Name != driver.Key)).ToDictionary();
        foreach (var (path, advice) in Ignored.Where(key => IsSet(builtIn, key.Key)))
            yield return ($"client.drivers.{path}", advice);
        if (IsSet(builtIn, "docker.nvidia_runtime") && IsSet(builtIn, "docker.allow_runtimes"))
            yield return ("client.drivers.docker.nvidia_runtime", "List it in allow_runtimes.");
        if (builtIn.GetValueOrDefault("rkt")?.Any(key => key.Key != "enabled") == true)
            yield return ("client.drivers.rkt", "Its tasks run with Podman, and with client.drivers.podman.");
    }

    /// <param name="path">The driver and its key, with dots.</param>
    private static bool IsSet(IReadOnlyDictionary<string, JsonObject> drivers, string path)
    {
        var names = path.Split('.');
        return names.Skip(1).Aggregate((JsonNode?)drivers.GetValueOrDefault(names[0]), (block, name) => (block as JsonObject)?[name]) is not null;
    }

    private static string Missing(string kind, string name, IEnumerable<string> known) =>
        $"The node has no such {kind}.{(NearestName.Find(name, known) is { } nearest ? $" Did you mean \"{nearest}\"?" : "")}";
}
