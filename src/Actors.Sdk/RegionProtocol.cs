using Actors.Contracts;
using Actors.Contracts.Queries;
using Actors.Contracts.Serialization;
using Actors.Sdk.Transport;
using Akka.Cluster.Tools.Client;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Configuration;

namespace Actors.Sdk;

/// <summary>
/// <see cref="RegionActor"/> is simpler, and changes servers when one fails.
/// This is for services that have an <c>ActorSystem</c> of their own and want to send messages to the region themselves.
/// Start the system with <see cref="Configuration"/>
/// and send an <see cref="IRegionCommand"/> or a <see cref="RegionQuery"/> to <see cref="ActorPath"/>, either through a <see cref="ClusterClient"/> whose
/// initial contacts are <c>akka.tcp://actors@SERVER:4648/system/receptionist</c>, or to the actor selection <c>akka.tcp://actors@SERVER:4648/user/region</c>.
/// When the region requires tokens, send a <see cref="RequestWithToken"/> with the command or query in it.
/// The answer is an <see cref="ICommandReply"/> or an <see cref="IQueryAnswer"/>; a message that is not valid is answered with a <see cref="CommandRefused"/>.
/// SERVER is the address that the server advertises: its IP address unless it was configured otherwise. For an encrypted region, see <see cref="EncryptedConfiguration"/>.
/// </summary>
public static class RegionProtocol
{
    /// <summary>The actor that answers on every server: <c>/user/region</c>.</summary>
    public const string ActorPath = GatewayProtocol.ActorPath;

    /// <summary>The serializer of the messages and the defaults of ClusterClient. Use it as the fallback of the system's own configuration.</summary>
    public static Config Configuration { get; } = ConfigurationFactory.ParseString($$"""
        {{GatewayProtocol.AllowLongSilence}}
        akka {
          actor {
            serializers.actors-region = "{{typeof(RegionSerializer).AssemblyQualifiedName}}"
            serialization-bindings {
              "{{typeof(IRegionCommand).AssemblyQualifiedName}}" = actors-region
              "{{typeof(RegionQuery).AssemblyQualifiedName}}" = actors-region
              "{{typeof(RequestWithToken).AssemblyQualifiedName}}" = actors-region
            }
          }
          # An answer may be a page of {{QueryPages.MaxItems}} allocations.
          remote.dot-netty.tcp { maximum-frame-size = 32 MiB, send-buffer-size = 1 MiB, receive-buffer-size = 1 MiB }
          cluster.client {
            # A server that was killed is noticed within 4 s.
            heartbeat-interval = 1s
            acceptable-heartbeat-pause = 3s
            establishing-get-contacts-interval = 500ms
            use-legacy-serialization = off
          }
        }
        """).WithFallback(ClusterClientReceptionist.DefaultConfig()).WithFallback(DistributedPubSub.DefaultConfig());

    /// <summary>
    /// <see cref="Configuration"/> with a transport to the servers of an encrypted region. Send messages to the actor selection
    /// <c>akka.tls://actors@SERVER:4648/user/region</c>, where SERVER is any name or address of a server. A <see cref="ClusterClient"/> cannot be used.
    /// A system that also has other connections lists <c>akka.remote.actors-tls</c> in <c>akka.remote.enabled-transports</c>, after its own transport.
    /// </summary>
    /// <param name="caFile">A PEM file with the region's CA.</param>
    /// <exception cref="FileNotFoundException">The file does not exist.</exception>
    public static Config EncryptedConfiguration(string caFile) => File.Exists(caFile)
        ? TlsDialer.ConfigFor(caFile).WithFallback(Configuration)
        : throw new FileNotFoundException($"The CA file {caFile} does not exist. Use a copy of tls/ca.pem of a server.", caFile);
}
