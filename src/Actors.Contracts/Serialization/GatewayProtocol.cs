using System.Buffers.Binary;
using System.Text;
using System.Text.Json;
using Actors.Contracts.Queries;

namespace Actors.Contracts.Serialization;

/// <summary>
/// How .NET services talk to a region over Akka, without being part of its cluster: they send an <see cref="IRegionCommand"/> or a
/// <see cref="RegionQuery"/> to <see cref="ActorPath"/> on any server and get an <see cref="ICommandReply"/> or an <see cref="IQueryAnswer"/>.
/// Messages are the JSON of <see cref="Manifests"/>; no other types are read.
/// </summary>
public static class GatewayProtocol
{
    /// <summary>The actor that answers on every server.</summary>
    public const string ActorPath = "/user/region";

    /// <summary>The number of the messages' serializer on the wire.</summary>
    public const int SerializerId = 1410;

    /// <summary>
    /// Akka setting for the time after which a silent remote system is quarantined. By default, a region or a service that was cut off for two days
    /// would be refused for another five days unless it is restarted.
    /// </summary>
    public const string AllowLongSilence = "akka.remote.quarantine-after-silence = 3650d";

    /// <summary>The largest message to a server, in bytes: 10 MiB, as for a job sent over HTTP.</summary>
    public const int MaxRequestBytes = 10 * 1024 * 1024;

    /// <summary>The manifest of a message that contains another one with the sender's token.</summary>
    public const string WithToken = "with-token/1";

    /// <summary>As <see cref="WithToken"/>, for tokens of more than 255 bytes, such as those of tasks.</summary>
    public const string WithLongToken = "with-token/2";

    /// <summary>The header that names the type of an answer sent over HTTP.</summary>
    public const string HttpTypeHeader = "X-Actors-Type";

    // A parameter that is missing in the JSON is an error here, and null for the log, whose old events lack newer ones.
    private static readonly ContractsJson Strict = new(new JsonSerializerOptions(ContractsJson.Default.Options) { RespectRequiredConstructorParameters = true });

    /// <summary>Reads what a service sent.</summary>
    /// <param name="manifest">The manifest that came with it.</param>
    /// <param name="payload">Its JSON.</param>
    /// <returns>The command or query; an <see cref="UnreadableRequest"/> that says what is wrong with it, so that the sender gets an answer.</returns>
    public static object ReadRequest(string manifest, ReadOnlySpan<byte> payload)
    {
        if (payload.Length > MaxRequestBytes)
            return new UnreadableRequest($"The message has {payload.Length} bytes. The limit is {MaxRequestBytes} bytes.");
        if (manifest is WithToken or WithLongToken)
            return ReadWithToken(payload, isLong: manifest == WithLongToken);
        if (Manifests.TypeOf(manifest) is not { } type)
            return new UnreadableRequest($"This server does not know messages of type \"{manifest}\". It may be older than the sender.");
        if (!type.IsAssignableTo(typeof(IRegionCommand)) && !type.IsAssignableTo(typeof(RegionQuery)))
            return new UnreadableRequest($"\"{manifest}\" is neither a command nor a query.");
        try
        {
            return JsonSerializer.Deserialize(payload, Strict.GetTypeInfo(type)!) ?? new UnreadableRequest($"The message \"{manifest}\" is null.");
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or FormatException or ArgumentException)
        {
            return new UnreadableRequest($"The message \"{manifest}\" is not valid: {e.Message}");
        }
    }

    /// <summary>The manifest of what <see cref="Write"/> writes.</summary>
    public static string ManifestOf(RequestWithToken request) => Encoding.UTF8.GetByteCount(request.Token) > byte.MaxValue ? WithLongToken : WithToken;

    /// <summary>Writes a command or a query with the sender's token.</summary>
    public static byte[] Write(RequestWithToken request)
    {
        var token = Encoding.UTF8.GetBytes(request.Token);
        var type = Encoding.UTF8.GetBytes(Manifests.Of(request.Message));
        byte[] length = token.Length switch
        {
            > ushort.MaxValue => throw new ArgumentException($"Expected a token of at most {ushort.MaxValue} characters, found {token.Length}.", nameof(request)),
            > byte.MaxValue => [(byte)(token.Length >> 8), (byte)token.Length],
            _ => [(byte)token.Length],
        };
        return [.. length, .. token, (byte)type.Length, .. type, .. Manifests.Write(request.Message)];
    }

    // The token and the manifest of the message each follow their length: one byte, or two for a long token.
    private static object ReadWithToken(ReadOnlySpan<byte> payload, bool isLong)
    {
        if (!TryReadText(ref payload, isLong, out var token) || !TryReadText(ref payload, isLong: false, out var manifest) || manifest is WithToken or WithLongToken)
            return new UnreadableRequest("The message with a token is not complete.");
        var message = ReadRequest(manifest, payload);
        return message is UnreadableRequest ? message : new RequestWithToken(token, message);
    }

    private static bool TryReadText(ref ReadOnlySpan<byte> payload, bool isLong, out string text)
    {
        text = "";
        var start = isLong ? 2 : 1;
        if (payload.Length < start)
            return false;
        var end = start + (isLong ? BinaryPrimitives.ReadUInt16BigEndian(payload) : payload[0]);
        if (payload.Length < end)
            return false;
        text = Encoding.UTF8.GetString(payload[start..end]);
        payload = payload[end..];
        return true;
    }

    /// <summary>Whether a type is an answer to services.</summary>
    public static bool IsAnswer(Type? type) => type is not null && (type.IsAssignableTo(typeof(ICommandReply)) || type.IsAssignableTo(typeof(IQueryAnswer)));

    /// <summary>Reads what a server answered.</summary>
    /// <param name="manifest">The manifest that came with it.</param>
    /// <param name="payload">Its JSON.</param>
    /// <returns>The reply or answer; a <see cref="CommandRefused"/> when a newer server sent a type that is not known here.</returns>
    public static object ReadAnswer(string manifest, ReadOnlySpan<byte> payload) => IsAnswer(Manifests.TypeOf(manifest))
        ? Manifests.Read(manifest, payload)
        : new CommandRefused(RefusalKind.Invalid, $"The server answered with a message of type \"{manifest}\", which this version of the client does not know.");
}

/// <summary>A message that could not be read.</summary>
/// <param name="Reason">Why not.</param>
public sealed record UnreadableRequest(string Reason);

/// <summary>A command or a query with the token of its sender.</summary>
/// <param name="Token">The secret ID.</param>
/// <param name="Message">The command or query.</param>
public sealed record RequestWithToken(string Token, object Message)
{
    /// <summary>The message without the token, so that the token does not get into logs.</summary>
    public override string ToString() => Message.ToString() ?? "";
}
