using System.Diagnostics.Metrics;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;

namespace Actors.Server.Telemetry;

/// <summary>The cluster as this server sees it, read when metrics are collected.</summary>
internal static class ClusterMetrics
{
    private static volatile Cluster? _cluster;

    public static void Observe(Meter meter)
    {
        meter.CreateObservableUpDownCounter("akka.cluster.members", Members, "{server}", "Servers in the cluster, by status.");
        meter.CreateObservableUpDownCounter("akka.cluster.unreachable", () => Current?.State.Unreachable.Count ?? 0, "{server}", "Servers in the cluster that this one cannot reach.");
        meter.CreateObservableUpDownCounter("akka.cluster.sharding.shards", () => SumShards(_ => 1), "{shard}", "Shards on this server, by shard region.");
        meter.CreateObservableUpDownCounter(
            "akka.cluster.sharding.entities", () => SumShards(shard => ChildrenOf(shard).Count()), "{entity}", "Entities on this server, by shard region.");
    }

    /// <summary>A server was started, maybe after an earlier one in this process.</summary>
    public static void Follow(Cluster cluster) => _cluster = cluster;

    private static Cluster? Current => _cluster is { IsTerminated: false } cluster ? cluster : null;

    private static IEnumerable<Measurement<int>> SumShards(Func<IActorRef, int> count)
    {
        if (Current?.System is not { } system || !system.HasExtension<ClusterSharding>())
            yield break;
        var sharding = ClusterSharding.Get(system);
        foreach (var region in sharding.ShardTypeNames)
            yield return new(ChildrenOf(sharding.ShardRegion(region)).Sum(count), new KeyValuePair<string, object?>("akka.shard_region", region));
    }

    private static IEnumerable<IActorRef> ChildrenOf(IActorRef actor) => (actor as ActorRefWithCell)?.Children ?? [];

    private static IEnumerable<Measurement<int>> Members() => (Current?.State.Members ?? []).GroupBy(member => member.Status)
        .Select(status => new Measurement<int>(status.Count(), new KeyValuePair<string, object?>("akka.cluster.member.status", status.Key.ToString().ToLowerInvariant())));
}
