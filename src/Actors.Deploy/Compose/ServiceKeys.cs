using System.Text.RegularExpressions;
using Actors.Contracts.Text;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>Finds the services of a compose file that will run, and names the keys that cannot work in a region.</summary>
internal static partial class ServiceKeys
{
    private const string Resolve = "write the complete file with \"docker compose config --no-interpolate --no-path-resolution\", and use that";
    private const string ByJobFile = "remove it, save the job with \"pbm up -write\", and set it in the job file";

    private static readonly string[] Supported =
    [
        "image", "build", "environment", "env_file", "ports", "expose", "volumes", "restart", "depends_on", "command", "entrypoint", "healthcheck", "user", "shm_size", "ulimits", "tmpfs",
        "read_only", "init", "security_opt", "pids_limit", "deploy", "networks", "container_name", "profiles", "secrets", "configs", "working_dir", "hostname", "links", "cap_add", "cap_drop",
        "sysctls", "privileged", "devices", "extra_hosts", "dns", "dns_search", "dns_opt", "tty", "stdin_open", "stop_signal", "stop_grace_period", "group_add", "mem_limit", "mem_reservation",
        "scale", "network_mode",
    ];

    private static readonly string[] Ignored =
    [
        "labels", "label_file", "annotations", "logging", "pull_policy", "platform", "develop", "attach", "domainname", "mac_address", "cpus", "cpu_shares", "cpu_count", "cpu_percent", "cpu_period",
        "cpu_quota", "cpuset", "memswap_limit", "mem_swappiness", "oom_kill_disable", "oom_score_adj", "blkio_config", "storage_opt", "cgroup_parent", "isolation",
    ];

    private static readonly Dictionary<string, string> Refused = new(StringComparer.Ordinal)
    {
        ["extends"] = Resolve,
        ["volumes_from"] = "mount the same named volumes in both services",
        ["external_links"] = "give the other service a public port, and use the address of a node",
        ["post_start"] = "run the command in the entrypoint",
        ["pre_stop"] = "handle the stop signal in the entrypoint",
        ["pid"] = ByJobFile,
        ["ipc"] = ByJobFile,
        ["uts"] = ByJobFile,
        ["userns_mode"] = ByJobFile,
        ["cgroup"] = ByJobFile,
        ["runtime"] = ByJobFile,
        ["gpus"] = ByJobFile,
    };

    /// <summary>The services without a profile, and those of the target's profiles.</summary>
    public static List<ComposeService> Select(ComposeReader reader, ComposeTarget target)
    {
        var root = reader.File.Root;
        reader.Map(root, ["services", "name", "version", "volumes", "secrets", "configs", "networks", "include"]);
        if (root["include"] is { } include)
            reader.Error(include, "include is not supported", Resolve, DiagnosticCodes.NotSupported);
        var overrides = Path.ChangeExtension(reader.File.Path, "override" + Path.GetExtension(reader.File.Path));
        if (File.Exists(overrides))
            reader.Note(root, $"{Path.GetFileName(overrides)} is not read. To use it, {Resolve}");

        var all = reader.Entries(root["services"]).Select(service => (Value: service, Profiles: reader.Texts(service["profiles"]))).ToList();
        var known = all.SelectMany(service => service.Profiles).Distinct().ToList();
        var wanted = target.Profiles.Count > 0 ? target.Profiles : reader.File.Variables.Find("COMPOSE_PROFILES")?.Text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];
        foreach (var profile in target.Profiles.Where(profile => profile != "*" && !known.Contains(profile)))
            reader.Error(root["services"] ?? root, $"no service has the profile \"{profile}\"", NearestName.Suggest(profile, known) ?? "remove -profile, or add the profile to a service", DiagnosticCodes.DanglingReference);
        List<ComposeService> services = [.. all.Where(service => service.Profiles.Count == 0 || wanted.Contains("*") || service.Profiles.Intersect(wanted).Any()).Select(service => new ComposeService(service.Value, target))];
        if (services.Count == 0)
            reader.Error(root["services"] ?? root, "there is no service to run", known.Count > 0 ? $"choose a profile: -profile {known[0]}" : "list them under \"services:\"", DiagnosticCodes.Required);
        foreach (var service in services)
            Check(reader, service, services);
        return services;
    }

    private static void Check(ComposeReader reader, ComposeService service, List<ComposeService> all)
    {
        reader.Map(service.Value, [.. Supported, .. Refused.Keys], Ignored);
        if (!ServiceName().IsMatch(service.Name) || service.Name == "alloc")
            reader.Error(service.Value, $"\"{service.Name}\" cannot be the name of a service", "use up to 63 letters, digits, dots, dashes and underscores, and not \"alloc\"", DiagnosticCodes.InvalidName);
        foreach (var (key, help) in Refused.Where(refused => service[refused.Key] is not null))
            reader.Error(service[key]!, $"{key} is not supported", help, DiagnosticCodes.NotSupported);
        if (reader.Text(service["network_mode"]) is { } mode and not ("bridge" or "default"))
        {
            reader.Error(
                service["network_mode"]!,
                $"network_mode \"{mode}\" is not supported, because each service has a network of its own and may run on any node",
                mode.Contains(':') ? "remove it and reach the other service by its name, or save the job with \"pbm up -write\" and put both tasks into one group" : "remove it, and list the public ports under \"ports\"",
                DiagnosticCodes.NotSupported);
        }

        if (service["networks"] is { } networks)
            reader.Note(networks, "networks do not separate services: all services of the file reach each other");
        if (service["container_name"] is { } container)
            reader.Note(container, "container_name is only another host name of the service");
        var aliases = (service["networks"]?.Entries ?? []).SelectMany(network => reader.Texts(network["aliases"]));
        var links = all.SelectMany(other => reader.Texts(other["links"])).Select(link => link.Split(':')).Where(link => link[0] == service.Name).Select(link => link[^1]);
        service.Hostnames.UnionWith(((string?[])[service.Name, reader.Text(service["container_name"]), reader.Text(service["hostname"]), .. aliases, .. links]).OfType<string>().Where(name => name is not ("" or "localhost")).Select(name => name.ToLowerInvariant()));
    }

    [GeneratedRegex("^[a-zA-Z0-9][a-zA-Z0-9._-]{0,62}$")]
    private static partial Regex ServiceName();
}
