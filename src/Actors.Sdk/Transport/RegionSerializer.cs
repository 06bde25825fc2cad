using Actors.Contracts.Serialization;
using Akka.Actor;
using Akka.Serialization;

namespace Actors.Sdk.Transport;

/// <summary>Writes commands and queries, and reads the region's answers.</summary>
internal sealed class RegionSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    /// <inheritdoc/>
    public override int Identifier => GatewayProtocol.SerializerId;

    /// <inheritdoc/>
    public override string Manifest(object o) => o is RequestWithToken request ? GatewayProtocol.ManifestOf(request) : Manifests.Of(o);

    /// <inheritdoc/>
    public override byte[] ToBinary(object obj)
    {
        using var clock = WireClock.By(TimeProvider.System);
        return obj is RequestWithToken request ? GatewayProtocol.Write(request) : Manifests.Write(obj);
    }

    /// <inheritdoc/>
    public override object FromBinary(byte[] bytes, string manifest) => GatewayProtocol.ReadAnswer(manifest, bytes);
}
