using Actors.Client.Devices;
using Actors.Contracts.Nodes;
using Actors.Hocon;

namespace Actors.Agent.Configuration;

/// <summary>The keys of <c>client.devices</c> and <c>client.gpus</c>.</summary>
internal static class DeviceSettings
{
    private const int MaxCount = 1000;
    private const string Namespaces = "a list of confined namespaces, or [\"*\"]";

    public static IReadOnlyList<ConfigKey> Keys { get; } =
    [
        Declared<IReadOnlyList<string>>(
            (path, apply) => ConfigKey.List(path, "a list of absolute paths, which may contain * and ?", apply, IsPattern),
            "paths",
            (device, paths) => device with { Paths = paths }),
        Declared<int>(Amount, "count", (device, count) => device with { Count = count }),
        Declared<int>(Amount, "shares", (device, shares) => device with { Shares = shares }),
        Declared<string>(ConfigKey.Text, "type", (device, type) => device with { Type = type }),
        Declared<string>(ConfigKey.Text, "vendor", (device, vendor) => device with { Vendor = vendor }),
        Declared<IReadOnlyList<string>>(NamespaceList, "namespaces", (device, names) => device with { Namespaces = names }),
        new("client.devices.*.attributes.*", "a string", SetAttribute),
        ConfigKey.Flag("client.gpus.detect", (s, value) => Gpus(s, o => o with { Detects = value })),
        ConfigKey.List("client.gpus.ignore", "a list of device IDs", (s, value) => Gpus(s, o => o with { Ignored = value })),
        Amount("client.gpus.shares", (s, value) => Gpus(s, o => o with { Shares = value })),
        new("client.gpus.memory", "a size such as \"16 GiB\"", SetMemory),
        NamespaceList("client.gpus.namespaces", (s, value) => Gpus(s, o => o with { Namespaces = value })),
        NamespaceList("client.plugin-devices.namespaces", (s, value) => Change(s, o => o with { PluginNamespaces = value })),
    ];

    /// <returns>What is wrong with the declared devices, or null.</returns>
    public static string? FindMistake(DeviceOptions options)
    {
        foreach (var (name, device) in options.Declared)
        {
            if ((device.Paths.Count > 0) == (device.Count > 0)) return $"client.devices.{name} needs either paths or a count";
            if ($"{name}{device.Vendor}{device.Type}".Contains('/')) return $"client.devices.{name}: its name, vendor and type must have no slash";
        }

        return null;
    }

    private static bool IsPattern(string path) => path.StartsWith('/') && !path.Split('/').Any(part => part is "." or "..");

    private static ConfigKey Amount(string path, Func<AgentSettings, int, AgentSettings> apply) => ConfigKey.Whole(path, 1, MaxCount, apply);

    private static ConfigKey NamespaceList(string path, Func<AgentSettings, IReadOnlyList<string>, AgentSettings> apply) =>
        ConfigKey.List(path, Namespaces, apply);

    // The name of the device is known only when a key is read, so the key that checks the value is created then.
    private static ConfigKey Declared<T>(
        Func<string, Func<AgentSettings, T, AgentSettings>, ConfigKey> create, string key, Func<DeclaredDevice, T, DeclaredDevice> change)
    {
        return For("*") with { Apply = (settings, node, path) => For(path[2]).Apply(settings, node, path) };

        ConfigKey For(string name) => create($"client.devices.*.{key}", (settings, value) => Declare(settings, name, device => change(device, value)));
    }

    private static AgentSettings? SetAttribute(AgentSettings settings, HoconNode node, IReadOnlyList<string> path) => node is HoconScalar value
        ? Declare(settings, path[2], device => device with { Attributes = new Dictionary<string, string>(device.Attributes) { [path[4]] = value.Text } })
        : null;

    private static AgentSettings? SetMemory(AgentSettings settings, HoconNode node, IReadOnlyList<string> path) =>
        node is HoconScalar size && DeviceQuantity.ParseMebibytes(size.Text) is not null ? Gpus(settings, gpus => gpus with { Memory = size.Text }) : null;

    private static AgentSettings Declare(AgentSettings settings, string name, Func<DeclaredDevice, DeclaredDevice> change) => Change(settings, options => options with
    {
        Declared = new Dictionary<string, DeclaredDevice>(options.Declared) { [name] = change(options.Declared.GetValueOrDefault(name) ?? new DeclaredDevice()) },
    });

    private static AgentSettings Gpus(AgentSettings settings, Func<GpuOptions, GpuOptions> change) =>
        Change(settings, options => options with { Gpus = change(options.Gpus) });

    private static AgentSettings Change(AgentSettings settings, Func<DeviceOptions, DeviceOptions> change) =>
        settings with { Client = settings.Client with { Devices = change(settings.Client.Devices) } };
}
