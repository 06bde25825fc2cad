using System.Globalization;
using Actors.Contracts.Collections;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>Writes the <c>config</c> of a service's task, for Docker or Podman.</summary>
internal sealed class ContainerConfig(ComposeReader reader, ComposeService service, ComposeTarget target)
{
    private readonly Dictionary<string, ConfigValue> _values = new(StringComparer.Ordinal);

    private bool IsDocker => target.Driver == "docker";

    public EquatableMap<ConfigValue> Read(string image, TaskEnvironment environment, TaskFiles files, TaskMounts mounts)
    {
        _values["image"] = ConfigValue.Of(image);
        var (entrypoint, command) = (environment.Arguments(service["entrypoint"]), environment.Arguments(service["command"]));

        // An empty entrypoint removes that of the image.
        if (service["entrypoint"] is not null && entrypoint.Count == 0)
            (entrypoint, command) = (command, []);
        Set("entrypoint", entrypoint);
        Set("args", command);
        Set("volumes", files.Binds);
        Set(IsDocker ? "work_dir" : "working_dir", reader.Text(service["working_dir"]));
        Set("shm_size", reader.Bytes(service["shm_size"]));
        Set("pids_limit", reader.Number(service["pids_limit"] ?? service["deploy"]?["resources"]?["limits"]?["pids"], least: -1));
        foreach (var (key, name) in new[] { ("read_only", "readonly_rootfs"), ("init", "init"), ("tty", "tty"), ("privileged", "privileged") })
            Set(name, reader.Flag(service[key]));
        foreach (var key in (string[])["security_opt", "cap_add", "cap_drop"])
            Set(key, reader.Texts(service[key]));
        Set("ulimit", reader.Entries(service["ulimits"]).Select(limit => (limit.Key, Limit(limit))));
        Set("sysctl", reader.Pairs(service["sysctls"]).Select(pair => (pair.Name, pair.Value is null ? "" : reader.Plain(pair.Place, pair.Value))));
        Set("extra_hosts", [.. ExtraHosts()]);
        SetMemoryMounts(mounts.Memory);
        SetRights();
        if (IsDocker)
        {
            Set("interactive", reader.Flag(service["stdin_open"]));
            Set("group_add", reader.Texts(service["group_add"]));
        }
        else if (service["group_add"] is { } groups)
        {
            reader.Error(groups, "group_add is not supported with Podman", "write the group in \"user\", such as 1000:44", DiagnosticCodes.NotSupported);
        }

        return _values.ToEquatableMap();
    }

    private string Limit(YamlValue limit) => limit.Entries is null
        ? string.Create(CultureInfo.InvariantCulture, $"{reader.Number(limit, -1)}")
        : string.Create(CultureInfo.InvariantCulture, $"{reader.Number(reader.Map(limit, ["soft", "hard"])!["soft"] ?? limit, -1)}:{reader.Number(limit["hard"] ?? limit, -1)}");

    private IEnumerable<string> ExtraHosts()
    {
        foreach (var (name, value, place) in reader.Pairs(service["extra_hosts"]))
        {
            var entry = value is null ? name : $"{name}:{reader.Plain(place, value)}";
            yield return entry.Replace(":host-gateway", ":${attr.unique.network.ip-address}", StringComparison.Ordinal);
        }
    }

    private void SetMemoryMounts(List<MemoryMount> mounts)
    {
        if (!IsDocker)
        {
            Set("tmpfs", [.. mounts.Select(mount => string.Create(CultureInfo.InvariantCulture, $"{mount.Inside}:mode={mount.Mode ?? "1777"}{(mount.Bytes is null ? "" : ",size=")}{mount.Bytes}"))]);
        }
        else if (mounts.Count > 0)
        {
            _values["mount"] = ConfigValue.Of(mounts.Select(mount => Block(
                ("type", ConfigValue.Of("tmpfs")),
                ("target", ConfigValue.Of(mount.Inside)),
                ("tmpfs_options", Block(("size", ConfigValue.Of(mount.Bytes ?? 0)), ("mode", ConfigValue.Of(Convert.ToInt64(mount.Mode ?? "1777", 8))))))));
        }
    }

    private void SetRights()
    {
        var devices = reader.Texts(service["devices"]).Select(device => device.Split(':')).ToList();
        if (devices.Count > 0)
            _values["devices"] = ConfigValue.Of(devices.Select(device => Block(("host_path", ConfigValue.Of(device[0])), ("container_path", ConfigValue.Of(device.ElementAtOrDefault(1) ?? device[0])), ("cgroup_permissions", ConfigValue.Of(device.ElementAtOrDefault(2) ?? "rwm")))));
        foreach (var key in ((string[])["privileged", "devices"]).Where(key => _values.ContainsKey(key) && target is { AllowsPrivileged: false, Volumes: not null }))
            reader.Error(service[key]!, $"{key} needs a node that allows privileged containers, and there is none", $"remove it, or add to the configuration of a node: actors.client.drivers.{target.Driver}.allow_privileged = true", DiagnosticCodes.NotSupported);
        if (service["cap_add"] is { } capabilities)
            reader.Note(capabilities, $"nodes refuse capabilities that containers do not have by default, unless they list them in actors.client.drivers.{target.Driver}.allow_caps");
        if (reader.Items(service["security_opt"]).FirstOrDefault(option => reader.Text(option)?.Split([':', '='], 2) is ["seccomp", not "unconfined"]) is { } profile)
            reader.Error(profile, "a seccomp profile from a file is not supported", "remove it, or write seccomp=unconfined", DiagnosticCodes.NotSupported);
    }

    private static ConfigValue Block(params (string Key, ConfigValue Value)[] entries) => ConfigValue.Of(EquatableMap.Of(entries));

    private void Set(string key, string? text)
    {
        if (text is { Length: > 0 })
            _values[key] = ConfigValue.Of(text);
    }

    private void Set(string key, long? number)
    {
        if (number > 0)
            _values[key] = ConfigValue.Of(number.Value);
    }

    private void Set(string key, bool? flag)
    {
        if (flag == true)
            _values[key] = ConfigValue.True;
    }

    private void Set(string key, List<string> texts)
    {
        if (texts.Count > 0)
            _values[key] = ConfigValue.Of(texts.Select(ConfigValue.Of));
    }

    private void Set(string key, IEnumerable<(string Key, string Text)> entries)
    {
        if (entries.Reverse().DistinctBy(entry => entry.Key).Select(entry => (entry.Key, ConfigValue.Of(entry.Text))).ToArray() is { Length: > 0 } all)
            _values[key] = Block(all);
    }
}
