using System.Text.RegularExpressions;
using Actors.Contracts.Collections;
using Actors.Drivers.Config;
using Actors.Drivers.Docker;

namespace Actors.Drivers.Podman;

/// <summary>What a Podman task's <c>config</c> may hold: the keys of Nomad's Podman driver.</summary>
internal static partial class PodmanSchema
{
    /// <summary>Under which the keys that Docker has none for are carried along; no job can write it.</summary>
    public const string Carried = ".podman";

    /// <summary>Keys that Docker's tasks know by another name.</summary>
    public static IReadOnlyDictionary<string, string> Renamed { get; } = new Dictionary<string, string> { ["working_dir"] = "work_dir", ["userns"] = "userns_mode" };

    /// <summary>Keys that Docker's tasks don't have.</summary>
    public static IReadOnlyList<string> Own { get; } =
        ["working_dir", "userns", "logging", "memory_reservation", "memory_swap", "memory_swappiness", "tmpfs", "apparmor_profile", "selinux_opts"];

    public static ConfigSchema Auth { get; } = new(
        new ConfigField("username", ConfigKind.Text),
        new ConfigField("password", ConfigKind.Text),
        new ConfigField("tls_verify", ConfigKind.Flag));

    public static ConfigSchema Logging { get; } = new(
        new ConfigField("driver", ConfigKind.Text),
        new ConfigField("options", ConfigKind.TextMap));

    /// <summary>Keys that mean the same as in a Docker task.</summary>
    private static readonly string[] Shared =
    [
        "image", "args", "auth_soft_fail", "cap_add", "cap_drop", "command", "cpu_cfs_period", "cpu_hard_limit", "devices", "dns_options", "dns_search_domains",
        "dns_servers", "entrypoint", "extra_hosts", "force_pull", "hostname", "image_pull_timeout", "init", "ipc_mode", "labels", "network_mode", "pid_mode",
        "pids_limit", "port_map", "ports", "privileged", "readonly_rootfs", "security_opt", "shm_size", "sysctl", "tty", "ulimit", "volumes",
    ];

    public static ConfigSchema Task { get; } = new([
        .. DockerSchema.Task.Fields.Where(field => Shared.Contains(field.Name)).Select(WithPodmanForm),
        new ConfigField("apparmor_profile", ConfigKind.Text),
        new ConfigField("auth", ConfigKind.Block) { Fields = Auth },
        new ConfigField("logging", ConfigKind.Block) { Fields = Logging },
        new ConfigField("memory_reservation", ConfigKind.Text),
        new ConfigField("memory_swap", ConfigKind.Text),
        new ConfigField("memory_swappiness", ConfigKind.Integer),
        new ConfigField("selinux_opts", ConfigKind.TextList),
        new ConfigField("tmpfs", ConfigKind.TextList),
        new ConfigField("userns", ConfigKind.Text),
        new ConfigField("working_dir", ConfigKind.Text)]);

    private static ConfigField WithPodmanForm(ConfigField field) => field.Name switch
    {
        "devices" => field with { Normalize = ToDevices },
        "shm_size" => field with { Normalize = ToBytes },
        _ => field,
    };

    private static ConfigValue ToDevices(ConfigValue value) => value.Kind == ConfigValueKind.List ? ConfigValue.Of(value.AsList().Select(ToDevice)) : value;

    /// <summary>Reads <c>host[:container][:permissions]</c>.</summary>
    private static ConfigValue ToDevice(ConfigValue value)
    {
        if (value.AsString()?.Split(':') is not [var host, .. var rest]) return value;
        return ConfigValue.Of(new Dictionary<string, ConfigValue>
        {
            ["host_path"] = ConfigValue.Of(host),
            ["container_path"] = ConfigValue.Of(rest.FirstOrDefault(part => part.StartsWith('/'), host)),
            ["cgroup_permissions"] = ConfigValue.Of(rest.FirstOrDefault(part => !part.StartsWith('/'), "rwm")),
        });
    }

    private static ConfigValue ToBytes(ConfigValue value) =>
        value.AsString() is { } text && Size().IsMatch(text) ? ConfigValue.Of(PodmanDriver.Bytes("shm_size", text)) : value;

    [GeneratedRegex(@"\A[0-9]{1,9}[bkmgBKMG]\z")]
    private static partial Regex Size();
}
