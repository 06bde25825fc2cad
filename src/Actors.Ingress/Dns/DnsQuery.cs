using System.Buffers.Binary;
using System.Text;

namespace Actors.Ingress.Dns;

/// <summary>Types of DNS records (RFC 1035, 2782, 3596, 6891).</summary>
public enum DnsType : ushort
{
    A = 1,
    Ns = 2,
    Cname = 5,
    Soa = 6,
    Ptr = 12,
    Txt = 16,
    Aaaa = 28,
    Srv = 33,
    Opt = 41,
    Axfr = 252,
    Any = 255,
}

/// <summary>The result of a DNS request.</summary>
public enum DnsStatus : byte
{
    NoError = 0,
    FormatError = 1,
    ServerFailure = 2,
    NoSuchName = 3,
    NotImplemented = 4,
    Refused = 5,
}

/// <summary>A question to a DNS server.</summary>
/// <param name="Id">Chosen by the caller.</param>
/// <param name="Operation">0: a standard query.</param>
/// <param name="RecursionDesired">The caller wants names of other zones as well.</param>
/// <param name="Name">Without a dot at the end; "" is the root.</param>
/// <param name="Type">Which records.</param>
/// <param name="Class">1: the internet.</param>
/// <param name="PayloadSize">How many bytes the caller accepts over UDP; null: it knows no EDNS.</param>
public sealed record DnsQuery(ushort Id, int Operation, bool RecursionDesired, string Name, DnsType Type, ushort Class, int? PayloadSize)
{
    private const int HeaderLength = 12;
    private const int MaxNameLength = 255;
    private const int PointerBits = 0xC0;
    private const char OtherDot = '\uFF0E';

    /// <summary>Reads a request with one question.</summary>
    /// <returns>Null: it is none.</returns>
    public static DnsQuery? Read(ReadOnlySpan<byte> message)
    {
        if (message.Length < HeaderLength) return null;
        var flags = BinaryPrimitives.ReadUInt16BigEndian(message[2..]);
        var isAnswer = (flags & 0x8000) != 0;
        if (isAnswer || BinaryPrimitives.ReadUInt16BigEndian(message[4..]) != 1) return null;

        var at = HeaderLength;
        if (ReadName(message, ref at) is not { } name || at + 4 > message.Length) return null;
        var type = (DnsType)BinaryPrimitives.ReadUInt16BigEndian(message[at..]);
        var recordClass = BinaryPrimitives.ReadUInt16BigEndian(message[(at + 2)..]);
        at += 4;
        var records = BinaryPrimitives.ReadUInt16BigEndian(message[6..]) + BinaryPrimitives.ReadUInt16BigEndian(message[8..]) + BinaryPrimitives.ReadUInt16BigEndian(message[10..]);
        return new DnsQuery(BinaryPrimitives.ReadUInt16BigEndian(message), (flags >> 11) & 0xF, (flags & 0x100) != 0, name, type, recordClass, PayloadSizeOf(message, at, records));
    }

    private static string? ReadName(ReadOnlySpan<byte> message, ref int at)
    {
        var name = new StringBuilder();
        while (at < message.Length)
        {
            int length = message[at++];
            if (length == 0) return name.ToString();

            // The first name of a message has nothing that it could point to.
            if ((length & PointerBits) != 0 || at + length > message.Length || name.Length + length > MaxNameLength) return null;
            if (name.Length > 0) name.Append('.');

            // A dot within a label does not separate labels. Such names are of other zones, and are passed on as they came.
            name.Append(Encoding.Latin1.GetString(message.Slice(at, length)).Replace('.', OtherDot));
            at += length;
        }

        return null;
    }

    private static int? PayloadSizeOf(ReadOnlySpan<byte> message, int at, int records)
    {
        for (var i = 0; i < records; i++)
        {
            while (at < message.Length && message[at] != 0)
            {
                if ((message[at] & PointerBits) != 0)
                {
                    at++;
                    break;
                }

                at += message[at] + 1;
            }

            at++;
            if (at + 10 > message.Length) return null;
            if ((DnsType)BinaryPrimitives.ReadUInt16BigEndian(message[at..]) == DnsType.Opt) return BinaryPrimitives.ReadUInt16BigEndian(message[(at + 2)..]);
            at += 10 + BinaryPrimitives.ReadUInt16BigEndian(message[(at + 8)..]);
        }

        return null;
    }
}
