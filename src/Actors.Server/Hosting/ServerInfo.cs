using Actors.Server.Storage.Raft;

namespace Actors.Server.Hosting;

/// <summary>Where a server answers, as it tells the others itself.</summary>
/// <param name="HttpAddress">Its HTTP API, <c>host:port</c>.</param>
/// <param name="RpcAddress">Its client link, <c>host:port</c>.</param>
/// <param name="ClusterAddress">Its Akka address.</param>
/// <param name="Members">The Akka addresses of the servers that are members of its cluster, as it knows them; none from a server of an earlier version.</param>
/// <param name="Raft">How it stands in the replicated log; null where the log is in a database.</param>
/// <param name="CertificateExpires">Until then the others accept its certificate; null: it has none.</param>
/// <param name="Features">What it knows beyond an earlier release; null from a server of that release.</param>
internal sealed record ServerInfo(string Name, string HttpAddress, string RpcAddress, string ClusterAddress, IReadOnlyList<string>? Members = null, RaftStatus? Raft = null, DateTimeOffset? CertificateExpires = null, IReadOnlyCollection<string>? Features = null) : IServerMessage
{
    /// <inheritdoc cref="ServerMember.DiskFill"/>
    public int? DiskFill { get; init; }

    /// <summary>It has begun to stop or to leave, though the cluster may still list it as up.</summary>
    public bool IsStopping { get; init; }
}

/// <summary>Asks a server for its <see cref="ServerInfo"/>.</summary>
internal sealed record WhoAreYou : IServerMessage;

/// <summary>A server is gone for good: it is no longer to be listed as failed.</summary>
/// <param name="ClusterAddress">Its Akka address.</param>
internal sealed record ForgetServer(string ClusterAddress) : IServerMessage;
