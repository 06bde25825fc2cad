using System.Buffers.Text;
using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Actors.Client.Artifacts;
using Actors.Client.Consul;
using Actors.Client.Dns;
using Actors.Client.Hosting;
using Actors.Client.Ingress;
using Actors.Client.Mesh;
using Actors.Client.Networks;
using Actors.Client.Vault;
using Actors.Contracts.Text;
using Actors.Hocon;
using Actors.Ingress;
using Actors.ObjectStore;
using Actors.Server.Access;
using Actors.Server.Backups;
using Actors.Server.Certificates;
using Actors.Server.Hosting;
using Actors.Server.Images;
using Actors.Server.Regions;
using Actors.Server.Scaling;
using Actors.State.Collection;
using Microsoft.Extensions.Logging;

namespace Actors.Agent.Configuration;

/// <summary>Every key that an agent's configuration may have, within <c>actors</c>. The files in <c>hocon/</c> explain each.</summary>
internal static class SettingsSchema
{
    private const int MaxPort = 65535;
    private const long Megabyte = 1024 * 1024;
    private const string Ranges = "numbers and ranges such as 22,80,8500-8600";

    /// <summary>The words for log levels.</summary>
    public static IReadOnlyDictionary<string, LogLevel> LogLevels { get; } = new Dictionary<string, LogLevel>
    {
        ["trace"] = LogLevel.Trace,
        ["debug"] = LogLevel.Debug,
        ["info"] = LogLevel.Information,
        ["warn"] = LogLevel.Warning,
        ["error"] = LogLevel.Error,
    };

    private static readonly Dictionary<string, StorageKind> Storages = new() { ["sqlite"] = StorageKind.Sqlite, ["postgresql"] = StorageKind.PostgreSql, ["raft"] = StorageKind.Raft };

    private static readonly Dictionary<string, string> Synchronous = new() { ["full"] = "FULL", ["normal"] = "NORMAL" };

    private static readonly Dictionary<string, string> Protocols = new() { ["grpc"] = "grpc", ["http/protobuf"] = "http/protobuf" };

    public static IReadOnlyList<ConfigKey> Keys { get; } =
    [
        ConfigKey.Text("name", (s, value) => s with { Name = value }),
        ConfigKey.Text("region", (s, value) => s with { Region = value }),
        ConfigKey.Text("datacenter", (s, value) => s with { Datacenter = value }),
        ConfigKey.Text("data-dir", (s, value) => s with { DataDir = value }),
        ConfigKey.Text("bind-addr", (s, value) => s with { BindAddress = value }),
        ConfigKey.Text("advertise-addr", (s, value) => s with { AdvertiseAddress = value }),
        ConfigKey.Choice("log-level", LogLevels, (s, value) => s with { LogLevel = value }),
        ConfigKey.Whole("ports.http", 0, MaxPort, (s, value) => s with { HttpPort = value }),
        ConfigKey.Whole("ports.rpc", 0, MaxPort, (s, value) => s with { RpcPort = value }),
        ConfigKey.Whole("ports.cluster", 0, MaxPort, (s, value) => s with { ClusterPort = value }),
        ConfigKey.Whole("ports.raft", 0, MaxPort, (s, value) => s with { RaftPort = value }),
        ConfigKey.Whole("ports.regions", 0, MaxPort, (s, value) => s with { RegionsPort = value }),

        new("telemetry.otlp.endpoint", "a URL such as http://127.0.0.1:4317", (s, node, _) => node is HoconScalar text && Uri.TryCreate(text.Text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" ? s.WithTelemetry("OTEL_EXPORTER_OTLP_ENDPOINT", text.Text) : null),
        ConfigKey.Choice("telemetry.otlp.protocol", Protocols, (s, value) => s.WithTelemetry("OTEL_EXPORTER_OTLP_PROTOCOL", value)),
        new("telemetry.otlp.headers.*", "a string", (s, node, path) => node is HoconScalar text ? Header(s, path[3], text.Text) : null),
        ConfigKey.Flag("telemetry.otlp.traces", (s, value) => s.WithTelemetry("OTEL_TRACES_EXPORTER", value ? "otlp" : "none")),
        ConfigKey.Flag("telemetry.otlp.metrics", (s, value) => s.WithTelemetry("OTEL_METRICS_EXPORTER", value ? "otlp" : "none")),
        ConfigKey.Flag("telemetry.otlp.logs", (s, value) => s.WithTelemetry("OTEL_LOGS_EXPORTER", value ? "otlp" : "none")),
        ConfigKey.Real("telemetry.otlp.sample-ratio", 0, 1, (s, value) => s.WithTelemetry("OTEL_TRACES_SAMPLER", "parentbased_traceidratio").WithTelemetry("OTEL_TRACES_SAMPLER_ARG", value.ToString(CultureInfo.InvariantCulture))),
        ConfigKey.Duration("telemetry.otlp.metric-interval", TimeSpan.FromSeconds(1), (s, value) => s.WithTelemetry("OTEL_METRIC_EXPORT_INTERVAL", $"{value.TotalMilliseconds:0}")),

        ConfigKey.Flag("tls.auto", (s, value) => s with { AutomaticTls = value }),
        ConfigKey.Flag("tls.http", (s, value) => s with { Tls = s.Tls with { Http = value }, AutomaticTls = s.AutomaticTls ?? false }),
        ConfigKey.Flag("tls.rpc", (s, value) => s with { Tls = s.Tls with { Rpc = value }, AutomaticTls = s.AutomaticTls ?? false }),
        ConfigKey.Text("tls.ca-file", (s, value) => s with { Tls = s.Tls with { CaFile = value } }),
        ConfigKey.Text("tls.cert-file", (s, value) => s with { Tls = s.Tls with { CertFile = value } }),
        ConfigKey.Text("tls.key-file", (s, value) => s with { Tls = s.Tls with { KeyFile = value } }),
        ConfigKey.Flag("tls.verify-server-hostname", (s, value) => s with { Tls = s.Tls with { VerifyServerHostname = value } }),
        ConfigKey.Flag("tls.verify-https-client", (s, value) => s with { Tls = s.Tls with { VerifyHttpsClient = value } }),

        ConfigKey.Flag("acl.enabled", (s, value) => Access(s, o => o with { Enabled = value }) with { IsAccessControlChosen = true }),
        ConfigKey.Text("acl.token-file", (s, value) => s with { TokenFile = value }),
        ConfigKey.Duration("acl.token-min-expiration-ttl", TimeSpan.Zero, (s, value) => Access(s, o => o with { MinTokenTtl = value })),
        ConfigKey.Duration("acl.token-max-expiration-ttl", TimeSpan.Zero, (s, value) => Access(s, o => o with { MaxTokenTtl = value })),
        ConfigKey.Text("keyring.master-key-file", (s, value) => Server(s, o => o with { Keyring = o.Keyring with { MasterKeyFile = value } })),
        new("keyring.issuer", "a URL such as https://nomad.example.com", (s, node, _) => node is HoconScalar text && Uri.TryCreate(text.Text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" ? Server(s, o => o with { Keyring = o.Keyring with { Issuer = text.Text } }) : null),
        ConfigKey.List("telemetry.metrics-from", "a list of addresses or networks, such as [\"10.0.0.7\", \"10.1.0.0/16\"]", (s, values) => s with { MetricsFrom = [.. values.Select(value => IPNetwork.Parse(Block(value)))] }, value => IPNetwork.TryParse(Block(value), out _)),
        ConfigKey.Text("audit.file", (s, value) => Access(s, o => o with { AuditFile = value })),
        ConfigKey.Flag("audit.reads", (s, value) => Access(s, o => o with { AuditReads = value })),

        ConfigKey.Flag("server.enabled", (s, value) => s with { ServerEnabled = value }),
        ConfigKey.Whole("server.bootstrap-expect", 1, 9, (s, value) => Server(s, o => o with { BootstrapExpect = value })),
        ConfigKey.List("server.join", "a list of host:port", (s, value) => Server(s, o => o with { Seeds = value }), ConfigKey.IsHostAndPort),
        ConfigKey.List("server.regions.join", "a list of host:port", (s, value) => Regions(s, o => o with { Join = value }), ConfigKey.IsHostAndPort),
        ConfigKey.Text("server.regions.authoritative", (s, value) => Regions(s, o => o with { Authoritative = value })),
        ConfigKey.Choice("server.storage.kind", Storages, (s, value) => Storage(s, o => o with { Kind = value }) with { IsStorageChosen = true }),
        ConfigKey.Text("server.storage.connection-string", (s, value) => Storage(s, o => o with { ConnectionString = value })),
        ConfigKey.Choice("server.storage.synchronous", Synchronous, (s, value) => Storage(s, o => o with { Synchronous = value })),
        new("server.backups.target", "an absolute path, or s3://bucket/prefix", (s, node, _) => node is HoconScalar text && (text.Text.StartsWith('/') || text.Text.StartsWith("s3://", StringComparison.Ordinal)) ? Backups(s, o => o with { Target = text.Text }) : null),
        ConfigKey.Duration("server.backups.interval", TimeSpan.FromMinutes(1), (s, value) => Backups(s, o => o with { Interval = value })),
        ConfigKey.Whole("server.backups.keep", 1, 10_000, (s, value) => Backups(s, o => o with { Keep = value })),
        .. ObjectStoreKeys("server.backups.s3", (s, change) => Backups(s, o => o with { S3 = change(o.S3) })),
        ConfigKey.Duration("server.min-heartbeat-ttl", TimeSpan.FromSeconds(1), (s, value) => Server(s, o => o with { HeartbeatTtl = value })),
        ConfigKey.Real("server.max-heartbeats-per-second", 1, 1e6, (s, value) => Server(s, o => o with { MaxHeartbeatsPerSecond = value })),
        ConfigKey.Duration("server.heartbeat-grace", TimeSpan.Zero, (s, value) => Server(s, o => o with { HeartbeatGrace = value })),
        ConfigKey.Duration("server.failover-heartbeat-ttl", TimeSpan.FromSeconds(1), (s, value) => Server(s, o => o with { FailoverHeartbeatTtl = value })),
        ConfigKey.Real("server.mass-down-share", 0, 1, (s, value) => Server(s, o => o with { MassDownShare = value })),
        ConfigKey.Whole("server.evaluation-parallelism", 1, 1024, (s, value) => Server(s, o => o with { EvaluationParallelism = value })),

        ConfigKey.Whole("server.images.max-size-mb", 1, int.MaxValue, (s, value) => Images(s, o => o with { MaxImageBytes = value * Megabyte })),
        ConfigKey.Whole("server.images.max-namespace-size-mb", 1, int.MaxValue, (s, value) => Images(s, o => o with { MaxNamespaceBytes = value * Megabyte })),
        ConfigKey.Whole("server.images.reserved-disk-mb", 0, int.MaxValue, (s, value) => Images(s, o => o with { ReservedBytes = value * Megabyte })),
        new("server.images.bucket", "s3://bucket/prefix", (s, node, _) => node is HoconScalar text && Uri.TryCreate(text.Text, UriKind.Absolute, out var url) && url.Host.Length > 0 && text.Text.StartsWith(S3Bucket.Scheme, StringComparison.Ordinal) ? Images(s, o => o with { Bucket = text.Text }) : null),
        .. ObjectStoreKeys("server.images.s3", (s, change) => Images(s, o => o with { S3 = change(o.S3) })),
        ConfigKey.Whole("server.images.cache-size-mb", 0, int.MaxValue, (s, value) => Images(s, o => o with { CacheBytes = value * Megabyte })),
        .. MachineKeys.All,
        ConfigKey.Duration("server.sizing.min-history", TimeSpan.FromSeconds(1), (s, value) => Server(s, o => o with { SizingHistory = value })),
        ConfigKey.Flag("server.images.resolve-tags", (s, value) => Images(s, o => o with { ResolvesTags = value })),
        ConfigKey.Choice(
            "server.scaling.jobs",
            Enum.GetValues<ScalingMode>().ToDictionary(mode => mode.ToString().ToLowerInvariant()),
            (s, value) => Scaling(s, o => o with { Jobs = value })),
        ConfigKey.Duration("server.scaling.interval", TimeSpan.FromSeconds(1), (s, value) => Scaling(s, o => o with { Interval = value })),
        new("server.scaling.prometheus", "a URL such as http://10.0.0.5:9090", (s, node, _) =>
            node is HoconScalar text && IsHttpUrl(text.Text) ? Scaling(s, o => o with { Prometheus = new Uri(text.Text) }) : null),
        ConfigKey.List("server.scaling.http-sources", "a list of URLs", (s, value) => Scaling(s, o => o with { HttpSources = value }), IsHttpUrl),
        new("server.acme.directory", "a URL such as https://acme.example.com/directory", (s, node, _) => node is HoconScalar text && Uri.TryCreate(text.Text, UriKind.Absolute, out var url) && url.Scheme is "https" ? Acme(s, o => o with { Directory = url }) : null),
        new("server.acme.email", "an e-mail address", (s, node, _) => node is HoconScalar text && text.Text.Split('@') is [{ Length: > 0 }, { Length: > 0 }] ? Acme(s, o => o with { Email = text.Text }) : null),
        ConfigKey.Text("server.acme.eab.key-id", (s, value) => Acme(s, o => o with { EabKeyId = value })),
        new("server.acme.eab.hmac-key", "a key in base64url", (s, node, _) => ReadKey(node) is { } key ? Acme(s, o => o with { EabHmacKey = key }) : null),
        ConfigKey.Text("server.acme.ca-file", (s, value) => Acme(s, o => o with { CaFile = value })),
        ConfigKey.List("server.acme.hosts", "a list of hosts such as [\"shop.example.com\", \"*.example.org\"]", (s, value) => Acme(s, o => o with { Hosts = value }), text => AcmeFiles.IsHost(text.ToLowerInvariant().Replace("*.", "a.", StringComparison.Ordinal))),
        ConfigKey.List("server.acme.challenges", "a list of http-01 and tls-alpn-01", (s, value) => Acme(s, o => o with { Challenges = value.Count > 0 ? value : o.Challenges }), text => text is AcmeOptions.Http or AcmeOptions.TlsAlpn),
        ConfigKey.Duration("server.acme.retry", TimeSpan.FromSeconds(1), (s, value) => Acme(s, o => o with { Retry = value })),
        ConfigKey.List("server.dns.command", "a program and its arguments", (s, value) => Server(s, o => o with { Dns = o.Dns with { Command = value } })),
        new("server.dns.url", "a URL", (s, node, _) =>
            node is HoconScalar text && IsHttpUrl(text.Text) ? Server(s, o => o with { Dns = o.Dns with { Url = new Uri(text.Text) } }) : null),
        ConfigKey.Duration("server.gc.interval", TimeSpan.FromSeconds(1), (s, value) => Server(s, o => o with { GcInterval = value })),
        ConfigKey.Duration("server.gc.jobs", TimeSpan.Zero, (s, value) => Gc(s, o => o with { Jobs = value })),
        ConfigKey.Duration("server.gc.evaluations", TimeSpan.Zero, (s, value) => Gc(s, o => o with { Evaluations = value })),
        ConfigKey.Duration("server.gc.batch-evaluations", TimeSpan.Zero, (s, value) => Gc(s, o => o with { BatchEvaluations = value })),
        ConfigKey.Duration("server.gc.deployments", TimeSpan.Zero, (s, value) => Gc(s, o => o with { Deployments = value })),
        ConfigKey.Duration("server.gc.nodes", TimeSpan.Zero, (s, value) => Gc(s, o => o with { Nodes = value })),

        ConfigKey.Flag("client.enabled", (s, value) => s with { ClientEnabled = value }),
        ConfigKey.List("client.servers", "a list of host:port", (s, value) => Client(s, o => o with { Servers = value }), ConfigKey.IsHostAndPort),
        ConfigKey.Text("client.node-class", (s, value) => Client(s, o => o with { NodeClass = value })),
        ConfigKey.Text("client.node-pool", (s, value) => Client(s, o => o with { NodePool = value })),
        new("client.meta.*", "a string", (s, node, path) => Meta(s, string.Join('.', path.Skip(2)), node)),
        ConfigKey.Text("client.network-interface", (s, value) => Client(s, o => o with { NetworkInterface = value })),
        ConfigKey.Text("client.network-ip", (s, value) => Client(s, o => o with { NetworkIp = value })),
        new("client.host-networks.*.interface", "an interface's name", (s, node, path) => node is HoconScalar { Text.Length: > 0 } text ? Network(s, path[2], o => o with { Interface = text.Text }) : null),
        new("client.host-networks.*.cidr", "a block of addresses such as 10.0.0.0/8", (s, node, path) => node is HoconScalar text && System.Net.IPNetwork.TryParse(text.Text, out _) ? Network(s, path[2], o => o with { Cidr = text.Text }) : null),
        ConfigKey.Flag("client.firewall", (s, value) => Networks(s, o => o with { Firewall = value })),
        ConfigKey.Flag("client.private-sidecars", (s, value) => Networks(s, o => o with { PrivateSidecars = value })),
        ConfigKey.List(
            "client.allow-from",
            "a list of addresses or networks, such as [\"10.0.0.7\", \"10.1.0.0/16\"]",
            (s, values) => Networks(s, o => o with { AllowFrom = [.. values.Select(value => IPNetwork.Parse(Block(value)))] }),
            value => IPNetwork.TryParse(Block(value), out _)),
        ConfigKey.Flag("client.strict-containers", (s, value) => Client(s, o => o with { StrictContainers = value })),
        ConfigKey.Choice(
            "client.mesh.mode",
            Enum.GetValues<MeshMode>().ToDictionary(mode => mode.ToString().ToLowerInvariant()),
            (s, value) => Mesh(s, o => o with { Mode = value })),
        new("client.mesh.range", "a block of 256 to 16 million IPv4 addresses such as 10.212.0.0/16", (s, node, _) =>
            node is HoconScalar text && IsMeshRange(text.Text) ? Mesh(s, o => o with { Range = IPNetwork.Parse(text.Text) }) : null),
        ConfigKey.Whole("client.mesh.port", 1, 65535, (s, value) => Mesh(s, o => o with { Port = value })),
        ConfigKey.Whole("client.mesh.mtu", 576, 9000, (s, value) => Mesh(s, o => o with { Mtu = value })),
        new("client.mesh.interface", "a name of up to 15 letters and digits", (s, node, _) =>
            node is HoconScalar { Text: { Length: > 0 and <= 15 } name } && name.All(char.IsAsciiLetterOrDigit)
                ? Mesh(s, o => o with { Interface = name })
                : null),
        ConfigKey.Text("client.cni.path", (s, value) => Networks(s, o => o with { CniPath = value })),
        ConfigKey.Text("client.cni.config-dir", (s, value) => Networks(s, o => o with { CniConfigDir = value })),
        ConfigKey.Text("client.bridge.name", (s, value) => Networks(s, o => o with { BridgeName = value })),
        new("client.bridge.subnet", "a block of IPv4 addresses such as 172.26.64.0/20", (s, node, path) => node is HoconScalar text && System.Net.IPNetwork.TryParse(text.Text, out _) ? Networks(s, o => o with { BridgeSubnet = text.Text }) : null),
        ConfigKey.Flag("client.bridge.hairpin", (s, value) => Networks(s, o => o with { BridgeHairpin = value })),
        new("client.vault.address", "a URL such as https://vault.example.com:8200", (s, node, _) => node is HoconScalar text && Uri.TryCreate(text.Text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" ? Vault(s, o => o with { Address = url }) : null),
        ConfigKey.Text("client.vault.namespace", (s, value) => Vault(s, o => o with { Namespace = value })),
        ConfigKey.Text("client.vault.auth-path", (s, value) => Vault(s, o => o with { AuthPath = value.Trim('/') })),
        ConfigKey.Text("client.vault.role", (s, value) => Vault(s, o => o with { Role = value })),
        ConfigKey.Text("client.vault.ca-file", (s, value) => Vault(s, o => o with { CaFile = value })),
        new("client.consul.address", "a URL such as http://127.0.0.1:8500", (s, node, _) =>
            node is HoconScalar text && ConsulClientOptions.ParseAddress(text.Text) is not null ? Consul(s, o => o with { Address = text.Text }) : null),
        ConfigKey.TextOrEmpty("client.consul.token", (s, value) => Consul(s, o => o with { Token = value })),
        ConfigKey.Flag("client.consul.ssl", (s, value) => Consul(s, o => o with { UsesTls = value })),
        ConfigKey.Text("client.consul.ca-file", (s, value) => Consul(s, o => o with { CaFile = value })),
        ConfigKey.Text("client.consul.cert-file", (s, value) => Consul(s, o => o with { CertFile = value })),
        ConfigKey.Text("client.consul.key-file", (s, value) => Consul(s, o => o with { KeyFile = value })),
        new("client.consul.dns", "an IP address with a port, such as 127.0.0.1:8600", (s, node, _) =>
            node is HoconScalar text && IsEndPoint(text.Text) ? Consul(s, o => o with { Dns = IPEndPoint.Parse(text.Text) }) : null),
        ConfigKey.Flag("client.services.enabled", (s, value) => Client(s, o => o with { Services = o.Services with { Enabled = value } })),
        ConfigKey.Flag("client.services.share-namespaces", (s, value) => Client(s, o => o with { Services = o.Services with { SharesNamespaces = value } })),
        new("client.services.consul", "an IP address with a port, such as 127.0.0.1:8500", (s, node, _) => node is HoconScalar text && IsEndPoint(text.Text) ? Client(s, o => o with { Services = o.Services with { Consul = IPEndPoint.Parse(text.Text) } }) : null),
        ConfigKey.List("client.services.dns.listen", "a list of IP addresses with ports, such as [\"127.0.0.1:8600\"]", (s, value) => Dns(s, o => o with { Listen = [.. value.Select(IPEndPoint.Parse)] }), IsEndPoint),
        ConfigKey.Flag("client.services.dns.bridge", (s, value) => Dns(s, o => o with { OnBridge = value })),
        ConfigKey.List("client.services.dns.zones", "a list with at least one zone, such as [consul]", (s, value) => value.Count == 0 ? s : Dns(s, o => o with { Zones = value }), zone => zone.Length > 0),
        ConfigKey.Duration("client.services.dns.ttl", TimeSpan.Zero, (s, value) => Dns(s, o => o with { TimeToLive = value })),
        ConfigKey.List("client.services.dns.resolvers", "a list of IP addresses with ports, such as [\"10.0.0.2:53\"]", (s, value) => Dns(s, o => o with { Resolvers = [.. value.Select(IPEndPoint.Parse)] }), IsEndPoint),
        ConfigKey.Flag("client.ingress.enabled", (s, value) => Ingress(s, o => o with { Enabled = value })),
        new("client.ingress.address", "an IP address", (s, node, path) => node is HoconScalar text && IPAddress.TryParse(text.Text, out _) ? Proxy(s, o => o with { Address = text.Text }) : null),
        ConfigKey.Whole("client.ingress.http-port", 1, MaxPort, (s, value) => Proxy(s, o => o with { HttpPort = value })),
        ConfigKey.Whole("client.ingress.https-port", 1, MaxPort, (s, value) => Proxy(s, o => o with { HttpsPort = value })),
        ConfigKey.Duration("client.ingress.keep-alive", TimeSpan.FromSeconds(1), (s, value) => Proxy(s, o => o with { KeepAlive = value })),
        ConfigKey.Text("client.ingress.certificates", (s, value) => Proxy(s, o => o with { Certificates = value })),
        ConfigKey.List("client.ingress.trusted-proxies", "a list of IP addresses and blocks such as [10.0.0.0/8]", (s, value) => Proxy(s, o => o with { TrustedProxies = value }), text => IPAddress.TryParse(text, out _) || System.Net.IPNetwork.TryParse(text, out _)),
        ConfigKey.Flag("client.ingress.access-log", (s, value) => Proxy(s, o => o with { AccessLog = value })),
        ConfigKey.Flag("client.ingress.tags", (s, value) => Proxy(s, o => o with { Tags = value })),
        ConfigKey.Whole("client.min-dynamic-port", 1, MaxPort, (s, value) => Client(s, o => o with { MinDynamicPort = value })),
        ConfigKey.Whole("client.max-dynamic-port", 1, MaxPort, (s, value) => Client(s, o => o with { MaxDynamicPort = value })),
        ConfigKey.Whole("client.reserved.cpu", 0, int.MaxValue, (s, value) => Client(s, o => o with { ReservedCpuMhz = value })),
        ConfigKey.Whole("client.reserved.memory", 0, int.MaxValue, (s, value) => Client(s, o => o with { ReservedMemoryMb = value })),
        ConfigKey.Whole("client.reserved.disk", 0, int.MaxValue, (s, value) => Client(s, o => o with { ReservedDiskMb = value })),
        new("client.reserved.ports", Ranges, (s, node, _) => node is HoconScalar text && NumberRanges.IsValid(text.Text) ? Client(s, o => o with { ReservedPorts = text.Text }) : null),
        new("client.reserved.cores", Ranges, (s, node, _) => node is HoconScalar text && NumberRanges.IsValid(text.Text) ? Client(s, o => o with { ReservedCores = text.Text }) : null),
        ConfigKey.Whole("client.cpu-total-compute", 0, int.MaxValue, (s, value) => Client(s, o => o with { CpuTotalComputeMhz = value })),
        ConfigKey.Whole("client.memory-total-mb", 0, int.MaxValue, (s, value) => Client(s, o => o with { MemoryTotalMb = value })),
        new("client.host-volumes.*.path", "an absolute path", (s, node, path) => node is HoconScalar { Text: ['/', ..] } text ? Volume(s, path[2], o => o with { Path = text.Text }) : null),
        new("client.host-volumes.*.read-only", "true or false", (s, node, path) => node is HoconScalar { Text: "true" or "false" } flag ? Volume(s, path[2], o => o with { ReadOnly = flag.Text == "true" }) : null),
        .. DeviceSettings.Keys,
        ConfigKey.Text("client.host-volumes-dir", (s, value) => Client(s, o => o with { HostVolumesDir = value })),
        ConfigKey.Duration("client.volume-start-wait", TimeSpan.FromSeconds(1), (s, value) => Client(s, o => o with { VolumeStartWait = value })),
        ConfigKey.Duration("client.max-kill-timeout", TimeSpan.Zero, (s, value) => Client(s, o => o with { MaxKillTimeout = value })),
        ConfigKey.Duration("client.artifact.read-timeout", TimeSpan.FromSeconds(1), (s, value) => Artifacts(s, o => o with { ReadTimeout = value })),
        ConfigKey.Duration("client.artifact.git-timeout", TimeSpan.FromSeconds(1), (s, value) => Artifacts(s, o => o with { GitTimeout = value })),
        ConfigKey.Whole("client.artifact.max-size-mb", 1, int.MaxValue, (s, value) => Artifacts(s, o => o with { MaxBytes = value * Megabyte })),
        ConfigKey.Whole("client.artifact.max-unpacked-size-mb", 1, int.MaxValue, (s, value) => Artifacts(s, o => o with { MaxUnpackedBytes = value * Megabyte })),
        ConfigKey.Whole("client.artifact.max-files", 1, int.MaxValue, (s, value) => Artifacts(s, o => o with { MaxFiles = value })),
        ConfigKey.List("client.artifact.local-directories", "a list of absolute paths", (s, value) => Artifacts(s, o => o with { LocalDirectories = value }), path => path.StartsWith('/')),
        ConfigKey.Duration("client.template-interval", TimeSpan.FromMilliseconds(100), (s, value) => Client(s, o => o with { TemplateInterval = value })),
        ConfigKey.List("client.task-environment", "a list of names such as [\"ORACLE_HOME\"]", (s, names) => Client(s, o => o with { TaskEnvironment = names })),
        ConfigKey.TextOrEmpty("client.cloud-metadata", (s, value) => Client(s, o => o with { CloudMetadata = value })),
        ConfigKey.Duration("client.fingerprint-interval", TimeSpan.FromSeconds(1), (s, value) => Client(s, o => o with { FingerprintInterval = value })),
        ConfigKey.Duration("client.gc.interval", TimeSpan.FromSeconds(1), (s, value) => Client(s, o => o with { CollectInterval = value })),
        ConfigKey.Whole("client.gc.max-allocs", 0, int.MaxValue, (s, value) => Client(s, o => o with { CollectMaxAllocations = value })),
        ConfigKey.Duration("client.gc.max-age", TimeSpan.Zero, (s, value) => Client(s, o => o with { CollectMaxAge = value })),
        ConfigKey.Real("client.gc.disk-usage", 0, 1, (s, value) => Client(s, o => o with { CollectDiskUsage = value })),
        ConfigKey.Duration("client.kept-logs.max-age", TimeSpan.Zero, (s, value) => Client(s, o => o with { KeepLogsFor = value })),
        ConfigKey.Whole("client.kept-logs.max-size-mb", 0, int.MaxValue, (s, value) => Client(s, o => o with { KeepLogsBytes = value * Megabyte })),
        ConfigKey.Flag("client.secrets-in-memory", (s, value) => Client(s, o => o with { SecretsInMemory = value })),
        ConfigKey.Duration("client.ephemeral-disk.interval", TimeSpan.Zero, (s, value) => Client(s, o => o with { DiskInterval = value })),
        ConfigKey.Flag("client.ephemeral-disk.stop-when-exceeded", (s, value) => Client(s, o => o with { StopWhenDiskExceeded = value })),
        ConfigKey.Real("client.gc.inode-usage", 0, 1, (s, value) => Client(s, o => o with { CollectInodeUsage = value })),
        ConfigKey.Duration("client.gc.leftover-interval", TimeSpan.FromSeconds(1), (s, value) => Client(s, o => o with { LeftoverInterval = value })),
        ConfigKey.Flag("client.stop-tasks-on-shutdown", (s, value) => Client(s, o => o with { StopTasksOnShutdown = value })),
        ConfigKey.Duration("client.shutdown-timeout", TimeSpan.Zero, (s, value) => Client(s, o => o with { ShutdownTimeout = value })),
        ConfigKey.Text("client.plugin-dir", (s, value) => Client(s, o => o with { PluginDir = value })),
        new("client.plugins.*.args", "a list of strings", (s, node, path) => node is HoconArray args && args.Items.All(item => item is HoconScalar)
            ? Client(s, o => o with { PluginArgs = new Dictionary<string, IReadOnlyList<string>>(o.PluginArgs) { [path[2]] = [.. args.Items.Select(item => ((HoconScalar)item).Text)] } })
            : null),
        ConfigKey.List("client.driver-allowlist", "a list of driver names", (s, value) => Client(s, o => o with { DriverAllowList = value })),
        new("client.drivers.*", "an object with the driver's own options", (s, node, path) => node is HoconObject options && ToJson(options) is JsonObject json ? s.WithDriver(path[2], json) : null),
    ];

    private static AgentSettings Header(AgentSettings settings, string name, string value)
    {
        const string Headers = "OTEL_EXPORTER_OTLP_HEADERS";
        var others = settings.Telemetry.GetValueOrDefault(Headers);
        return settings.WithTelemetry(Headers, $"{(others is null ? "" : others + ",")}{name}={Uri.EscapeDataString(value)}");
    }

    private static AgentSettings Server(AgentSettings settings, Func<ServerOptions, ServerOptions> change) => settings with { Server = change(settings.Server) };

    private static AgentSettings Access(AgentSettings settings, Func<AccessOptions, AccessOptions> change) => Server(settings, server => server with { Access = change(server.Access) });

    private static AgentSettings Storage(AgentSettings settings, Func<StorageOptions, StorageOptions> change) => Server(settings, server => server with { Storage = change(server.Storage) });

    private static AgentSettings Backups(AgentSettings settings, Func<BackupOptions, BackupOptions> change) => Server(settings, server => server with { Backups = change(server.Backups) });

    public static IEnumerable<ConfigKey> ObjectStoreKeys(string path, Func<AgentSettings, Func<S3Options, S3Options>, AgentSettings> apply) =>
    [
        new($"{path}.endpoint", "a URL such as https://minio.example.com:9000", (s, node, _) => node is HoconScalar text && Uri.TryCreate(text.Text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" ? apply(s, o => o with { Endpoint = text.Text }) : null),
        ConfigKey.Text($"{path}.region", (s, value) => apply(s, o => o with { Region = value })),
        ConfigKey.Text($"{path}.access-key-id", (s, value) => apply(s, o => o with { AccessKeyId = value })),
        ConfigKey.Text($"{path}.secret-access-key", (s, value) => apply(s, o => o with { SecretAccessKey = value })),
    ];

    private static AgentSettings Images(AgentSettings settings, Func<ImageOptions, ImageOptions> change) => Server(settings, o => o with { Images = change(o.Images) });

    public static bool IsHttpUrl(string text) => Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https";

    private static AgentSettings Scaling(AgentSettings settings, Func<ScalingOptions, ScalingOptions> change) =>
        Server(settings, o => o with { Scaling = change(o.Scaling) });

    private static AgentSettings Acme(AgentSettings settings, Func<AcmeOptions, AcmeOptions> change) => Server(settings, o => o with { Acme = change(o.Acme) });

    private static AgentSettings Gc(AgentSettings settings, Func<GcThresholds, GcThresholds> change) => Server(settings, o => o with { Gc = change(o.Gc) });

    private static AgentSettings Regions(AgentSettings settings, Func<RegionsOptions, RegionsOptions> change) => Server(settings, server => server with { Regions = change(server.Regions) });

    private static AgentSettings Client(AgentSettings settings, Func<ClientOptions, ClientOptions> change) => settings with { Client = change(settings.Client) };

    private static AgentSettings Artifacts(AgentSettings settings, Func<ArtifactLimits, ArtifactLimits> change) => Client(settings, client => client with { Artifacts = change(client.Artifacts) });

    // A key with dots that isn't in quotes is read as objects within each other: for the job it is one key all the same.
    private static AgentSettings? Meta(AgentSettings settings, string key, HoconNode node)
    {
        switch (node)
        {
            case HoconScalar text:
                return Client(settings, client => client with { Meta = new Dictionary<string, string>(client.Meta) { [key] = text.Text } });
            case HoconObject nested:
                AgentSettings? result = settings;
                foreach (var (name, member) in nested.Members)
                    result = result is null ? null : Meta(result, $"{key}.{name}", member.Value);
                return result;
            default:
                return null;
        }
    }

    private static AgentSettings Vault(AgentSettings settings, Func<VaultOptions, VaultOptions> change) => Client(settings, client => client with { Vault = change(client.Vault) });

    private static AgentSettings Consul(AgentSettings settings, Func<ConsulClientOptions, ConsulClientOptions> change) =>
        Client(settings, client => client with { Consul = change(client.Consul) });

    private static AgentSettings Dns(AgentSettings settings, Func<DnsOptions, DnsOptions> change) =>
        Client(settings, client => client with { Services = client.Services with { Dns = change(client.Services.Dns) } });

    private static AgentSettings Ingress(AgentSettings settings, Func<IngressOptions, IngressOptions> change) =>
        Client(settings, client => client with { Services = client.Services with { Ingress = change(client.Services.Ingress) } });

    private static AgentSettings Proxy(AgentSettings settings, Func<ProxySettings, ProxySettings> change) => Ingress(settings, ingress => ingress with { Proxy = change(ingress.Proxy) });

    // Some authorities show their keys in plain base64.
    private static byte[]? ReadKey(HoconNode node) =>
        node is HoconScalar scalar && scalar.Text.Replace('+', '-').Replace('/', '_') is { Length: > 0 } text && Base64Url.IsValid(text)
            ? Base64Url.DecodeFromChars(text)
            : null;

    private static bool IsEndPoint(string text) => IPEndPoint.TryParse(text, out var address) && address.Port > 0;

    private static AgentSettings Networks(AgentSettings settings, Func<NetworkOptions, NetworkOptions> change) => Client(settings, client => client with { Networks = change(client.Networks) });

    private static AgentSettings Mesh(AgentSettings settings, Func<MeshOptions, MeshOptions> change) =>
        Networks(settings, networks => networks with { Mesh = change(networks.Mesh) });

    private static bool IsMeshRange(string text) => IPNetwork.TryParse(text, out var range) && !text.Contains(':') && range.PrefixLength is >= 8 and <= 24;

    private static AgentSettings Network(AgentSettings settings, string name, Func<HostNetworkOptions, HostNetworkOptions> change) => Client(settings, client => client with
    {
        HostNetworks = new Dictionary<string, HostNetworkOptions>(client.HostNetworks) { [name] = change(client.HostNetworks.GetValueOrDefault(name) ?? new HostNetworkOptions()) },
    });

    private static AgentSettings Volume(AgentSettings settings, string name, Func<HostVolumeOptions, HostVolumeOptions> change) => Client(settings, client => client with
    {
        HostVolumes = new Dictionary<string, HostVolumeOptions>(client.HostVolumes) { [name] = change(client.HostVolumes.GetValueOrDefault(name) ?? new HostVolumeOptions("")) },
    });

    // HOCON doesn't know a number from a text, so what looks like one and isn't in quotes is one.
    private static JsonNode? ToJson(HoconNode node, string path = "") => node switch
    {
        HoconObject members => new JsonObject(members.Members.Select(member => ToJsonMember(member.Key, member.Value.Value, path))),
        HoconArray array => new JsonArray([.. array.Items.Select(item => ToJson(item, path))]),
        HoconScalar { IsQuoted: true } text => JsonValue.Create(text.Text),
        HoconScalar { Text: "true" or "yes" or "on" } => JsonValue.Create(true),
        HoconScalar { Text: "false" or "no" or "off" } => JsonValue.Create(false),
        HoconScalar { IsNull: true } => null,
        HoconScalar scalar when long.TryParse(scalar.Text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var whole) => JsonValue.Create(whole),
        HoconScalar scalar when double.TryParse(scalar.Text, NumberStyles.Float, CultureInfo.InvariantCulture, out var real) => JsonValue.Create(real),
        HoconScalar scalar => JsonValue.Create(scalar.Text),
        _ => null,
    };

    // Drivers spell their keys with underscores. The engine's log options and the paths of a chroot are no such keys.
    private static KeyValuePair<string, JsonNode?> ToJsonMember(string written, HoconNode value, string path)
    {
        var key = path is "/logging/config" or "/chroot_env" ? written : written.Replace('-', '_');
        return KeyValuePair.Create(key, ToJson(value, $"{path}/{key}"));
    }

    // An address alone is the block that contains only it.
    private static string Block(string network) => network.Contains('/', StringComparison.Ordinal) ? network : $"{network}/{(network.Contains(':', StringComparison.Ordinal) ? 128 : 32)}";
}
