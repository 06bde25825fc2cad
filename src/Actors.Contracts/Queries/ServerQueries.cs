using Actors.Contracts.Nodes;

namespace Actors.Contracts.Queries;

/// <summary>Lists the servers of the region. Answered with <see cref="ServersListed"/>.</summary>
public sealed record ListServers : RegionQuery<ServersListed>;

/// <summary>The answer to <see cref="ListServers"/>.</summary>
/// <param name="Index">The server's index.</param>
/// <param name="Servers">The servers, by name.</param>
public sealed record ServersListed(ulong Index, IReadOnlyList<ServerListing> Servers) : IQueryAnswer;

/// <summary>What <see cref="ListServers"/> returns for each server.</summary>
/// <param name="Name">Its name.</param>
/// <param name="HttpAddress">Its HTTP API, <c>host:port</c>.</param>
/// <param name="ClusterAddress">Its Akka address, such as <c>akka.tcp://actors@10.0.0.1:4648</c>.</param>
/// <param name="Status">alive, leaving, stopped or failed.</param>
/// <param name="IsLeader">Whether it leads.</param>
public sealed record ServerListing(string Name, string HttpAddress, string ClusterAddress, string Status, bool IsLeader);

/// <summary>Lists the nodes by ID. Answered with <see cref="NodesListed"/>.</summary>
/// <param name="After">The last node of the page before; null: the first page.</param>
/// <param name="Limit">The most nodes to list, up to <see cref="QueryPages.MaxItems"/>.</param>
public sealed record ListNodes(NodeId? After = null, int Limit = QueryPages.MaxItems) : RegionQuery<NodesListed>;

/// <summary>The answer to <see cref="ListNodes"/>.</summary>
/// <param name="Index">The index of the last change of any node.</param>
/// <param name="Nodes">The nodes, by ID.</param>
/// <param name="HasMore">There are more after these.</param>
public sealed record NodesListed(ulong Index, IReadOnlyList<NodeListing> Nodes, bool HasMore) : IQueryAnswer;

/// <summary>What <see cref="ListNodes"/> returns for each node.</summary>
/// <param name="Id">Its ID.</param>
/// <param name="Name">Its name.</param>
/// <param name="Datacenter">Its datacenter.</param>
/// <param name="NodePool">Its node pool.</param>
/// <param name="Status">Whether it is connected.</param>
/// <param name="Eligibility">Whether it takes new allocations.</param>
public sealed record NodeListing(NodeId Id, string Name, string Datacenter, string NodePool, NodeStatus Status, NodeEligibility Eligibility);
