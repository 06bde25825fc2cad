using System.Globalization;
using Actors.Hocon;

namespace Actors.Agent.Configuration;

/// <summary>A key of Nomad's agent configuration and what it is here.</summary>
/// <param name="Path">Its path, with dots; <c>*</c> stands for any name.</param>
/// <param name="Target">The path within <c>actors</c>.</param>
/// <param name="Convert">Its value there; null from it: the value is not what was expected.</param>
/// <param name="Expected">What its value must be, for people.</param>
/// <param name="TakesZero">0 is a value like others. For most keys, it means the default.</param>
internal sealed record NomadKey(string Path, string Target, Func<HoconNode, HoconNode?> Convert, string Expected, bool TakesZero = false)
{
    /// <summary>Another value is only a warning, so that existing files still start.</summary>
    public bool IsLenient { get; init; }
}

/// <summary>Every key of Nomad's agent configuration.</summary>
internal static class NomadKeys
{
    private const int RpcPort = 4647;
    private const int ClusterPort = 4648;
    private const double Megabyte = 1024 * 1024;

    /// <summary>Lists that several files add to; of all others the last file's counts.</summary>
    public static IReadOnlySet<string> Appended { get; } = new HashSet<string> { "client.servers", "server.start_join", "server.retry_join" };

    /// <summary>The keys that mean the same here.</summary>
    public static IReadOnlyList<NomadKey> Supported { get; } =
    [
        Same("region"), Same("datacenter"), Same("name"), Same("data_dir"), Same("log_level"), Same("plugin_dir", "client.plugin-dir"),
        Address("bind_addr", "bind-addr"), Address("advertise.http", "advertise-addr"), Address("advertise.rpc", "advertise-addr"), Address("advertise.serf", "advertise-addr"),
        Same("ports.http"), Same("ports.rpc"), Same("ports.serf", "ports.cluster"),

        Same("tls.http"), Same("tls.rpc"), Same("tls.ca_file"), Same("tls.cert_file"), Same("tls.key_file"), Same("tls.verify_server_hostname"), Same("tls.verify_https_client"),
        Same("acl.enabled"), Same("acl.token_min_expiration_ttl"), Same("acl.token_max_expiration_ttl"),

        Same("server.oidc_issuer", "keyring.issuer"),
        Same("vault.address", "client.vault.address"), Same("vault.namespace", "client.vault.namespace"), Same("vault.jwt_auth_backend_path", "client.vault.auth-path"),
        Same("vault.create_from_role", "client.vault.role"), Same("vault.ca_file", "client.vault.ca-file"),

        Same("server.enabled"), Same("server.bootstrap_expect"), Same("server.heartbeat_grace"), Same("server.min_heartbeat_ttl"),
        Same("server.authoritative_region", "server.regions.authoritative"), Same("server.max_heartbeats_per_second"), Same("server.failover_heartbeat_ttl"),
        Same("server.job_gc_interval", "server.gc.interval"), Same("server.job_gc_threshold", "server.gc.jobs"), Same("server.node_gc_threshold", "server.gc.nodes"),
        Same("server.eval_gc_threshold", "server.gc.evaluations"), Same("server.batch_eval_gc_threshold", "server.gc.batch-evaluations"), Same("server.deployment_gc_threshold", "server.gc.deployments"),
        Addresses("server.start_join", "server.join", ClusterPort), Addresses("server.retry_join", "server.join", ClusterPort),
        Addresses("server.server_join.start_join", "server.join", ClusterPort), Addresses("server.server_join.retry_join", "server.join", ClusterPort),

        Same("client.enabled"), Same("client.node_class"), Same("client.node_pool"), Same("client.meta"),
        new("client.network_interface", "client.network-interface", WithoutTemplate, "an interface name, not a template") { IsLenient = true },
        Addresses("client.servers", "client.servers", RpcPort),
        Addresses("client.server_join.start_join", "client.servers", RpcPort), Addresses("client.server_join.retry_join", "client.servers", RpcPort),
        Same("client.min_dynamic_port"), Same("client.max_dynamic_port"), Same("client.max_kill_timeout"),
        Same("client.cpu_total_compute"), Same("client.memory_total_mb"),
        Same("client.reserved.cpu"), Same("client.reserved.memory"), Same("client.reserved.disk"), Same("client.reserved.cores"), Same("client.reserved.reserved_ports", "client.reserved.ports"),
        Same("client.host_volumes_dir"), Same("client.host_volume.*.path", "client.host-volumes.*.path"), Same("client.host_volume.*.read_only", "client.host-volumes.*.read-only"),
        Same("client.host_network.*.interface", "client.host-networks.*.interface"), Same("client.host_network.*.cidr", "client.host-networks.*.cidr"),
        Same("client.cni_path", "client.cni.path"), Same("client.cni_config_dir", "client.cni.config-dir"),
        Same("client.bridge_network_name", "client.bridge.name"), Same("client.bridge_network_subnet", "client.bridge.subnet"), Same("client.bridge_network_hairpin_mode", "client.bridge.hairpin"),
        Same("client.gc_interval", "client.gc.interval"), Same("client.gc_max_allocs", "client.gc.max-allocs"),
        Percent("client.gc_disk_usage_threshold", "client.gc.disk-usage"), Percent("client.gc_inode_usage_threshold", "client.gc.inode-usage"),
        Same("client.artifact.http_read_timeout", "client.artifact.read-timeout"), Same("client.artifact.git_timeout"),
        Size("client.artifact.http_max_size", "client.artifact.max-size-mb"), Size("client.artifact.decompression_size_limit", "client.artifact.max-unpacked-size-mb"),
        new("client.artifact.decompression_file_count_limit", "client.artifact.max-files", node => Number(node) == 0 ? Scalar(node, int.MaxValue) : node, "", TakesZero: true),

        Same("plugin.*.args", "client.plugins.*.args"), Same("plugin.*.config", "client.drivers.*"),
    ];

    /// <summary>The keys that do not exist here, by what to do instead; a section stands for all that is in it.</summary>
    public static IReadOnlyDictionary<string, string> Unsupported { get; } = new (string Keys, string Instead)[]
    {
        ("tls.rpc_upgrade_mode", "switch all agents at the same time; their tasks keep running"),
        ("tls.tls_cipher_suites tls.tls_min_version tls.tls_prefer_server_cipher_suites", "TLS 1.2 and 1.3 are used, with the cipher suites of the machine's OpenSSL"),
        ("acl.token_ttl acl.policy_ttl acl.role_ttl", "changed tokens and policies apply at once, so the key can be removed"),
        ("acl.replication_token", "the servers of all regions trust each other, so the key can be removed"),
        ("server.encrypt", "servers use TLS among each other, too (tls.rpc), so the key can be removed"),
        ("addresses", "all ports listen on bind_addr; restrict single ports with a firewall"),
        ("log_file log_json log_include_location log_rotate_duration log_rotate_bytes log_rotate_max_files enable_syslog syslog_facility client.log_file server.log_file eventlog", "the log goes to the agent's output; redirect it, for example to systemd's journal"),
        ("telemetry", "scrape /v1/metrics with Prometheus"),
        ("enable_debug", "use dotnet-trace and dotnet-dump on the agent's process"),
        ("leave_on_interrupt leave_on_terminate server.rejoin_after_leave autopilot", "a server stays a member until \"pbm <server>:4646 cluster leave\" or \"pbm server force-leave\" removes it"),
        ("client.drain_on_shutdown", "run \"pbm node drain -enable -self\" before stopping the agent"),
        ("client.default_ineligible", "run \"pbm node eligibility -disable -self\" after the start"),
        ("consul client.consul", "to use Consul, set client.consul in a HOCON file"),
        ("vault", "see client.vault in hocon/client.hocon for what can be set"),
        ("ui http_api_response_headers limits rpc", "put a reverse proxy in front of the HTTP API"),
        ("audit", "use audit.file in a HOCON file"),
        ("reporting sentinel keyring server.license_path server.non_production", "Actors does not support this feature"),
        ("disable_update_check disable_anonymous_signature", "Actors never asks for updates, so the key can be removed"),
        ("server.num_schedulers server.enabled_schedulers", "use server.evaluation-parallelism in a HOCON file"),
        ("server.default_scheduler_config server.plan_rejection_tracker", "use \"pbm operator scheduler set-config\""),
        ("server.data_dir client.state_dir client.alloc_dir client.alloc_mounts_dir client.common_plugin_dir client.host_volume_plugin_dir", "everything is stored within data_dir"),
        ("client.options", "configure drivers by plugin blocks"),
        ("client.cgroup_parent client.chroot_env client.template client.users client.fingerprint client.reservable_cores", "the built-in behaviour applies; see hocon/client.hocon for what can be set"),
        ("client.network_speed client.disk_total_mb client.disk_free_mb client.cpu_disable_dmidecode client.client_max_port client.client_min_port client.no_host_uuid client.nomad_service_discovery", "the agent detects it, so the key can be removed"),
        ("client.gc_parallel_destroys client.gc_volumes_on_node_gc client.node_max_allocs client.disable_remote_exec client.preferred_address_family client.bridge_network_subnet_ipv6 client.bind_wildcard_default_host_network client.host_network.*.reserved_ports", "there is no such limit or choice; see hocon/client.hocon for what can be set"),
        ("client.server_join.retry_max client.server_join.retry_interval server.server_join.retry_max server.server_join.retry_interval server.retry_max server.retry_interval", "the agent retries until it succeeds, so the key can be removed"),
        ("client.artifact", "see client.artifact in hocon/client.hocon for what can be set"),
        ("server.csi_volume_claim_gc_interval server.csi_volume_claim_gc_threshold server.csi_plugin_gc_threshold server.acl_token_gc_threshold server.root_key_gc_interval server.root_key_gc_threshold server.root_key_rotation_threshold server.client_introduction server.search server.enable_event_broker server.event_buffer_size server.deploy_query_rate_limit server.start_timeout", "the built-in behaviour applies; see hocon/server.hocon for what can be set"),
        ("server.protocol_version server.raft_protocol server.raft_multiplier server.raft_logstore server.raft_boltdb server.raft_snapshot_threshold server.raft_snapshot_interval server.raft_trailing_logs server.plan_apply_pipeline server.non_voting_server server.redundancy_zone server.upgrade_version", "servers replicate the region's log without settings, so the key can be removed"),
        ("server.job_default_priority server.job_max_priority server.job_max_count server.job_max_source_size server.job_tracked_versions", "Nomad's defaults apply"),
    }.SelectMany(group => group.Keys.Split(' ').Select(key => (Key: key, group.Instead))).ToDictionary(entry => entry.Key, entry => entry.Instead, StringComparer.Ordinal);

    private static NomadKey Same(string path, string? target = null) => new(path, target ?? path.Replace('_', '-'), node => node, "");

    private static NomadKey Percent(string path, string target) => new(path, target, node => Number(node) is { } percent ? Scalar(node, percent / 100) : null, "a percentage such as 80");

    private static NomadKey Size(string path, string target) => new(path, target, ConvertSize, "a size such as \"100GB\"");

    private static HoconScalar? ConvertSize(HoconNode node)
    {
        var bytes = node is HoconScalar text ? Bytes(text.Text) : null;
        return bytes is null ? null : Scalar(node, ToLimit(bytes.Value));
    }

    // In Nomad, a size of "0" means no limit.
    private static double ToLimit(double bytes) => bytes == 0 ? int.MaxValue : Math.Max(1, Math.Floor(bytes / Megabyte));

    private static HoconNode? WithoutTemplate(HoconNode node) => node is HoconScalar text && text.Text.Contains("{{", StringComparison.Ordinal) ? null : node;

    private static NomadKey Address(string path, string target) => new(
        path, target, node => node is HoconScalar text && !text.Text.Contains("{{", StringComparison.Ordinal) ? text with { Text = WithoutPort(text.Text) } : null, "an IP address (templates such as {{ GetInterfaceIP }} are not evaluated)");

    private static NomadKey Addresses(string path, string target, int port) => new(path, target, node => node is HoconArray list && list.Items.All(IsAddress)
        ? list with { Items = [.. list.Items.Cast<HoconScalar>().Select(item => item with { Text = ConfigKey.IsHostAndPort(item.Text) ? item.Text : string.Create(CultureInfo.InvariantCulture, $"{item.Text}:{port}") })] }
        : null, "a list of addresses such as [\"server-1\", \"10.0.0.2:4648\"] (cloud auto-join is not available)");

    private static bool IsAddress(HoconNode node) => node is HoconScalar { Text.Length: > 0 } text && !text.Text.Contains('=', StringComparison.Ordinal) && !text.Text.Contains("{{", StringComparison.Ordinal);

    private static string WithoutPort(string address) => address.Count(c => c == ':') == 1 ? address[..address.IndexOf(':')] : address;

    private static double? Number(HoconNode node) => node is HoconScalar text && double.TryParse(text.Text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static double? Bytes(string text)
    {
        var digits = text.AsSpan().IndexOfAnyExcept("0123456789.");
        var unit = digits < 0 ? "" : text[digits..].Trim().ToUpperInvariant();
        var power = unit.Length == 0 ? 0 : "BKMGTP".IndexOf(unit[0], StringComparison.Ordinal);
        return power >= 0 && double.TryParse(digits < 0 ? text : text[..digits], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var amount)
            ? amount * Math.Pow(unit.EndsWith("IB", StringComparison.Ordinal) ? 1024 : 1000, power)
            : null;
    }

    private static HoconScalar Scalar(HoconNode node, double number) => new(node.Place, number.ToString(CultureInfo.InvariantCulture), IsQuoted: false);
}
