using System.Runtime.CompilerServices;
using Actors.Server.Storage.Raft;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;

namespace Actors.Server.Hosting;

internal sealed class ClusterCommands(ServerNode server) : IClusterCommands
{
    private const int MaxLine = 1024;

    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(5);

    private static readonly string[] Help =
    [
        "cluster show                       show members with addresses, roles, status and age",
        "cluster leader                     show the leader",
        "cluster join -a <address>          join the cluster of another server",
        "cluster leave [-a <address>]       remove a running member and stop its agent; default: this server",
        "cluster down -a <address>          remove a member immediately; it joins again if its agent is running",
        "cluster forget -a <address>        remove a failed member permanently",
        "cluster down-unreachable           remove all unreachable members",
        "actor hierarchy [-s <path>]        list the actors below a path; default: all",
        "cluster-sharding list-regions      list the types of sharded entities",
        "cluster-sharding region-stats      show the number of entities per shard on this server",
        "cluster-sharding list-shards       show which server has which shard",
    ];

    public async IAsyncEnumerable<string> ExecuteAsync(string commandLine, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var line in await RunAsync(commandLine, cancellationToken).ConfigureAwait(false))
            yield return line;
    }

    private async Task<IReadOnlyList<string>> RunAsync(string commandLine, CancellationToken cancellationToken)
    {
        if (commandLine.Length > MaxLine)
            throw new ArgumentException($"expected a command of at most {MaxLine} characters, found {commandLine.Length}");

        var system = server.Latest?.System ?? throw new RegionUnavailableException("the server is still starting");
        var cluster = Cluster.Get(system);
        var words = commandLine.Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (words is ["cluster", "join" or "leave" or "down" or "forget" or "down-unreachable", ..])
            ThrowIfRejoining(system);
        return (words.FirstOrDefault(), words.Skip(1).FirstOrDefault()) switch
        {
            ("help" or null, _) => Help,
            ("cluster", "show" or "status") => Show(cluster),
            ("cluster", "leader") => [LeaderOf(cluster)?.Address.ToString() ?? "no leader"],
            ("cluster", "join") => Join(cluster, AddressIn(words) ?? throw Missing("cluster join")),
            ("cluster", "leave") => Leave(cluster, AddressIn(words) ?? cluster.SelfAddress),
            ("cluster", "down") => Down(cluster, AddressIn(words) ?? throw Missing("cluster down")),
            ("cluster", "forget") => Forget(system, AddressIn(words) ?? throw Missing("cluster forget")),
            ("cluster", "down-unreachable") => [.. cluster.State.Unreachable.SelectMany(m => Down(cluster, m.Address)).DefaultIfEmpty("all members are reachable")],
            ("actor", "hierarchy") => ActorHierarchy.Describe((ExtendedActorSystem)system, Option(words, "-s")),
            ("cluster-sharding", "list-regions") => [.. ClusterSharding.Get(system).ShardTypeNames.Order(StringComparer.Ordinal)],
            ("cluster-sharding", "region-stats") => await RegionStatsAsync(system, cancellationToken).ConfigureAwait(false),
            ("cluster-sharding", "list-shards") => await ListShardsAsync(system, cancellationToken).ConfigureAwait(false),
            _ => throw new ArgumentException($"found \"{commandLine}\", expected one of:\n{string.Join('\n', Help)}"),
        };
    }

    private IReadOnlyList<string> Show(Cluster cluster)
    {
        var leader = LeaderOf(cluster);
        var names = server.Directory.Members.ToDictionary(m => m.ClusterAddress, m => m.Name);
        return
        [
            .. cluster.State.Members.OrderBy(m => m, Member.AgeOrdering).Select(m =>
                $"{m.Address} | {names.GetValueOrDefault(m.Address.ToString(), "?")} | [{string.Join(',', m.Roles)}] | {m.Status.ToString().ToLowerInvariant()} | "
                + $"{(cluster.State.Unreachable.Contains(m) ? "unreachable" : "reachable")}{(m.Equals(leader) ? " | leader" : "")} | {m.AppVersion}"),
            $"Count: {cluster.State.Members.Count} nodes",
        ];
    }

    private Member? LeaderOf(Cluster cluster) => server.Raft is not null
        ? cluster.State.Members.FirstOrDefault(m => m.Address.ToString() == server.Directory.Leader?.ClusterAddress)
        : cluster.State.Members
        .Where(m => m.HasRole(ServerConfig.Role) && m.Status is MemberStatus.Up or MemberStatus.Leaving)
        .OrderBy(m => m, Member.AgeOrdering)
        .FirstOrDefault();

    private static string[] Join(Cluster cluster, Address address)
    {
        cluster.Join(address);
        return [$"joining {address}"];
    }

    private static string[] Leave(Cluster cluster, Address address)
    {
        Known(cluster, address);
        if (cluster.State.Unreachable.Any(m => m.Address == address))
            throw new ArgumentException($"{address} is unreachable and cannot leave. To remove it: cluster forget -a {address}");

        // In this order entities move while the log still answers. A member that is only told to leave loses its log first.
        if (address == cluster.SelfAddress)
            _ = CoordinatedShutdown.Get(cluster.System).Run(CoordinatedShutdown.ClusterLeavingReason.Instance);
        else
            cluster.Leave(address);

        // Only the first reason for a shutdown counts.
        ThrowIfRejoining(cluster.System);
        return [$"{address} is leaving. Its agent stops when it has left"];
    }

    private string[] Forget(ActorSystem system, Address address)
    {
        var cluster = Cluster.Get(system);
        var known = server.Directory.Members.FirstOrDefault(m => m.ClusterAddress == address.ToString());
        if (cluster.State.Members.Any(m => m.Address == address))
        {
            if (cluster.State.Unreachable.All(m => m.Address != address))
                throw new ArgumentException($"{known?.Name ?? address.ToString()} is alive and would join again. To remove it: cluster leave -a {address}");
            cluster.Down(address);
        }
        else if (known is null)
        {
            Known(cluster, address);
        }

        // Each server lists those that failed by itself.
        foreach (var member in cluster.UpServers().Where(m => m.Address != address))
        {
            system.ActorSelection(new RootActorPath(member.Address) / "user" / ServerDirectoryActor.ActorName).Tell(new ForgetServer(address.ToString()));
            if (known?.Log is { } log)
                system.ActorSelection(new RootActorPath(member.Address) / "user" / RaftMembershipActor.ActorName).Tell(new ServerLeaves(log.Address));
        }

        return [$"{known?.Name ?? address.ToString()} is removed"];
    }

    private static string[] Down(Cluster cluster, Address address)
    {
        Known(cluster, address);
        cluster.Down(address);
        return [$"{address} is marked down"];
    }

    /// <summary>The next actor system knows nothing of what this one was told.</summary>
    private static void ThrowIfRejoining(ActorSystem system)
    {
        if (CoordinatedShutdown.Get(system).ShutdownReason is not (null or CoordinatedShutdown.ClusterLeavingReason))
            throw new ArgumentException("this server is stopping or joining its cluster again. Try again in a few seconds");
    }

    private static void Known(Cluster cluster, Address address)
    {
        if (cluster.State.Members.All(m => m.Address != address))
            throw new ArgumentException($"{address} is not a member. Members: {string.Join(", ", cluster.State.Members.Select(m => m.Address))}");
    }

    private static async Task<IReadOnlyList<string>> RegionStatsAsync(ActorSystem system, CancellationToken cancellationToken)
    {
        var lines = new List<string>();
        var sharding = ClusterSharding.Get(system);
        foreach (var type in sharding.ShardTypeNames.Order(StringComparer.Ordinal))
        {
            var state = await sharding.ShardRegion(type).Ask<CurrentShardRegionState>(GetShardRegionState.Instance, AskTimeout, cancellationToken).ConfigureAwait(false);
            lines.Add($"{type}: {state.Shards.Count} shards, {state.Shards.Sum(s => s.EntityIds.Count)} entities on this server");
            lines.AddRange(state.Shards.OrderBy(s => s.ShardId, StringComparer.Ordinal).Select(s => $"  {s.ShardId}: {s.EntityIds.Count}"));
        }

        return lines;
    }

    private static async Task<IReadOnlyList<string>> ListShardsAsync(ActorSystem system, CancellationToken cancellationToken)
    {
        var lines = new List<string>();
        var sharding = ClusterSharding.Get(system);
        foreach (var type in sharding.ShardTypeNames.Order(StringComparer.Ordinal))
        {
            var stats = await sharding.ShardRegion(type).Ask<ClusterShardingStats>(new GetClusterShardingStats(AskTimeout), AskTimeout + AskTimeout, cancellationToken).ConfigureAwait(false);
            lines.Add(type);
            lines.AddRange(stats.Regions.Select(r => $"  {r.Key}: {string.Join(' ', r.Value.Stats.Keys.Order(StringComparer.Ordinal))}"));
        }

        return lines;
    }

    private static Address? AddressIn(string[] words) => Option(words, "-a") is not { } text
        ? null
        : Address.TryParse(text, out var address) && address.Port is not null
            ? address
            : throw new ArgumentException($"expected an address such as akka.tcp://{ServerConfig.SystemName}@10.0.0.1:4648, found \"{text}\"");

    private static string? Option(string[] words, string name)
    {
        var at = Array.IndexOf(words, name);
        return at < 0 ? null : at + 1 < words.Length ? words[at + 1] : throw new ArgumentException($"expected a value after {name}, found the end of the line");
    }

    private static ArgumentException Missing(string command) => new($"expected {command} -a <address>, found no address");
}
