using System.Runtime.CompilerServices;
using Actors.Contracts.Text;
using Actors.Server.Remoting;
using Actors.Server.Storage.Raft;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;

namespace Actors.Server.Hosting;

internal sealed class ClusterCommands(ServerNode server) : IClusterCommands
{
    private const int MaxLine = 1024;

    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(5);

    private ServerSystem Latest => server.Latest ?? throw new RegionUnavailableException("the server is still starting");

    public async IAsyncEnumerable<string> ExecuteAsync(string commandLine, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (commandLine.Length > MaxLine)
            throw new ArgumentException($"expected a command of at most {MaxLine} characters, found {commandLine.Length}");

        var line = ClusterCommandLine.Parse(commandLine);
        if (line is { Name: "cluster tail", Help: null })
        {
            await foreach (var change in ClusterTail.FollowAsync(Latest.System, cancellationToken).ConfigureAwait(false))
                yield return change;
            yield break;
        }

        foreach (var text in line.Help ?? await RunAsync(line, cancellationToken).ConfigureAwait(false))
            yield return text;
    }

    private async Task<IReadOnlyList<string>> RunAsync(ClusterCommandLine line, CancellationToken cancellationToken)
    {
        var system = Latest.System;
        var cluster = Cluster.Get(system);
        if (line.Name is "cluster join" or "cluster leave" or "cluster down" or "cluster forget" or "cluster down-unreachable")
            ThrowIfRejoining(system);
        return line.Name switch
        {
            "cluster show" or "cluster status" => Show(cluster),
            "cluster leader" => [LeaderOf(cluster)?.Address.ToString() ?? "no leader"],
            "cluster join" => Join(cluster, AddressIn(line) ?? throw Missing("cluster join")),
            "cluster leave" => await LeaveAsync(cluster, AddressIn(line) ?? cluster.SelfAddress, line.IsForced, cancellationToken).ConfigureAwait(false),
            "cluster down" => Down(cluster, AddressIn(line) ?? throw Missing("cluster down")),
            "cluster forget" => Forget(system, AddressIn(line) ?? throw Missing("cluster forget")),
            "cluster down-unreachable" => [.. cluster.State.Unreachable.SelectMany(m => Down(cluster, m.Address)).DefaultIfEmpty("all members are reachable")],
            "actor hierarchy" => ActorHierarchy.Describe((ExtendedActorSystem)system, line.Option("-s")),
            "actor alive" => [$"{ActorHierarchy.Find((ExtendedActorSystem)system, line.Option("-p")).Path.ToStringWithoutAddress()} is alive"],
            "remote stats" => await RemoteStatsAsync(cluster, cancellationToken).ConfigureAwait(false),
            "cluster-sharding list-regions" => [.. ClusterSharding.Get(system).ShardTypeNames.Order(StringComparer.Ordinal)],
            "cluster-sharding region-stats" => await RegionStatsAsync(system, cancellationToken).ConfigureAwait(false),
            "cluster-sharding list-shards" => await ListShardsAsync(system, cancellationToken).ConfigureAwait(false),
            _ => throw new ArgumentException($"found \"{line.Name}\", expected one of:\n{string.Join('\n', ClusterCommandLine.Overview)}"),
        };
    }

    private Task<string[]> RemoteStatsAsync(Cluster cluster, CancellationToken cancellationToken)
    {
        var reachable = cluster.State.Members.Except(cluster.State.Unreachable).Select(member => member.Address);
        var request = new RemoteStatsActor.GetLines([.. reachable.Where(address => address != cluster.SelfAddress)]);
        return Latest.RemoteStats.Ask<string[]>(request, AskTimeout, cancellationToken);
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
        // Akka ignores this request from a member.
        var members = cluster.State.Members;
        if (members.Any(member => member.Address == address))
            return [$"{address} is already a member"];
        if (members.Count > 0)
            throw new ArgumentException($"This server is already in a cluster. To add {address.HostAndPort()} to it, start that server with -join {cluster.SelfAddress.HostAndPort()}");

        cluster.Join(address);
        return [$"joining {address}"];
    }

    private async Task<string[]> LeaveAsync(Cluster cluster, Address address, bool isForced, CancellationToken cancellationToken)
    {
        Known(cluster, address);
        if (cluster.State.Unreachable.Any(m => m.Address == address))
            throw new ArgumentException($"{address} is unreachable and cannot leave. To remove it: cluster forget -a {address}");
        if (!isForced)
            await CheckMajorityAsync(cluster, address, cancellationToken).ConfigureAwait(false);

        // In this order entities move while the log still answers. A member that is only told to leave loses its log first.
        if (address == cluster.SelfAddress)
            _ = CoordinatedShutdown.Get(cluster.System).Run(CoordinatedShutdown.ClusterLeavingReason.Instance);
        else
            cluster.Leave(address);

        // Only the first reason for a shutdown counts.
        ThrowIfRejoining(cluster.System);
        return [$"{address} is leaving. Its agent stops when it has left"];
    }

    // The cluster takes seconds to notice that a server has failed or begun to leave, so each is asked.
    private async Task CheckMajorityAsync(Cluster cluster, Address leaving, CancellationToken cancellationToken)
    {
        var answers = await Task.WhenAll(cluster.UpServers().Where(m => m.Address != leaving).Select(m => AskAsync(m.Address))).ConfigureAwait(false);
        var others = answers.OfType<ServerInfo>().Where(info => !info.IsStopping).Select(info => info.Raft?.Address).ToList();
        var name = server.Directory.Members.FirstOrDefault(m => m.ClusterAddress == leaving.ToString())?.Name ?? leaving.ToString();
        if (LeaveRules.FindProblem(name, others, server.Raft?.Status.Members) is { } problem)
            throw new ArgumentException($"{problem} Nothing was changed. Start or add other servers first, or use -force");

        async Task<ServerInfo?> AskAsync(Address address)
        {
            try
            {
                var directory = cluster.System.ActorSelection(new RootActorPath(address) / "user" / ServerDirectoryActor.ActorName);
                return await directory.Ask<ServerInfo>(new WhoAreYou(), AskTimeout, cancellationToken).ConfigureAwait(false);
            }
            catch (AskTimeoutException)
            {
                return null;
            }
        }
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

    private Address? AddressIn(ClusterCommandLine line)
    {
        if (line.Option("-a") is not { } text)
            return null;
        if (!Address.TryParse(text, out var address) || address.Port is null)
            throw new ArgumentException($"expected an address such as akka.tcp://{ServerConfig.SystemName}@10.0.0.1:4648, found \"{text}\"");

        // Seed nodes are written with the names of servers. DNS is not asked, because a name with several addresses could remove the wrong server.
        var named = server.Directory.Members.Where(m => m.Name == address.Host).ToList();
        if (named.Count != 1 || !Address.TryParse(named[0].ClusterAddress, out var advertised))
            return address;
        return address.WithHost(advertised.Host) == advertised ? advertised : address;
    }

    private static ArgumentException Missing(string command) => new($"expected {command} -a <address>, found no address");
}
