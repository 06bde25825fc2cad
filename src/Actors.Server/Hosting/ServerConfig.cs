using Actors.AkkaSupport;
using Actors.Contracts.Serialization;
using System.Globalization;
using Actors.Server.Entities;
using Actors.Server.Gateway;
using Actors.Server.Remoting;
using Actors.Server.Storage;
using Actors.Server.Telemetry;
using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Client;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Cluster.Tools.Singleton;
using Akka.Configuration;
using Akka.DistributedData;

namespace Actors.Server.Hosting;

/// <summary>The HOCON of a server's actor system. Everything not said here is Akka's default.</summary>
internal static class ServerConfig
{
    /// <summary>The name of every server's actor system: part of their addresses.</summary>
    public const string SystemName = "actors";

    /// <summary>The cluster role of servers.</summary>
    public const string Role = "server";

    /// <summary>Threads for the sessions of clients: thousands of them that read reports and write what should be on their nodes at once must leave half of the machine to requests, to the log and to placing.</summary>
    public const string ClientLinkDispatcher = "actors.client-link-dispatcher";

    /// <summary>Where evaluations and the scheduler compute: apart from what must answer at once, such as heartbeats.</summary>
    public const string SchedulingDispatcher = "actors.scheduling-dispatcher";

    /// <summary>Threads for the clients' heartbeats and the leader's watch over them: they answer at once whatever the others compute.</summary>
    public const string LivenessDispatcher = "actors.liveness-dispatcher";

    /// <summary>The answer about a hundred thousand placements is one message.</summary>
    private const int MaxFrameBytes = 32 << 20;

    /// <summary>Also for the handshake. An attempt that began during a partition keeps the next one waiting for as long.</summary>
    private static readonly TimeSpan ConnectWithin = TimeSpan.FromSeconds(5);

    /// <summary>The configuration for some options, with the operator's overrides on top.</summary>
    public static Config For(ServerOptions options)
    {
        var config = ConfigurationFactory.ParseString(Text(options))
            .WithFallback(Encryption(options))
            .WithFallback(Serializers())
            .WithFallback(ActorsHocon.Serialization())
            .WithFallback(ActorsHocon.Persistence(options.Storage))
            .WithFallback(ActorsHocon.Remote())

            // The extensions' defaults come with them, but only when the first of each is made: settings are read before.
            .WithFallback(ClusterSharding.DefaultConfig())
            .WithFallback(DistributedData.DefaultConfig())
            .WithFallback(ClusterSingleton.DefaultConfig())
            .WithFallback(ClusterClientReceptionist.DefaultConfig())
            .WithFallback(DistributedPubSub.DefaultConfig());
        return options.ActorSystemConfig is { } overrides ? ConfigurationFactory.ParseString(overrides).WithFallback(config) : config;
    }

    // Services have no certificates. Where callers of the HTTP API need one, the gateway must not be a way around that.
    private static Config Encryption(ServerOptions options) => options.Tls is { Options: { Rpc: true } tls }
        ? TlsTransport.ConfigFor(options.BindAddress, options.AdvertisedHost, options.ClusterPort, MaxFrameBytes, ConnectWithin, admitsAnonymous: !tls.VerifyHttpsClient)
        : Config.Empty;

    private static string Text(ServerOptions options)
    {
        var isAlone = options.Storage.Kind == StorageKind.Sqlite;
        return string.Create(CultureInfo.InvariantCulture, $$"""
        akka {
          loglevel = INFO
          stdout-loglevel = OFF
          stdout-logger-class = "{{typeof(EarlyLogger).AssemblyQualifiedName}}"
          loggers = ["{{typeof(LoggerBridge).AssemblyQualifiedName}}"]
          logger-startup-timeout = 10s
          log-dead-letters = 5
          log-dead-letters-during-shutdown = off
          coordinated-shutdown.run-by-clr-shutdown-hook = off
          coordinated-shutdown.exit-clr = off
          scheduler.implementation = "{{typeof(QuietScheduler).AssemblyQualifiedName}}"

          actor {
            provider = cluster
            default-mailbox.mailbox-type = "{{typeof(MeasuredMailbox).AssemblyQualifiedName}}"
            mailbox.unbounded-deque-based.mailbox-type = "{{typeof(MeasuredDequeMailbox).AssemblyQualifiedName}}"
            # Membership and heartbeats between servers. By default they share the runtime's thread pool with all entities and requests.
            internal-dispatcher { executor = "{{typeof(DedicatedThreads).AssemblyQualifiedName}}", threads = 4 }
          }
          remote.default-remote-dispatcher { executor = "{{typeof(DedicatedThreads).AssemblyQualifiedName}}", threads = 2 }

          persistence.internal-stash-overflow-strategy = "{{typeof(OverloadedConfigurator).AssemblyQualifiedName}}"

          remote.dot-netty.tcp {
            hostname = "{{options.BindAddress}}"
            public-hostname = "{{options.AdvertisedHost}}"
            port = {{options.ClusterPort}}
            maximum-frame-size = {{MaxFrameBytes}}b
            enable-pooling = false
          }
          # A server that was restarted is let in again soon.
          remote.retry-gate-closed-for = 500ms
          remote.dot-netty.tcp.connection-timeout = {{ConnectWithin.TotalSeconds}}s

          cluster {
            roles = [{{Role}}]
            # A handful of servers: they can afford to talk often, and so agree within a fraction of a second. A single server with SQLite has no peers.
            # Gossip and heartbeats take 40 % of the processor time of an idle server, but longer intervals would delay failover.
            periodic-tasks-initial-delay = 50ms
            gossip-interval = {{(isAlone ? "1s" : "200ms")}}
            leader-actions-interval = {{(isAlone ? "1s" : "200ms")}}
            unreachable-nodes-reaper-interval = {{(isAlone ? "1s" : "250ms")}}
            seed-node-timeout = 2s
            retry-unsuccessful-join-after = 3s
            allow-weakly-up-members = off
            log-info = off
            run-coordinated-shutdown-when-down = on
            failure-detector {
              implementation-class = "{{typeof(ServerFailureDetector).AssemblyQualifiedName}}"
              heartbeat-interval = {{(isAlone ? "1s" : "400ms")}}
              # Below it, a machine that is merely busy would count as gone: with 30 busy processes on 2 cores, servers that had just
              # started were removed at 3.5 s. A process that has ended is noticed without it (see DeadServerDetector).
              acceptable-heartbeat-pause = 5s
            }
            # What must never be decided twice is fenced in the log itself (terms, unique rows): two leaders for a
            # moment cost a refused plan, no more. So the margins can be short. (None at all, and a singleton waits for
            # its dead predecessor for ever.)
            down-removal-margin = 100ms
            split-brain-resolver {
              active-strategy = keep-majority
              stable-after = 2s
              down-all-when-unstable = off
              keep-majority.role = "{{Role}}"
            }
            singleton {
              role = "{{Role}}"
              hand-over-retry-interval = 200ms
              min-number-of-hand-over-retries = 10
              consider-app-version = on
            }
            singleton-proxy {
              role = "{{Role}}"
              singleton-identification-interval = 100ms
              buffer-size = 10000
            }
            sharding {
              role = "{{Role}}"
              state-store-mode = ddata
              remember-entities = off
              passivate-idle-entity-after = 300s
              retry-interval = 200ms
              coordinator-failure-backoff = 500ms
              waiting-for-state-timeout = 1s
              # A server that starts first asks the others before they can answer. By default it asks again after 5 s, and all entities wait meanwhile.
              updating-state-timeout = 1s
              shard-failure-backoff = 1s
              entity-restart-backoff = 1s
              handoff-timeout = 10s
              least-shard-allocation-strategy.rebalance-absolute-limit = 20
              # By default every server of a small cluster must confirm where the shards are, so one that is gone or busy would hold up
              # all entities for 5 s at a time. Should the state get lost, the log still keeps an entity from being written twice.
              coordinator-state { write-majority-plus = 0, read-majority-plus = 0 }
              distributed-data { majority-min-cap = 1, durable.keys = [] }
            }
            distributed-data {
              role = "{{Role}}"
              gossip-interval = 2s
              # Nothing subscribes: the coordinators of shards read and write their state themselves.
              notify-subscribers-interval = 10s
              durable.keys = []
            }
            # Services that send messages without being members. Each request has an actor for its answer, until nothing came for so long: more than a query takes.
            client.receptionist { role = "{{Role}}", response-tunnel-receive-timeout = 35s }
            pub-sub.role = "{{Role}}"
          }
        }

        {{ClientLinkDispatcher}} {
          type = Dispatcher
          executor = "{{typeof(DedicatedThreads).AssemblyQualifiedName}}"
          threads = {{Math.Max(1, Environment.ProcessorCount / 2)}}
          throughput = 5
        }

        {{LivenessDispatcher}} {
          type = Dispatcher
          executor = "{{typeof(DedicatedThreads).AssemblyQualifiedName}}"
          threads = {{(Environment.ProcessorCount > 8 ? 2 : 1)}}
          throughput = 5
        }

        {{SchedulingDispatcher}} {
          type = Dispatcher
          executor = "{{typeof(DedicatedThreads).AssemblyQualifiedName}}"
          threads = {{Math.Max(2, Environment.ProcessorCount)}}
          throughput = 1
        }
        """);
    }

    /// <summary>
    /// A majority of the servers that the region is to have must be there before one leads, so that none begins on its own. Not Akka's
    /// <c>min-nr-of-members</c>: with it, members that are all still joining need nobody's agreement, two of them can make each other members
    /// at once, and the one that began as the oldest then hands its singletons over and never takes them again.
    /// </summary>
    /// <param name="options">They say how many servers the region is to have, or nothing.</param>
    /// <param name="known">How many servers it had when this one was in its cluster last; 1 if it never was.</param>
    public static int Expected(ServerOptions options, int known) =>
        ((options.ConfiguredServers > 1 ? options.ConfiguredServers : known) / 2) + 1;

    /// <summary>Binds the messages between servers to their serializers.</summary>
    public static Config Serializers()
    {
        var name = typeof(ServerMessageSerializer).AssemblyQualifiedName;
        var bindings = string.Join('\n', ServerMessageSerializer.Types.Select(t => $"\"{t.AssemblyQualifiedName}\" = server-messages"));
        return ConfigurationFactory.ParseString($$"""
            akka.actor {
              serializers.server-messages = "{{name}}"
              serializers.services = "{{typeof(GatewaySerializer).AssemblyQualifiedName}}"
              serialization-bindings {
                "{{typeof(GatewayAnswer).AssemblyQualifiedName}}" = services
                "{{typeof(RequestWithToken).AssemblyQualifiedName}}" = services
                {{bindings}}
              }
            }
            """);
    }
}
