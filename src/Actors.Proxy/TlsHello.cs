using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Actors.Proxy;

/// <summary>Reads for which host a TLS connection is, and leaves all of its bytes for whoever takes the connection.</summary>
internal static class TlsHello
{
    public const int MaxLength = 16 * 1024;

    private const int RecordHeader = 5;
    private const int Handshake = 22;
    private const int ClientHello = 1;
    private const int ServerName = 0;
    private const int Protocols = 16;

    // Some greetings come in two packets.
    private static readonly TimeSpan NextPacket = TimeSpan.FromMilliseconds(5);

    /// <summary>How long a caller may take for its greeting.</summary>
    public static TimeSpan Patience { get; } = TimeSpan.FromSeconds(10);

    /// <summary>By this a caller learns that there is no such host (RFC 6066): a fatal alert <c>unrecognized_name</c>.</summary>
    public static ReadOnlyMemory<byte> UnknownHost { get; } = new byte[] { 21, 3, 3, 0, 2, 2, 112 };

    /// <param name="isTrusted">The caller is a proxy that may first say, by the PROXY protocol, for whom it calls.</param>
    /// <returns>
    /// The host in lower case ("": the caller does not say, or speaks something else), the length of the PROXY protocol's header before the greeting, and whom it names.
    /// </returns>
    /// <exception cref="SocketException">The caller left.</exception>
    /// <exception cref="OperationCanceledException">The caller says nothing.</exception>
    /// <exception cref="InvalidDataException">The header has no end.</exception>
    public static async Task<(string Host, int Header, IPEndPoint? Caller)> ReadHostAsync(Socket connection, bool isTrusted)
    {
        using var deadline = new CancellationTokenSource(Patience);
        var buffer = new byte[MaxLength];
        while (true)
        {
            var length = await connection.ReceiveAsync(buffer, SocketFlags.Peek, deadline.Token).ConfigureAwait(false);
            var (header, caller) = (0, (IPEndPoint?)null);
            if (isTrusted) header = FirstBytes.LengthOf(buffer.AsSpan(0, length), out caller);
            if (length == 0) return ("", 0, null);
            if (header >= 0 && HostOf(buffer.AsSpan(header, length - header)) is { } host) return (host, header, caller);
            await Task.Delay(NextPacket, deadline.Token).ConfigureAwait(false);
        }
    }

    /// <returns>"": there is none; null: more bytes are needed.</returns>
    internal static string? HostOf(ReadOnlySpan<byte> bytes)
    {
        if (!TryFind(bytes, ServerName, out var names)) return null;

        // A list with one entry: its length, the kind of name, and the name with its length.
        return names.Length > 5 && names[2] == 0 ? Encoding.ASCII.GetString(names[5..]).ToLowerInvariant() : "";
    }

    /// <summary>Whether the caller offers exactly one application protocol; null: more bytes are needed.</summary>
    public static bool? OffersOnly(ReadOnlySpan<byte> bytes, ReadOnlySpan<byte> protocol) =>
        TryFind(bytes, Protocols, out var list) ? list.Length > 3 && list[3..].SequenceEqual(protocol) : null;

    /// <param name="extension">Empty: there is none.</param>
    /// <returns>False: more bytes are needed.</returns>
    private static bool TryFind(ReadOnlySpan<byte> bytes, int type, out ReadOnlySpan<byte> extension)
    {
        extension = [];
        if (bytes.Length > 0 && bytes[0] != Handshake) return true;
        if (bytes.Length < RecordHeader) return false;
        var length = RecordHeader + BinaryPrimitives.ReadUInt16BigEndian(bytes[3..]);
        if (length > MaxLength) return true;
        if (bytes.Length < length) return false;

        // After the type, the length, the version and 32 random bytes come three lists: the session, the ciphers and the compressions.
        var rest = bytes[RecordHeader..length];
        if (rest.Length < 38 || rest[0] != ClientHello) return true;
        rest = rest[38..];
        if (TrySkip(ref rest, 1) && TrySkip(ref rest, 2) && TrySkip(ref rest, 1) && rest.Length >= 2) extension = FromExtensions(rest[2..], type);
        return true;
    }

    private static ReadOnlySpan<byte> FromExtensions(ReadOnlySpan<byte> extensions, int wanted)
    {
        while (extensions.Length >= 4)
        {
            var (type, length) = (BinaryPrimitives.ReadUInt16BigEndian(extensions), BinaryPrimitives.ReadUInt16BigEndian(extensions[2..]));
            if (extensions.Length < 4 + length) return [];
            if (type == wanted) return extensions[4..(4 + length)];
            extensions = extensions[(4 + length)..];
        }

        return [];
    }

    private static bool TrySkip(ref ReadOnlySpan<byte> rest, int lengthSize)
    {
        if (rest.Length < lengthSize) return false;
        var length = lengthSize + (lengthSize == 1 ? rest[0] : BinaryPrimitives.ReadUInt16BigEndian(rest));
        if (rest.Length < length) return false;
        rest = rest[length..];
        return true;
    }
}
