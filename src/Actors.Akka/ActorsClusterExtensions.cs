using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;

namespace Actors.Clustering;

public static class ActorsClusterExtensions
{
    // The resolver decides only after the leases of a crashed member have expired (20 s), so that it can get its own.
    // Leases keep shards and singletons apart, so the survivors need not wait as long again.
    private const string LeaseSettings = """
        akka.coordination.lease.actors {
          lease-class = "Actors.Clustering.RegionLease, Actors.Akka"
          ttl = 10s
        }
        akka.cluster {
          downing-provider-class = "Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster"
          down-removal-margin = 3s
          split-brain-resolver {
            active-strategy = lease-majority
            stable-after = 20s
            lease-majority.lease-implementation = "akka.coordination.lease.actors"
          }
          singleton {
            use-lease = "akka.coordination.lease.actors"
            lease-retry-interval = 1s
          }
          sharding {
            use-lease = "akka.coordination.lease.actors"
            lease-retry-interval = 1s
          }
        }
        """;

    private const string DiscoverySettings = """
        akka.discovery {
          method = actors
          actors.class = "Actors.Clustering.RegionDiscovery, Actors.Akka"
        }
        """;

    /// <summary>
    /// Makes all instances of the job whose actor systems have this name one cluster, with leases for singletons, shards and the split brain resolver.
    /// It replaces <c>WithRemoting</c> and <c>WithClustering</c>. Outside a region, the program is a cluster of one member on this machine.
    /// </summary>
    /// <param name="options">Roles and other settings, without seed nodes.</param>
    public static AkkaConfigurationBuilder WithActorsCluster(this AkkaConfigurationBuilder builder, ClusterOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var task = TaskEnvironment.OfProcess;
        if (!task.IsInRegion)
        {
            builder.WithRemoting("127.0.0.1", 0).WithClustering(options);
            return builder.StartActors((system, _) => Cluster.Get(system).Join(Cluster.Get(system).SelfAddress));
        }

        return builder
            .WithRemoting(task.PublicHost.Contains(':') ? "::" : "0.0.0.0", task.BoundPort, task.PublicHost, task.PublicPort)
            .AddHocon(LeaseSettings, HoconAddMode.Prepend)
            .WithClustering(options)
            .WithActorsDiscovery()
            .StartActors((system, _) => ClusterMember.Of(system).Start());
    }

    /// <summary>Makes the region the method of <c>Akka.Discovery</c>. The task needs <c>identity { env = true }</c>.</summary>
    public static AkkaConfigurationBuilder WithActorsDiscovery(this AkkaConfigurationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.AddHocon(DiscoverySettings, HoconAddMode.Prepend);
    }
}
