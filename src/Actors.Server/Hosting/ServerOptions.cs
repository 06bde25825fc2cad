using Actors.Contracts.Text;
using Actors.JobSpec;
using Actors.Server.Access;
using Actors.Server.Admission;
using Actors.Server.Backups;
using Actors.Server.Certificates;
using Actors.Server.Entrance;
using Actors.Server.Images;
using Actors.Server.Regions;
using Actors.Server.Scaling;
using Actors.Server.Variables;
using Actors.State.Collection;
using Actors.Tls;

namespace Actors.Server.Hosting;

/// <summary>How a server of a region is set up. Durations are wall-clock; ports 0 mean: any free one (tests).</summary>
public sealed record ServerOptions
{
    /// <summary>The region, such as <c>global</c>: names its log.</summary>
    public string Region { get; init; } = "global";

    /// <summary>This server's name, unique in the region.</summary>
    public string Name { get; init; } = Environment.MachineName;

    /// <summary>Its datacenter, which other servers show.</summary>
    public string Datacenter { get; init; } = "dc1";

    /// <summary>The version of the agent, which other servers show.</summary>
    public string Version { get; init; } = typeof(ServerOptions).Assembly.GetName().Version!.ToString(3);

    /// <summary>Where everything durable of this server lies.</summary>
    public required string DataDir { get; init; }

    /// <summary>The address that it listens on.</summary>
    public string BindAddress { get; init; } = "127.0.0.1";

    /// <summary>The address under which others reach it; null: <see cref="BindAddress"/>.</summary>
    public string? AdvertiseAddress { get; init; }

    /// <summary>The HTTP API's port.</summary>
    public int HttpPort { get; init; } = 4646;

    /// <summary>The client link's port (HTTP/2).</summary>
    public int RpcPort { get; init; } = 4647;

    /// <summary>The port for other servers (Akka.Remote).</summary>
    public int ClusterPort { get; init; } = 4648;

    /// <summary>The port for the other servers' part of the replicated log (<see cref="StorageKind.Raft"/>).</summary>
    public int RaftPort { get; init; } = 4649;

    /// <summary>The servers' <c>host:clusterPort</c>: the same list, in the same order, on all of them. Empty: this server is alone, and begins a cluster of its own each time it starts.</summary>
    public IReadOnlyList<string> Seeds { get; init; } = [];

    /// <summary>How many servers the region is to have, if there are more than <see cref="Seeds"/>: a majority of them must be there before one leads.</summary>
    public int BootstrapExpect { get; init; } = 1;

    /// <summary>The size of the region according to <see cref="BootstrapExpect"/> and <see cref="Seeds"/>.</summary>
    internal int ConfiguredServers => Math.Max(BootstrapExpect, Seeds.Count);

    /// <summary>How the region is connected with others.</summary>
    public RegionsOptions Regions { get; init; } = new();

    /// <summary>Where the region's log lies.</summary>
    public StorageOptions Storage { get; init; } = new();

    /// <summary>The shortest time within which a client must send its next heartbeat. Nomad's <c>min_heartbeat_ttl</c>.</summary>
    public TimeSpan HeartbeatTtl { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How many heartbeats a second the clients together may send at most: with more clients, each gets more time. Nomad's <c>max_heartbeats_per_second</c>.</summary>
    public double MaxHeartbeatsPerSecond { get; init; } = 50;

    /// <summary>What is added to a client's time before it is held for dead. Nomad's <c>heartbeat_grace</c>.</summary>
    public TimeSpan HeartbeatGrace { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long clients have to come back to a new leader. Nomad's <c>failover_heartbeat_ttl</c>.</summary>
    public TimeSpan FailoverHeartbeatTtl { get; init; } = TimeSpan.FromSeconds(300);

    /// <summary>How long a restarted server waits for a leader before starting tasks get the variables that it has stored.</summary>
    public TimeSpan StaleVariablesDelay { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The share of the living clients (0 to 1) that may be marked down at once; more must be confirmed by staying silent for another grace.</summary>
    public double MassDownShare { get; init; } = 0.1;

    /// <summary>How many evaluations may be worked on at once, in the whole region. Most of the time each of them waits for the log, which writes many at once: so it is far more than there are cores.</summary>
    public int EvaluationParallelism { get; init; } = Math.Max(64, Environment.ProcessorCount * 16);

    public AccessOptions Access { get; init; } = new();

    /// <summary>This agent's certificate; null: connections are not encrypted.</summary>
    public TlsCredentials? Tls { get; init; }

    /// <summary>Where the key is that protects variables.</summary>
    public KeyringOptions Keyring { get; init; } = new();

    /// <summary>When and where the region's state is saved by itself.</summary>
    public BackupOptions Backups { get; init; } = new();

    public ScalingOptions Scaling { get; init; } = new();

    public ImageOptions Images { get; init; } = new();

    public Machines.MachineOptions Machines { get; init; } = new();

    /// <summary>How long a task is observed before its use leads to advice.</summary>
    public TimeSpan SizingHistory { get; init; } = TimeSpan.FromHours(24);

    /// <summary>From where the ingress gets certificates.</summary>
    public AcmeOptions Acme { get; init; } = new();

    public DnsProviderOptions Dns { get; init; } = new();

    /// <summary>When new submissions are slowed down or rejected.</summary>
    public AdmissionOptions Admission { get; init; } = new();

    /// <summary>Checks the <c>config</c> of tasks when jobs are registered; null: only the clients' drivers do.</summary>
    public DriverConfigCheck? DriverConfig { get; init; }

    /// <summary>How often what nobody needs any more is forgotten.</summary>
    public TimeSpan GcInterval { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>How long what has ended is kept. Nomad's <c>eval_gc_threshold</c>, <c>job_gc_threshold</c> …</summary>
    public GcThresholds Gc { get; init; } = new();

    /// <summary>HOCON that overrides what the server sets for its actor system; null: none.</summary>
    public string? ActorSystemConfig { get; init; }

    /// <summary>The host under which others reach this server.</summary>
    public string AdvertisedHost => HostText.Bracket(AdvertiseAddress ?? BindAddress);
}

/// <summary>Where the region's log lies.</summary>
public sealed record StorageOptions
{
    /// <summary>Which database.</summary>
    public StorageKind Kind { get; init; } = StorageKind.Sqlite;

    /// <summary>Its connection string; null: the file <c>server/region.db</c> in the data folder (SQLite only).</summary>
    public string? ConnectionString { get; init; }

    /// <summary>Start although the database has lost acknowledged changes.</summary>
    public bool AcceptDataLoss { get; init; }

    /// <summary>SQLite's <c>synchronous</c>: <c>FULL</c> keeps an acknowledged write through a power loss, <c>NORMAL</c> through a killed process only.</summary>
    public string Synchronous { get; init; } = "FULL";

    /// <summary>True if Raft keeps a shorter log in smaller files, because the whole log is in memory.</summary>
    public bool SavesMemory { get; init; }
}

/// <summary>What can hold a region's log.</summary>
public enum StorageKind
{
    /// <summary>A file in the data folder: for exactly one server.</summary>
    Sqlite,

    /// <summary>A PostgreSQL server: for several servers.</summary>
    PostgreSql,

    /// <summary>The servers themselves: each has a copy in its data folder, and a majority of them must have stored what is acknowledged.</summary>
    Raft,
}
