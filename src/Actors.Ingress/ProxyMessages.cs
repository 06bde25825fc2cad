using System.Text.Json.Serialization;
using Actors.Contracts.Collections;
using Actors.Contracts.Services;

namespace Actors.Ingress;

/// <summary>What an agent or another proxy tells a proxy. Each is answered with a <see cref="ProxyReply"/>.</summary>
public sealed record ProxyRequest
{
    /// <summary>Changes of the table of services. They are in effect when the answer comes.</summary>
    public ProxyUpdate? Update { get; init; }

    /// <summary>The directory of the volumes whose leases the proxy keeps from now on; null: as before.</summary>
    public string? LeaseRoot { get; init; }

    /// <summary>Tell how you are.</summary>
    public bool Status { get; init; }

    /// <summary>Send your listening sockets: another proxy takes over. After the answer, this one accepts nothing more and ends with its last connection.</summary>
    public bool HandOver { get; init; }

    /// <summary>Report the traffic since the last such request.</summary>
    public bool Traffic { get; init; }

    /// <summary>Name the services for which requests are held. The answer comes as soon as there is a new one, or after a few seconds.</summary>
    public bool Awaited { get; init; }

    /// <summary>Whether load balancers should send visitors elsewhere; null: as before.</summary>
    public bool? IsNodeLeaving { get; init; }

    /// <summary>Close the public ports for good, and finish the HTTP requests that have arrived. Tasks keep their ports.</summary>
    public bool Drain { get; init; }

    /// <summary>End now.</summary>
    public bool Stop { get; init; }
}

/// <param name="IsWhole">What is not mentioned is gone.</param>
/// <param name="Networks">The namespaces of the groups that have a network of their own, as paths.</param>
public sealed record ProxyUpdate(bool IsWhole, IReadOnlyList<OfferedService> Services, ProxySettings Settings, IReadOnlyList<string> Networks)
{
    /// <summary>Ports that groups with a network of their own asked for with <c>connect</c>, and the host names of their jobs.</summary>
    public IReadOnlyList<UpstreamPort> Upstreams { get; init => field = value ?? []; } = [];

    /// <summary>To whom the networks belong, as far as that is known.</summary>
    public IReadOnlyList<GroupNetwork> Groups { get; init => field = value ?? []; } = [];

    /// <summary>What all jobs ask for; null: as before, or nothing if <see cref="IsWhole"/>.</summary>
    public IReadOnlyList<JobClaim>? Claims { get; init; }

    /// <summary>Null: as before.</summary>
    public RelayAccess? Relays { get; init; }
}

/// <summary>How proxies prove to the relays of groups that they belong to the region.</summary>
/// <param name="Keys">By the ID of the relay's node.</param>
/// <param name="Unproven">The addresses that need no proof: those of all nodes, while one of them cannot give it.</param>
public sealed record RelayAccess(IReadOnlyDictionary<string, byte[]> Keys, IReadOnlyList<string> Unproven)
{
    public static RelayAccess None { get; } = new(new Dictionary<string, byte[]>(), []);
}

/// <param name="Network">The path of the network's namespace.</param>
/// <param name="Ports">Those on which the group's tasks say that they listen.</param>
public sealed record GroupNetwork(string Network, string Namespace, string Job, EquatableList<int> Ports)
{
    /// <summary>It gets no port that leads to another namespace.</summary>
    public bool IsConfined { get; init; }
}

/// <summary>A port inside of one network that leads to a service.</summary>
/// <param name="Network">The path of the network's namespace.</param>
/// <param name="Datacenter">Only instances there; "": any.</param>
public sealed record UpstreamPort(string Network, string Address, int Port, ServiceId Service, string Datacenter)
{
    /// <summary>The job whose host name has the address; "": a port of <c>connect</c>. Connections to host names arrive at <see cref="JobNames.ProxyPort"/>.</summary>
    public string Job { get; init => field = value ?? ""; } = "";

    /// <summary>With <see cref="Job"/>: the port label of the service.</summary>
    public string PortLabel { get; init => field = value ?? ""; } = "";

    /// <summary>With <see cref="Job"/>: the index of the only allocation to which the name leads; "": any.</summary>
    public string Instance { get; init => field = value ?? ""; } = "";

    /// <inheritdoc cref="JobName.Host"/>
    public string Host { get; init => field = value ?? ""; } = "";

    /// <inheritdoc cref="JobName.PrivateAddress"/>
    public string PrivateAddress { get; init => field = value ?? ""; } = "";

    /// <inheritdoc cref="JobName.DatagramAddress"/>
    public string DatagramAddress { get; init => field = value ?? ""; } = "";

    /// <summary>The service is the <see cref="JobNames.RelayPort"/> of this very network, so the proxy opens that port.</summary>
    public bool OpensRelay { get; init; }

    /// <summary>Whether the port leads to an instance of the service. Other jobs may have a service of the same name.</summary>
    public bool Accepts(ServiceRegistration instance)
    {
        ArgumentNullException.ThrowIfNull(instance);
        return (Datacenter.Length == 0 || instance.Datacenter.Equals(Datacenter, StringComparison.OrdinalIgnoreCase))
            && (Instance.Length == 0 || instance.Service.Meta.GetValueOrDefault(JobNames.InstanceKey) == Instance)
            && (Job.Length == 0 || (instance.JobId.Id == Job && instance.Service.PortLabel == PortLabel));
    }
}

/// <summary>The instances of all services with a name, in all namespaces.</summary>
public sealed record OfferedService(string Name, IReadOnlyList<ServiceRegistration> Instances);

/// <summary>How the ingress of a node is set up.</summary>
public sealed record ProxySettings
{
    public string NodeId { get; init; } = "";

    public string Datacenter { get; init; } = "";

    /// <summary>The ingress is off: the proxy serves only upstreams and host names, and opens no port of the machine.</summary>
    public bool IsInternal { get; init; }

    /// <summary>The address on which public ports are opened; "": that of the agent.</summary>
    public string Address { get; init; } = "";

    /// <summary>The port for addresses that begin with <c>http://</c> and have none.</summary>
    public int HttpPort { get; init; } = PublicAddress.HttpPort;

    /// <summary>The port for addresses that begin with <c>https://</c> and have none.</summary>
    public int HttpsPort { get; init; } = PublicAddress.HttpsPort;

    /// <summary>The directory with certificates: <c>host.crt</c> and <c>host.key</c>; "": there are none.</summary>
    public string Certificates { get; init; } = "";

    /// <summary>The proxies in front of this one, whose headers about the caller are believed.</summary>
    public IReadOnlyList<string> TrustedProxies { get; init; } = [];

    /// <summary>How long a connection is kept without a request. Load balancers in front keep theirs for up to 10 minutes, and must be the ones that close them.</summary>
    public TimeSpan KeepAlive { get; init; } = TimeSpan.FromSeconds(620);

    /// <summary>Whether the tags for Traefik and Fabio count.</summary>
    public bool Tags { get; init; }

    /// <summary>Whether HTTP requests are written to the access logs of their jobs.</summary>
    public bool AccessLog { get; init; } = true;
}

public sealed record ProxyReply
{
    /// <summary>Why it did not work; "": it did.</summary>
    public string Error { get; init; } = "";

    public ProxyStatus? Status { get; init; }

    /// <summary>It still has requests to finish after <see cref="ProxyRequest.Drain"/>.</summary>
    public bool IsDraining { get; init; }

    /// <summary>It has closed its public ports, so only a new proxy can serve visitors.</summary>
    public bool IsClosed { get; init; }

    public IReadOnlyList<ServiceTraffic>? Traffic { get; init; }

    public IReadOnlyList<JobService>? Awaited { get; init; }

    /// <summary>Another proxy has taken over: connect again to reach it.</summary>
    public bool HasLeft { get; init; }

    /// <summary>The sockets that come with the answer, in their order.</summary>
    public IReadOnlyList<ListenAddress>? Sockets { get; init; }

    /// <summary>What the proxy knows, for the one that takes over.</summary>
    public ProxyUpdate? Known { get; init; }
}

/// <summary>Where a proxy listens.</summary>
/// <param name="Network">The path of the network's namespace; "": the machine's.</param>
public sealed record ListenAddress(string Network, string Address, int Port, bool IsUdp = false);

/// <summary>How a proxy is.</summary>
/// <param name="Version">The version of its program.</param>
public sealed record ProxyStatus(int Pid, string Version, IReadOnlyList<PortStatus> Ports, IReadOnlyList<ServiceStatistics> Services)
{
    /// <summary>The UDP port on which it keeps the leases of volumes, or null if it keeps none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? LeasePort { get; init; }

    /// <summary>What is wrong with certificates.</summary>
    public IReadOnlyList<string> Problems { get; init => field = value ?? []; } = [];

    /// <summary>The tokens of the ACME challenges that it answers now. Its agent adds them.</summary>
    public IReadOnlyList<string> Challenges { get; init => field = value ?? []; } = [];
}

/// <param name="Problem">Why it does not listen; "": it does.</param>
public sealed record PortStatus(ListenAddress Address, string Problem);

/// <summary>What went through a proxy since it started.</summary>
/// <param name="Requests">Requests, or connections of TCP.</param>
/// <param name="Errors">Those that the proxy could not pass on, or that the service answered with a status from 500 on.</param>
/// <param name="Seconds">How long they took together.</param>
/// <param name="Buckets">How many took at most 1, 5, 10, 50, 100, 500 ms, 1, 5 s, and more.</param>
/// <param name="Open">Those that are open now.</param>
public sealed record ServiceStatistics(string Namespace, string Name, long Requests, long Errors, double Seconds, IReadOnlyList<long> Buckets, int Open)
{
    /// <summary>Jobs may have services of the same name.</summary>
    public string Job { get; init => field = value ?? ""; } = "";
}

public readonly record struct JobService(string Namespace, string Job, string Name);

/// <param name="Requests">Requests and TCP connections per second.</param>
/// <param name="Errors">Failed ones per second.</param>
/// <param name="Latencies">HTTP requests per second, by <see cref="LatencyBuckets"/>.</param>
public sealed record ServiceTraffic(JobService Service, float Requests, float Errors, int Open, IReadOnlyList<float> Latencies);

/// <summary>The JSON of the messages, made at compile time.</summary>
[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(ProxyRequest))]
[JsonSerializable(typeof(ProxyReply))]
[JsonSerializable(typeof(ProxyStatus))]
[JsonSerializable(typeof(IReadOnlyList<JobClaim>))]
public sealed partial class ProxyJson : JsonSerializerContext;
