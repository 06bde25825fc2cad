using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using static Actors.Contracts.Jobs.ContainerRights;

namespace Actors.Scheduling.Feasibility;

/// <summary>
/// Keeps a container away from the nodes whose driver would refuse it. The driver still decides: a node passes if it does not say
/// what it allows, and so does a value with a variable.
/// </summary>
internal sealed class ContainerPermissions(string driver, EquatableMap<ConfigValue> config)
{
    public const string Kind = "permission";

    private const string Privileged = "privileged.enabled";

    private static readonly string[] NamespaceKinds = ["pid", "ipc", "uts", "userns"];

    private readonly string _prefix = $"driver.{driver}.";

    public static IEnumerable<NodeCheck> Of(TaskGroup group) => group.Tasks
        .Where(task => task.Driver is "docker" or "podman")
        .SelectMany(task => new ContainerPermissions(task.Driver, task.Config).FindChecks())
        .DistinctBy(check => check.Needed);

    private IEnumerable<NodeCheck> FindChecks() => [.. OfPrivileges(), .. OfModes(), .. OfLists(), .. OfVolumes(), .. OfMounts()];

    private IEnumerable<NodeCheck> OfPrivileges()
    {
        if (Items(config, "privileged").Any(value => value.AsBool() == true))
            yield return Check("privileged", "allow_privileged", Privileged, node => Denies(node, Privileged));

        var withoutOwnOption = FindPrivileges(driver, config).Where(key => key is not ("devices" or "security_opt" or Volumes));
        foreach (var key in withoutOwnOption.Where(key => !NamespaceKinds.Contains(key.Split('_')[0]) && !Texts(config, key).Any(HasVariable)))
            yield return Check(key, "allow_privileged", Privileged, IsRestricted);
    }

    private IEnumerable<NodeCheck> OfModes()
    {
        foreach (var kind in NamespaceKinds)
        {
            var key = driver == "podman" && kind == "userns" ? kind : $"{kind}_mode";
            if (Literals(key).FirstOrDefault() is not { } mode) continue;
            var (list, name) = ($"allowed_modes.{kind}", mode.Split(':')[0]);
            yield return Check(key, $"{list} with {name}", list, node => Lacks(node, list, name));
            yield return Check(key, "allow_privileged", Privileged, node => Read(node, list) is null && Refuses(node));

            bool Refuses(Node node) => mode == "host" ? Denies(node, Privileged) : JoinsOther(mode) && IsRestricted(node);
        }
    }

    private IEnumerable<NodeCheck> OfLists()
    {
        const string Caps = "allowed_caps";
        foreach (var name in Literals("cap_add").Select(name => name.ToUpperInvariant().Replace("CAP_", "", StringComparison.Ordinal)))
            yield return Check("cap_add", $"allow_caps with {name}", Caps, node => Lacks(node, Caps, name) && Lacks(node, Caps, "ALL"));
        foreach (var name in Literals("runtime"))
            yield return Check("runtime", $"allow_runtimes with {name}", "allowed_runtimes", node => Lacks(node, "allowed_runtimes", name));
        foreach (var path in Items(config, "devices").Select(HostPathOf).Where(path => !HasVariable(path)))
            yield return CheckList("devices", path, ContainerAllowList.HasDevice);
        foreach (var option in Literals("security_opt").Where(LoosensSecurity))
            yield return CheckList("security_opt", option, ContainerAllowList.HasSecurityOption);

        // Podman's tasks write host[:container][:permissions].
        static string HostPathOf(ConfigValue device) => device.AsString()?.Split(':')[0] ?? Texts(device.AsMap(), "host_path").FirstOrDefault("");
    }

    private IEnumerable<NodeCheck> OfVolumes()
    {
        var areNamed = Literals("volume_driver").Any();
        foreach (var parts in Literals(Volumes).Select(volume => volume.Split(':')))
        {
            if (parts[0] == "@engine")
                yield return Check(Volumes, "allow_engine_socket", "engine_socket.enabled", node => Denies(node, "engine_socket.enabled"));
            else if (parts[0].StartsWith('/') && parts.ElementAtOrDefault(2) == "ro")
                yield return CheckVolumes("read-only volumes", node => Denies(node, Privileged) && DeniesVolumes(node));
            else if (parts[0].StartsWith('/') || areNamed)
                yield return CheckVolumes("config.volumes", DeniesVolumes);
        }
    }

    private IEnumerable<NodeCheck> OfMounts()
    {
        foreach (var mount in Blocks(config, "mount").Concat(Blocks(config, "mounts")))
        {
            var type = Texts(mount, "type").FirstOrDefault("volume");
            var isOfNode = type == "bind" && Texts(mount, "source").Any(source => source.StartsWith('/'));
            if (type == "volume" || isOfNode) yield return CheckVolumes("config.mount", DeniesVolumes);
        }
    }

    private NodeCheck Check(string key, string option, string attribute, Func<Node, bool> refuses) =>
        Create($"{option} for config.{key}", refuses, node => Read(node, attribute) ?? "");

    private NodeCheck CheckVolumes(string use, Func<Node, bool> refuses) => Create($"volumes.enabled for {use}", refuses, _ => "false");

    private NodeCheck CheckList(string key, string value, Func<IEnumerable<string>, string, bool> contains)
    {
        return Create($"allow_{key} with {value}", node => IsRestricted(node) && !contains(ListOf(node).Split(ContainerAllowList.Separator), value), ListOf);

        string ListOf(Node node) => Read(node, $"allowed_{key}") ?? "";
    }

    // Whether a node is strict is no part of its class.
    private NodeCheck Create(string option, Func<Node, bool> refuses, Func<Node, string> had) =>
        new(Kind, $"{driver}.{option}", $"{driver}.{option}", ByClass: false, Escapes: true, node => !refuses(node), had);

    private IEnumerable<string> Literals(string key) => Texts(config, key).Where(text => !HasVariable(text));

    private static bool HasVariable(string text) => text.Contains("${", StringComparison.Ordinal);

    private string? Read(Node node, string attribute) => node.Attributes.GetValueOrDefault(_prefix + attribute);

    private bool Denies(Node node, string attribute) => Read(node, attribute) == "false";

    private bool Lacks(Node node, string list, string entry) => Read(node, list)?.Split(',').Contains(entry) == false;

    private bool IsRestricted(Node node) => NodeKeys.StrictContainers.Read(node.Attributes) == NetworkAttributes.FirewallOn && Denies(node, Privileged);

    // Podman's default, which allows them, does not hold on a strict node.
    private bool DeniesVolumes(Node node) => Denies(node, "volumes.enabled") || (IsRestricted(node) && Denies(node, "system_mounts.enabled"));
}
