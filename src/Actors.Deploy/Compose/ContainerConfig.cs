using System.Globalization;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>Writes the <c>config</c> of a service's task, for Docker or Podman.</summary>
internal sealed class ContainerConfig(ComposeReader reader, ComposeService service, ComposeTarget target, NodeNeeds needs)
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
        foreach (var key in (string[])["security_opt", "cap_drop"])
            Set(key, reader.Texts(service[key]));
        Set("ulimit", reader.Entries(service["ulimits"]).Select(limit => (limit.Key, Limit(limit))));
        Set("sysctl", reader.Pairs(service["sysctls"]).Select(pair => (pair.Name, pair.Value is null ? "" : reader.Plain(pair.Place, pair.Value))));
        Set("extra_hosts", [.. ExtraHosts()]);
        SetMemoryMounts(mounts.Memory);
        SetRights();
        SetCapabilities();
        SetNamespaces();
        Set("network_mode", service.NetworkMode);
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

    private void SetMemoryMounts(List<ComposeMount> mounts)
    {
        if (!IsDocker)
            Set("tmpfs", mounts.ConvertAll(PodmanTmpfs));
        else if (mounts.Count > 0)
            _values["mount"] = ConfigValue.Of(mounts.ConvertAll(DockerTmpfs));
    }

    private static string PodmanTmpfs(ComposeMount mount)
    {
        var size = mount.Bytes is { } bytes ? string.Create(CultureInfo.InvariantCulture, $",size={bytes}") : "";
        return $"{mount.Inside}:mode={mount.Mode ?? "1777"}{size}{(mount.IsExecutable ? ",exec" : "")}";
    }

    private ConfigValue DockerTmpfs(ComposeMount mount)
    {
        List<(string, ConfigValue)> options = [("size", ConfigValue.Of(mount.Bytes ?? 0)), ("mode", ConfigValue.Of(Convert.ToInt64(mount.Mode ?? "1777", 8)))];
        if (mount.IsExecutable)
            options.Add(("exec", ConfigValue.True));
        return Block(("type", ConfigValue.Of("tmpfs")), ("target", ConfigValue.Of(mount.Inside)), ("tmpfs_options", Block([.. options])));
    }

    private void SetRights()
    {
        var devices = reader.Items(service["devices"]).Select(Device).ToList();
        if (devices.Count > 0)
            _values["devices"] = ConfigValue.Of(devices.Select(device => Block(("host_path", ConfigValue.Of(device[0])), ("container_path", ConfigValue.Of(device.ElementAtOrDefault(1) ?? device[0])), ("cgroup_permissions", ConfigValue.Of(device.ElementAtOrDefault(2) ?? "rwm")))));
        if (_values.ContainsKey("privileged"))
            needs.Privileges(service["privileged"]!);
        if (devices.Count > 0)
            needs.Devices(service["devices"]!, devices.Select(device => device[0]));
        if (reader.Texts(service["security_opt"]).FindAll(ContainerRights.LoosensSecurity) is { Count: > 0 } options)
            needs.SecurityOptions(service["security_opt"]!, options);
        if (reader.Items(service["security_opt"]).FirstOrDefault(option => reader.Text(option)?.Split([':', '='], 2) is ["seccomp", not "unconfined"]) is { } profile)
            reader.Error(profile, "a seccomp profile from a file is not supported", "remove it, or write seccomp=unconfined", DiagnosticCodes.NotSupported);
    }

    private string[] Device(YamlValue item)
    {
        var source = reader.Text(item["source"] ?? item) ?? "";
        return item.Entries is null ? source.Split(':') : [source, reader.Text(item["target"]) ?? source, reader.Text(item["permissions"]) ?? "rwm"];
    }

    private void SetCapabilities()
    {
        // Docker gives NET_RAW to every container that does not drop it.
        var added = reader.Texts(service["cap_add"]).FindAll(name => !(IsDocker && service["cap_drop"] is null && Canonical(name) == "NET_RAW"));
        Set("cap_add", added);
        if (added.Count > 0)
            needs.Capabilities(service["cap_add"]!, [.. added.Select(Canonical)]);

        static string Canonical(string name) => name.ToUpperInvariant().Replace("CAP_", "", StringComparison.Ordinal);
    }

    private void SetNamespaces()
    {
        (string Key, string Docker, string? Podman)[] keys =
        [
            ("pid", "pid_mode", "pid_mode"), ("ipc", "ipc_mode", "ipc_mode"), ("uts", "uts_mode", null),
            ("userns_mode", "userns_mode", "userns"), ("cgroup", "cgroupns", null), ("runtime", "runtime", null),
        ];
        foreach (var (key, docker, podman) in keys)
        {
            if (service[key] is not { } place || reader.Text(place) is not { Length: > 0 } mode)
                continue;
            if ((IsDocker ? docker : podman) is not { } name)
                reader.Error(place, $"{key} is not supported with Podman", "remove it, or use -driver docker", DiagnosticCodes.NotSupported);
            else if (mode.Split(':')[0] is "service" or "container")
                reader.Error(place, $"{key} cannot be shared with another container", "run both programs in one service", DiagnosticCodes.NotSupported);
            else
                Set(name, mode);
            if (key == "runtime")
                needs.Runtime(place, mode);
            else if (mode == "host")
                needs.Privileges(place);
        }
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
