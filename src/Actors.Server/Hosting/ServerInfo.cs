using System.Text.Json.Serialization;
using Actors.Server.Storage.Raft;

namespace Actors.Server.Hosting;

/// <summary>Where a server answers, as it tells the others itself.</summary>
/// <param name="HttpAddress">Its HTTP API, <c>host:port</c>.</param>
/// <param name="RpcAddress">Its client link, <c>host:port</c>.</param>
/// <param name="ClusterAddress">Its Akka address.</param>
/// <param name="Members">The Akka addresses of the servers that are members of its cluster, as it knows them.</param>
/// <param name="Raft">How it stands in the replicated log; null where the log is in a database.</param>
/// <param name="CertificateExpires">Until then the others accept its certificate; null: it has none.</param>
/// <param name="Features">The features that it announces.</param>
internal sealed record ServerInfo(string Name, string HttpAddress, string RpcAddress, string ClusterAddress, IReadOnlyList<string>? Members = null, RaftStatus? Raft = null, DateTimeOffset? CertificateExpires = null, IReadOnlyCollection<string>? Features = null) : IServerMessage
{
    /// <inheritdoc cref="ServerMember.DiskFill"/>
    public int? DiskFill { get; init; }

    /// <summary>It has begun to stop or to leave, though the cluster may still list it as up.</summary>
    public bool IsStopping { get; init; }

    /// <summary>The version of its agent, or null if it does not tell it.</summary>
    public string? Version { get; init; }

    /// <summary>Its datacenter, or null if it does not tell it.</summary>
    public string? Datacenter { get; init; }

    // COMPAT(0.5): its servers tell no version, but no earlier release has all of their features.
    [JsonIgnore]
    public string KnownVersion => Version ?? (LacksReleasedFeature ? "0.4 or earlier" : "0.5");

    private bool LacksReleasedFeature => Contracts.Serialization.Features.Released.Except(Features ?? []).Any();
}

/// <summary>Asks a server for its <see cref="ServerInfo"/>.</summary>
internal sealed record WhoAreYou : IServerMessage;

/// <summary>A server is gone for good: it is no longer to be listed as failed.</summary>
/// <param name="ClusterAddress">Its Akka address.</param>
internal sealed record ForgetServer(string ClusterAddress) : IServerMessage;
