using Actors.Contracts.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace Actors.AkkaSupport;

/// <summary>
/// Takes the place of a serializer of Akka that would create an object of any type that a message names. Nothing here sends such messages, but anyone who
/// reaches the port could.
/// </summary>
internal abstract class ClosedSerializer(ExtendedActorSystem system, int identifier) : SerializerWithStringManifest(system)
{
    public sealed override int Identifier => identifier;

    public sealed override string Manifest(object o) => "";

    public sealed override byte[] ToBinary(object obj) => throw new NotSupportedException($"{obj.GetType()} has no serializer that could send it");

    public sealed override object FromBinary(byte[] bytes, string manifest) => new UnreadableRequest(
        $"\"{manifest}\" was sent with a serializer that is not accepted. Start your ActorSystem with RegionProtocol.Configuration of the package Actors.Sdk.");
}

/// <summary>Closes Newtonsoft.Json, Akka's serializer for all types without one of their own.</summary>
internal sealed class ClosedObjectSerializer : ClosedSerializer
{
    /// <summary>Akka gives this serializer its settings too.</summary>
    public ClosedObjectSerializer(ExtendedActorSystem system, Config _) : base(system, 1)
    {
    }
}

/// <summary>Closes remote deployment, by which another system can start actors here.</summary>
internal sealed class ClosedDeploymentSerializer(ExtendedActorSystem system) : ClosedSerializer(system, 3);
