using System.Text.RegularExpressions;
using Actors.Contracts.Text;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>Finds the services of a compose file that will run, and names the keys that cannot work in a region.</summary>
internal static partial class ServiceKeys
{
    private static readonly string[] Supported =
    [
        "image", "build", "environment", "env_file", "ports", "expose", "volumes", "restart", "depends_on", "command", "entrypoint", "healthcheck", "user", "shm_size", "ulimits", "tmpfs",
        "read_only", "init", "security_opt", "pids_limit", "deploy", "networks", "container_name", "profiles", "secrets", "configs", "working_dir", "hostname", "links", "cap_add", "cap_drop",
        "sysctls", "privileged", "devices", "extra_hosts", "dns", "dns_search", "dns_opt", "tty", "stdin_open", "stop_signal", "stop_grace_period", "group_add", "mem_limit", "mem_reservation",
        "scale", "network_mode", "volumes_from", "pid", "ipc", "uts", "userns_mode", "cgroup", "runtime", "pull_policy", "gpus",
    ];

    private static readonly string[] Ignored =
    [
        "labels", "label_file", "annotations", "logging", "platform", "develop", "attach", "domainname", "mac_address", "cpus", "cpu_shares",
        "cpu_count", "cpu_percent", "cpu_period",
        "cpu_quota", "cpuset", "memswap_limit", "mem_swappiness", "oom_kill_disable", "oom_score_adj", "blkio_config", "storage_opt", "cgroup_parent", "isolation",
        "external_links", "device_cgroup_rules", "cpu_rt_period", "cpu_rt_runtime", "credential_spec", "pull_refresh_after",
    ];

    private static readonly Dictionary<string, string> Refused = new(StringComparer.Ordinal)
    {
        ["post_start"] = "run the command in the entrypoint",
        ["pre_stop"] = "handle the stop signal in the entrypoint",
        ["use_api_socket"] = "mount /var/run/docker.sock",
        ["provider"] = "run the service from an image",
        ["models"] = "run the model's server as a service",
    };

    /// <summary>The services without a profile, and those of the target's profiles.</summary>
    public static List<ComposeService> Select(ComposeReader reader, ComposeTarget target)
    {
        var root = reader.File.Root;
        reader.Map(root, ["services", "name", "version", "volumes", "secrets", "configs", "networks"], "models");
        var all = reader.Entries(root["services"]).Select(service => (Value: service, Profiles: reader.Texts(service["profiles"]))).ToList();
        var known = all.SelectMany(service => service.Profiles).Distinct().ToList();
        var wanted = target.Profiles.Count > 0 ? target.Profiles : reader.File.Variables.Find("COMPOSE_PROFILES")?.Text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];
        foreach (var profile in target.Profiles.Where(profile => profile != "*" && !known.Contains(profile)))
            reader.Error(root["services"] ?? root, $"no service has the profile \"{profile}\"", NearestName.Suggest(profile, known) ?? "remove -profile, or add the profile to a service", DiagnosticCodes.DanglingReference);
        List<ComposeService> services = [.. all.Where(service => service.Profiles.Count == 0 || wanted.Contains("*") || service.Profiles.Intersect(wanted).Any()).Select(service => new ComposeService(service.Value, target))];
        if (services.Count == 0)
            reader.Error(root["services"] ?? root, "there is no service to run", known.Count > 0 ? $"choose a profile: -profile {known[0]}" : "list them under \"services:\"", DiagnosticCodes.Required);
        var links = services.SelectMany(service => reader.Texts(service["links"])).ToLookup(link => link.Split(':')[0], link => link.Split(':')[^1]);
        foreach (var service in services)
        {
            Check(reader, service, links[service.Name]);
            ReadNetworkMode(reader, service, services);
        }

        return services;
    }

    private static void Check(ComposeReader reader, ComposeService service, IEnumerable<string> links)
    {
        reader.Map(service.Value, [.. Supported, .. Refused.Keys], Ignored);
        reader.CheckExtensions(service.Value, "service");
        if (!ServiceName().IsMatch(service.Name) || service.Name == "alloc")
            reader.Error(service.Value, $"\"{service.Name}\" cannot be the name of a service", "use up to 63 letters, digits, dots, dashes and underscores, and not \"alloc\"", DiagnosticCodes.InvalidName);
        foreach (var (key, help) in Refused.Where(refused => service[refused.Key] is not null))
            reader.Error(service[key]!, $"{key} is not supported", help, DiagnosticCodes.NotSupported);
        if (reader.Text(service["pull_policy"]) is not (null or "always" or "missing" or "if_not_present" or "build"))
            reader.Note(service["pull_policy"]!, "this pull_policy has no effect. To take newer images, use pbm up -pull");
        if (service["networks"] is { } networks)
            NoteNetworks(reader, networks);
        if (service["container_name"] is { } container)
            reader.Detail(container, "container_name is only another host name of the service");
        var aliases = (service["networks"]?.Entries ?? []).SelectMany(network => reader.Texts(network["aliases"]));
        service.Hostnames.UnionWith(((string?[])[service.Name, reader.Text(service["container_name"]), reader.Text(service["hostname"]), .. aliases, .. links]).OfType<string>().Where(name => name is not ("" or "localhost")).Select(name => name.ToLowerInvariant()));
    }

    private static void ReadNetworkMode(ComposeReader reader, ComposeService service, List<ComposeService> all)
    {
        if (service["network_mode"] is not { } place || reader.Text(place) is not { } mode || mode is "" or "bridge" or "default")
            return;
        if (mode is "host" or "none")
        {
            service.NetworkMode = mode;
            if (mode == "host")
                reader.Note(place, $"{service.Name} uses the network of its node: it answers only there, and reaches other services only at published ports");
        }
        else if (mode.Split(':', 2) is not [var kind, var name])
        {
            reader.Note(place, $"the network {mode} is not joined: all services of the file reach each other");
        }
        else if (all.Find(other => (kind == "service" ? other.Name : reader.Text(other["container_name"])) == name) is { } host
            && reader.Text(host["network_mode"]) is var hostMode && hostMode?.Contains(':') != true)
        {
            (service.Host, service.IsSidecar, service.NetworkMode) = (host, true, hostMode is "host" or "none" ? hostMode : null);
        }
        else
        {
            const string Help = "write service:<name> with a service that runs and has a network of its own";
            reader.Error(place, $"network_mode \"{mode}\" names no network of this project", Help, DiagnosticCodes.DanglingReference);
        }
    }

    [GeneratedRegex("^[a-zA-Z0-9][a-zA-Z0-9._-]{0,62}$")]
    private static partial Regex ServiceName();

    // A single network separates nothing in Docker Compose either.
    private static void NoteNetworks(ComposeReader reader, YamlValue place)
    {
        const string Text = "networks do not separate services: all services of the file reach each other";
        if (reader.File.Root["networks"]?.Entries?.Count > 1)
            reader.Note(place, Text);
        else
            reader.Detail(place, Text);
    }
}
