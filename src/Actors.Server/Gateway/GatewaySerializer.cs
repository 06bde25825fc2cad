using System.Runtime.Serialization;
using Actors.Contracts.Serialization;
using Actors.Server.Serialization;
using Akka.Actor;
using Akka.Serialization;

namespace Actors.Server.Gateway;

/// <summary>An answer to a service: only the message in it is sent.</summary>
internal sealed record GatewayAnswer(object Message);

/// <summary>Reads the messages of services and writes the answers. A message that it can't read becomes an <see cref="UnreadableRequest"/>, because Akka.Remote would drop it without an answer.</summary>
internal sealed class GatewaySerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    private readonly TimeProvider _time = ClockSetup.Of(system);

    public override int Identifier => GatewayProtocol.SerializerId;

    public override string Manifest(object o) => o is RequestWithToken request ? GatewayProtocol.ManifestOf(request) : Manifests.Of(MessageOf(o));

    public override byte[] ToBinary(object obj)
    {
        using var clock = WireClock.By(_time);
        return obj is RequestWithToken request ? GatewayProtocol.Write(request) : Manifests.Write(MessageOf(obj));
    }

    public override object FromBinary(byte[] bytes, string manifest)
    {
        using var clock = WireClock.By(_time);

        // Servers pass on answers to each other when a service is connected to one and another one answered.
        return GatewayProtocol.IsAnswer(Manifests.TypeOf(manifest)) ? new GatewayAnswer(Manifests.Read(manifest, bytes)) : GatewayProtocol.ReadRequest(manifest, bytes);
    }

    private static object MessageOf(object o) => o is GatewayAnswer answer ? answer.Message : throw new SerializationException($"expected an answer to a service, found {o.GetType().Name}");
}
