using Actors.Server.Remoting;
using Actors.Server.Serialization;
using Akka.Actor;
using Akka.Event;

namespace Actors.Server.Gateway;

/// <summary>
/// The actor that .NET services send their messages to. The cluster receptionist passes on what a ClusterClient sends, so that services need not join the cluster.
/// In an encrypted region, <see cref="ServiceConnections"/> answers in its name for as long as it lives.
/// </summary>
internal sealed class RegionGatewayActor(RegionGateway gateway) : UntypedActor
{
    /// <summary>The last part of <see cref="Contracts.Serialization.GatewayProtocol.ActorPath"/>.</summary>
    public const string ActorName = "region";

    private ServiceConnections? _connections;

    public static Props Props(RegionGateway gateway) => Akka.Actor.Props.Create(() => new RegionGatewayActor(gateway));

    protected override void PreStart()
    {
        var system = (ExtendedActorSystem)Context.System;
        if (system.Settings.Setup.Get<TlsSetup>() is not { HasValue: true } tls)
            return;
        _connections = new ServiceConnections(gateway, AkkaFrames.Associate(system.Provider.DefaultAddress, Random.Shared.Next(1, int.MaxValue)), ClockSetup.Of(system), Context.GetLogger());
        tls.Value.ServeAnonymous = _connections.ServeAsync;
    }

    protected override void PostStop() => _connections?.Close();

    protected override void OnReceive(object message)
    {
        var sender = Sender;
        gateway.AnswerAsync(message, $"{sender.Path.Address.Host}:{sender.Path.Address.Port}", admit: null, CancellationToken.None).PipeTo(sender, Self, answer => new GatewayAnswer(answer));
    }
}
