using System.Net;
using System.Text.Json.Nodes;
using Actors.Client.Hosting;
using Actors.Server.Hosting;
using Actors.Tls;
using Microsoft.Extensions.Logging;

namespace Actors.Agent.Configuration;

/// <summary>Everything an agent is told, from its files and its flags: the later one wins.</summary>
internal sealed record AgentSettings
{
    /// <summary>The agent's name; as a client, its node's.</summary>
    public string Name { get; init; } = Environment.MachineName;

    /// <summary>The region it belongs to.</summary>
    public string Region { get; init; } = "global";

    /// <summary>The datacenter it stands in.</summary>
    public string Datacenter { get; init; } = "dc1";

    /// <summary>Where everything durable lies; null: not said.</summary>
    public string? DataDir { get; init; }

    /// <summary>The address it listens on.</summary>
    public string BindAddress { get; init; } = "0.0.0.0";

    /// <summary>The address under which others reach it; null: worked out from the bind address.</summary>
    public string? AdvertiseAddress { get; init; }

    /// <summary>Networks whose programs may read the agent's metrics without a token.</summary>
    public IReadOnlyList<IPNetwork> MetricsFrom { get; init; } = [];

    /// <summary>What is logged at least.</summary>
    public LogLevel LogLevel { get; init; } = LogLevel.Information;

    /// <summary>The HTTP API's port; 0: any free one.</summary>
    public int HttpPort { get; init; } = 4646;

    /// <summary>The client link's port; 0: any free one.</summary>
    public int RpcPort { get; init; } = 4647;

    /// <summary>The port for other servers; 0: any free one.</summary>
    public int ClusterPort { get; init; } = 4648;

    /// <summary>The port for the replicated log; 0: any free one; null: the one after <see cref="ClusterPort"/>.</summary>
    public int? RaftPort { get; init; }

    /// <summary>The port for the servers of all regions; 0: any free one; null: the second one after <see cref="ClusterPort"/>. It is opened only when the region is connected with others.</summary>
    public int? RegionsPort { get; init; }

    /// <summary>Somebody said where the region's log lies. Otherwise it depends on how many servers there are.</summary>
    public bool IsStorageChosen { get; init; }

    /// <summary>It is for development: server and client in one, a data folder that is thrown away unless one is given.</summary>
    public bool Dev { get; init; }

    public bool ServerEnabled { get; init; }

    public bool ClientEnabled { get; init; }

    /// <summary>The server's options; data folder, addresses, ports and region are set from the agent's when it starts.</summary>
    public ServerOptions Server { get; init; } = new() { DataDir = "" };

    /// <summary>The client's options; data folder, name, datacenter and addresses are set from the agent's when it starts.</summary>
    public ClientOptions Client { get; init; } = new() { DataDir = "" };

    /// <summary>How its connections are encrypted.</summary>
    public TlsOptions Tls { get; init; } = new();

    /// <summary>The region encrypts its connections with certificates that it makes itself; null: it does unless something speaks against it (<see cref="Security.AutomaticTls.IsEncryptedByDefault"/>).</summary>
    public bool? AutomaticTls { get; init; }

    /// <summary>Somebody said whether callers need access tokens. Otherwise the agent does as its region (<see cref="Security.AccessDefault"/>).</summary>
    public bool IsAccessControlChosen { get; init; }

    /// <summary>Where a server keeps the first management token for those who may read the file; null: nowhere, and callers create that token.</summary>
    public string? TokenFile { get; init; }

    /// <summary>The certificates that the agent manages itself; null: it has none, or the operator's.</summary>
    public OwnCertificates? Certificates { get; init; }

    /// <summary>What is exported to an OpenTelemetry collector, as OpenTelemetry's own settings (<c>OTEL_*</c>) by name.</summary>
    public IReadOnlyDictionary<string, string> Telemetry { get; init; } = new Dictionary<string, string>();

    /// <summary>HOCON for the actor system, from the files' <c>akka</c> sections; null: none.</summary>
    public string? AkkaConfig { get; init; }

    /// <summary>The keys that were dropped because a later file has other options for their driver.</summary>
    public IReadOnlyList<string> ReplacedDriverKeys { get; init; } = [];

    /// <summary>One of OpenTelemetry's settings changed.</summary>
    public AgentSettings WithTelemetry(string name, string value) => this with { Telemetry = new Dictionary<string, string>(Telemetry) { [name] = value } };

    /// <summary>Replaces a driver's options as a whole. Merging could bring a right of an earlier file into force.</summary>
    public AgentSettings WithDriver(string name, JsonObject options)
    {
        var drivers = new Dictionary<string, JsonObject>(Client.DriverOptions) { [name] = options };
        var dropped = FindDroppedKeys(Client.DriverOptions.GetValueOrDefault(name), options, $"client.drivers.{name}");
        return this with { Client = Client with { DriverOptions = drivers }, ReplacedDriverKeys = [.. ReplacedDriverKeys, .. dropped] };
    }

    private static IEnumerable<string> FindDroppedKeys(JsonNode? earlier, JsonNode? later, string path) =>
        earlier is JsonObject before && later is JsonObject after
            ? before.SelectMany(option => after.TryGetPropertyValue(option.Key, out var value)
                ? FindDroppedKeys(option.Value, value, $"{path}.{option.Key}")
                : [$"{path}.{option.Key}"])
            : [];
}
