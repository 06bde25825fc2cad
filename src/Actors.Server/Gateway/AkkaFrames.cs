using Actors.Contracts.Serialization;
using Akka.Actor;
using Google.Protobuf;

namespace Actors.Server.Gateway;

/// <summary>What a service's actor system sends in one frame.</summary>
internal abstract record ServiceFrame
{
    public sealed record Associate : ServiceFrame;

    public sealed record Heartbeat : ServiceFrame;

    public sealed record Disassociate : ServiceFrame;

    /// <param name="Sender">The actor that expects the answer, as the service wrote it; empty: none. It is never resolved.</param>
    /// <param name="Gateway">The path of the gateway, with the address by which the service knows this server.</param>
    /// <param name="Request">A command or query, an <see cref="IdentifyGateway"/>, or an <see cref="UnreadableRequest"/>.</param>
    public sealed record Message(ByteString Sender, string Gateway, object Request) : ServiceFrame;
}

/// <summary>Akka's <see cref="Identify"/>, which <c>ResolveOne</c> sends. It needs no token, because the answer only repeats the question.</summary>
/// <param name="MessageId">Returned as it came, and never deserialized.</param>
internal sealed record IdentifyGateway(ByteString MessageId);

/// <summary>
/// The part of Akka.Remote's protocol that a question and its answer need. Akka's own classes for it are internal. The field numbers are those of
/// <c>WireFormats.proto</c> and <c>ContainerFormats.proto</c> of Akka.NET.
/// </summary>
internal static class AkkaFrames
{
    private const int AssociateCommand = 1;
    private const int HeartbeatCommand = 3;
    private const int SelectionSerializer = 6;
    private const int MiscSerializer = 16;
    private const int ChildName = 2;
    private const string IdentifyManifest = "ID";
    private const string IdentityManifest = "AID";

    public static ByteString Heartbeat { get; } = Nested(2, Number(1, HeartbeatCommand));

    /// <exception cref="InvalidProtocolBufferException">The frame is not valid.</exception>
    public static ServiceFrame Read(ByteString frame)
    {
        if (BytesOf(frame, 2) is { IsEmpty: false } instruction)
        {
            return NumberOf(instruction, 1) switch
            {
                AssociateCommand => new ServiceFrame.Associate(),
                HeartbeatCommand => new ServiceFrame.Heartbeat(),
                _ => new ServiceFrame.Disassociate(),
            };
        }

        var envelope = BytesOf(BytesOf(frame, 1), 2);
        var recipient = ActorPath.TryParse(BytesOf(BytesOf(envelope, 1), 1).ToStringUtf8(), out var parsed) ? parsed : null;
        var request = RequestOf(recipient?.ToStringWithoutAddress() ?? "", BytesOf(envelope, 2));
        return new ServiceFrame.Message(BytesOf(envelope, 4), $"{recipient?.Address}{GatewayProtocol.ActorPath}", request);
    }

    /// <summary>The answer to <see cref="ServiceFrame.Associate"/>.</summary>
    /// <param name="incarnation">Differs after each start of the server.</param>
    public static ByteString Associate(Address server, int incarnation)
    {
        var origin = Nested(1, Text(1, server.System), Text(2, server.Host!), Number(3, server.Port ?? 0), Text(4, server.Protocol));
        var uid = Field(2, WireFormat.WireType.Fixed64, output => output.WriteFixed64((ulong)incarnation));
        return Nested(2, Number(1, AssociateCommand), Nested(2, origin, uid));
    }

    /// <summary>The answer to a <see cref="ServiceFrame.Message"/>.</summary>
    public static ByteString Answer(ServiceFrame.Message message, object answer) =>
        Reply(message, GatewayProtocol.SerializerId, Manifests.Of(answer), UnsafeByteOperations.UnsafeWrap(Manifests.Write(answer)));

    /// <summary>Akka's <see cref="ActorIdentity"/> of the gateway.</summary>
    public static ByteString Identity(ServiceFrame.Message message, IdentifyGateway identify) =>
        Reply(message, MiscSerializer, IdentityManifest, Nested(1, identify.MessageId), Text(2, message.Gateway));

    private static ByteString Reply(ServiceFrame.Message message, int serializer, string manifest, params ByteString[] content)
    {
        var payload = Nested(2, Nested(1, content), Number(2, serializer), Text(3, manifest));

        // Akka takes a number other than this one for that of a system message.
        var sequence = Field(5, WireFormat.WireType.Fixed64, output => output.WriteFixed64(ulong.MaxValue));
        return Nested(1, Nested(2, Nested(1, message.Sender), payload, Nested(4, Text(1, message.Gateway)), sequence));
    }

    private static object RequestOf(string path, ByteString payload)
    {
        // An actor selection is a message to the root actor that contains the path and the real message.
        if (path == "/" && NumberOf(payload, 2) == SelectionSerializer)
        {
            var selection = BytesOf(payload, 1);
            path = string.Concat(AllOf(selection, 2).Take(3).Select(step => NumberOf(step, 1) == ChildName ? $"/{BytesOf(step, 2).ToStringUtf8()}" : "/*"));
            payload = BytesOf(selection, 1);
        }

        if (path != GatewayProtocol.ActorPath)
            return new UnreadableRequest($"Services can send messages only to {GatewayProtocol.ActorPath}.");
        if (NumberOf(payload, 2) == MiscSerializer && BytesOf(payload, 3).ToStringUtf8() == IdentifyManifest)
            return new IdentifyGateway(BytesOf(BytesOf(payload, 1), 1));
        return NumberOf(payload, 2) == GatewayProtocol.SerializerId
            ? GatewayProtocol.ReadRequest(BytesOf(payload, 3).ToStringUtf8(), BytesOf(payload, 1).Span)
            : new UnreadableRequest("The message was sent with a serializer that is not accepted. Send a command or a query of Actors.Contracts.");
    }

    private static ByteString BytesOf(ByteString message, int field) => AllOf(message, field).FirstOrDefault(ByteString.Empty);

    private static IEnumerable<ByteString> AllOf(ByteString message, int field) => Find(message, WireFormat.MakeTag(field, WireFormat.WireType.LengthDelimited), input => input.ReadBytes());

    private static int NumberOf(ByteString message, int field) => Find(message, WireFormat.MakeTag(field, WireFormat.WireType.Varint), input => input.ReadInt32()).FirstOrDefault();

    private static IEnumerable<T> Find<T>(ByteString message, uint wanted, Func<CodedInputStream, T> read)
    {
        using var input = message.CreateCodedInput();
        while (input.ReadTag() is not 0 and var tag)
        {
            if (tag == wanted)
                yield return read(input);
            else
                input.SkipLastField();
        }
    }

    private static ByteString Text(int field, string text) => Nested(field, ByteString.CopyFromUtf8(text));

    private static ByteString Number(int field, int number) => Field(field, WireFormat.WireType.Varint, output => output.WriteInt32(number));

    private static ByteString Nested(int field, params ByteString[] parts) =>
        UnsafeByteOperations.UnsafeWrap(Join([Field(field, WireFormat.WireType.LengthDelimited, output => output.WriteLength(parts.Sum(part => part.Length))), .. parts]));

    private static byte[] Join(ByteString[] parts)
    {
        var all = new byte[parts.Sum(part => part.Length)];
        var used = 0;
        foreach (var part in parts)
        {
            part.CopyTo(all, used);
            used += part.Length;
        }

        return all;
    }

    /// <summary>A tag and the number that follows it.</summary>
    private static ByteString Field(int field, WireFormat.WireType type, Action<CodedOutputStream> writeNumber)
    {
        var buffer = new byte[16];
        using var output = new CodedOutputStream(buffer);
        output.WriteTag(field, type);
        writeNumber(output);
        return ByteString.CopyFrom(buffer, 0, (int)output.Position);
    }
}
