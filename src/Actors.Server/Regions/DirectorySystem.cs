using System.Globalization;
using Actors.Server.Hosting;
using Actors.Server.Remoting;
using Actors.Server.Serialization;
using Actors.Server.Storage;
using Actors.Tls;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Regions;

/// <summary>
/// This server's part in the directory of all regions: an actor system with a cluster of its own, so that whatever happens between regions (latency, loss,
/// a region that is away for days) cannot disturb the cluster within a region. Only regions that are connected with others have it.
/// </summary>
internal sealed class DirectorySystem
{
    /// <summary>Part of its address.</summary>
    public const string Name = "regions";

    /// <summary>Gossip has about 250 bytes for each server.</summary>
    private const int MaxFrameBytes = 1 << 20;

    private static readonly TimeSpan ConnectWithin = TimeSpan.FromSeconds(10);

    private readonly TaskCompletionSource<IReadOnlyList<string>> _left = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <param name="first">The members of the cluster to join; empty: whichever is found.</param>
    public DirectorySystem(ServerOptions options, RegionServer self, RegionDirectory directory, IReadOnlyList<string> first, TimeProvider time, ILoggerFactory loggers)
    {
        var setups = new List<Setup> { new LoggerFactorySetup(loggers), new ClockSetup(time) };
        if (Encryption(options) is { } tls)
            setups.Add(new TlsSetup(tls, PeerRoles.AnyServer));
        SocketBuffers.DisablePool();
        ChannelIds.OmitHardwareAddress();
        System = ActorSystems.Start(Name, ConfigFor(options, self), [.. setups]);
        Actor = System.ActorOf(Props.Create(() => new DirectoryActor(self, directory, first, members => _left.TrySetResult(members), time)), DirectoryActor.ActorName);
        System.WhenTerminated.ContinueWith(_ => _left.TrySetResult([]), TaskScheduler.Default);
    }

    public ActorSystem System { get; }

    public IActorRef Actor { get; }

    /// <summary>Done when this system is to be replaced by a new one, with the members of the cluster that the new one is to join.</summary>
    public Task<IReadOnlyList<string>> Left => _left.Task;

    /// <summary>The configuration of a server's part in the directory.</summary>
    public static Config ConfigFor(ServerOptions options, RegionServer self) => ConfigurationFactory.ParseString(Text(options, self))
        .WithFallback(Encryption(options) is null ? Config.Empty : TlsTransport.ConfigFor(options.BindAddress, options.AdvertisedHost, options.Regions.Port, MaxFrameBytes, ConnectWithin))
        .WithFallback(ServerConfig.Serializers())
        .WithFallback(ActorsHocon.Serialization())
        .WithFallback(ActorsHocon.Remote());

    private static TlsCredentials? Encryption(ServerOptions options) => options.Tls is { Options.Rpc: true } ? options.Tls : null;

    private static string Text(ServerOptions options, RegionServer self) => string.Create(CultureInfo.InvariantCulture, $$"""
        akka {
          # A region that is away for days would fill the log with failed connections. The directory itself logs which region cannot be reached.
          loglevel = ERROR
          stdout-loglevel = OFF
          stdout-logger-class = "{{typeof(EarlyLogger).AssemblyQualifiedName}}"
          loggers = ["{{typeof(LoggerBridge).AssemblyQualifiedName}}"]
          logger-startup-timeout = 10s
          log-dead-letters = off
          log-dead-letters-during-shutdown = off
          coordinated-shutdown.run-by-clr-shutdown-hook = off
          coordinated-shutdown.exit-clr = off
          # Coordinated shutdown waits until all members know that this server leaves. Members that have removed it already never answer: that took 10 s.
          coordinated-shutdown.run-by-actor-system-terminate = off
          scheduler.tick-duration = 100ms
          actor.provider = cluster
          remote {
            log-remote-lifecycle-events = off
            retry-gate-closed-for = 2s
            dot-netty.tcp {
              hostname = "{{options.BindAddress}}"
              public-hostname = "{{options.AdvertisedHost}}"
              port = {{options.Regions.Port}}
              connection-timeout = {{ConnectWithin.TotalSeconds}}s
              maximum-frame-size = {{MaxFrameBytes}}b
              send-buffer-size = {{2 * MaxFrameBytes}}b
              receive-buffer-size = {{2 * MaxFrameBytes}}b
              enable-pooling = false
              server-socket-worker-pool { pool-size-min = 1, pool-size-max = 1 }
              client-socket-worker-pool { pool-size-min = 1, pool-size-max = 1 }
            }
          }
          cluster {
            roles = [{{string.Join(", ", MemberRoles.Of(self).Select(role => $"\"{role.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\""))}}]
            periodic-tasks-initial-delay = 50ms
            leader-actions-interval = 1s
            unreachable-nodes-reaper-interval = 1s
            retry-unsuccessful-join-after = 10s
            allow-weakly-up-members = on
            publish-stats-interval = off
            log-info = off
            run-coordinated-shutdown-when-down = on
            # Nobody is removed because of silence: regions may be away for days.
            downing-provider-class = ""
            failure-detector {
              heartbeat-interval = 2s
              # A lost packet costs a connection with 300 ms latency a second or two.
              acceptable-heartbeat-pause = 8s
              monitored-by-nr-of-members = 5
            }
          }
        }
        """);
}

/// <summary>What a server tells of itself: as cluster roles, which gossip brings to all members together with the membership.</summary>
internal static class MemberRoles
{
    public static IEnumerable<string> Of(RegionServer server) =>
    [
        $"region={server.Region}", $"name={server.Name}", $"dc={server.Datacenter}", $"version={server.Version}",
        $"http={server.HttpAddress}", $"rpc={server.RpcAddress}", $"cluster={server.ClusterAddress}",
    ];

    public static RegionServer Read(IEnumerable<string> roles)
    {
        var values = roles.Select(role => role.Split('=', 2)).Where(pair => pair.Length == 2).ToDictionary(pair => pair[0], pair => pair[1]);
        string Value(string name) => values.GetValueOrDefault(name, "");
        return new RegionServer(Value("region"), Value("name"), Value("dc"), Value("version"), Value("http"), Value("rpc"), Value("cluster"));
    }
}
