using System.Buffers.Binary;
using System.Text;

namespace Actors.Ingress.Dns;

/// <summary>Writes a DNS answer, with compressed names. What does not fit is left out: if it is an answer, the caller is told to ask again over TCP.</summary>
/// <param name="buffer">Where to.</param>
/// <param name="limit">How many bytes the caller accepts.</param>
/// <param name="ttl">How many seconds a caller may remember a record.</param>
public ref struct DnsWriter(Span<byte> buffer, int limit, uint ttl)
{
    private const int HeaderLength = 12;
    private const int OptLength = 11;
    private const int MaxLabel = 63;
    private const ushort Internet = 1;
    private const ushort IsAnswer = 0x8000;
    private const ushort IsAuthoritative = 0x400;
    private const ushort IsTruncated = 0x200;
    private const ushort CanRecurse = 0x80;

    private readonly Span<byte> _buffer = buffer[..Math.Min(buffer.Length, limit)];
    private readonly Dictionary<string, int> _names = new(StringComparer.OrdinalIgnoreCase);
    private int _at;

    /// <summary>Writes the answer to a question.</summary>
    /// <param name="payloadSize">How many bytes this server accepts over UDP.</param>
    /// <returns>Its length.</returns>
    public int Write(DnsQuery query, DnsAnswer answer, int payloadSize)
    {
        _at = HeaderLength;
        _ = TryName(query.Name) && TryWord((ushort)query.Type) && TryWord(query.Class);
        var end = _buffer.Length - (query.PayloadSize is null ? 0 : OptLength);
        var answers = WriteAll(answer.Answers, end);
        var isCut = answers < answer.Answers.Count;
        var authorities = isCut ? 0 : WriteAll(answer.Authorities, end);
        var additional = isCut ? 0 : WriteAll(answer.Additional, end);
        if (query.PayloadSize is not null)
        {
            _buffer[_at++] = 0;
            _ = TryWord((ushort)DnsType.Opt) && TryWord((ushort)payloadSize) && TryWord(0) && TryWord(0) && TryWord(0);
            additional++;
        }

        var flags = IsAnswer | IsAuthoritative | CanRecurse | (query.Operation << 11) | (query.RecursionDesired ? 0x100 : 0) | (isCut ? IsTruncated : 0) | (int)answer.Status;
        ReadOnlySpan<ushort> header = [query.Id, (ushort)flags, 1, (ushort)answers, (ushort)authorities, (ushort)additional];
        for (var i = 0; i < header.Length; i++) BinaryPrimitives.WriteUInt16BigEndian(_buffer[(2 * i)..], header[i]);
        return _at;
    }

    private int WriteAll(IReadOnlyList<DnsRecord> records, int end)
    {
        for (var i = 0; i < records.Count; i++)
        {
            var begun = _at;
            if (TryRecord(records[i]) && _at <= end) continue;
            _at = begun;
            Forget(begun);
            return i;
        }

        return records.Count;
    }

    private bool TryRecord(DnsRecord record)
    {
        if (!TryName(record.Name) || !TryWord((ushort)record.Type) || !TryWord(Internet) || !TryNumber(ttl) || !TryWord(0)) return false;
        var data = _at;
        var isWritten = record switch
        {
            AddressRecord address => TryBytes(address.Address.GetAddressBytes()),
            NameRecord name => TryName(name.Target),
            ServiceRecord service => TryWord(1) && TryWord(service.Weight) && TryWord(service.Port) && TryName(service.Target, compress: false),
            TextRecord text => TryText(text.Text),

            // The numbers are: serial, refresh, retry, expire, and the time for which a caller may remember what does not exist.
            AuthorityRecord zone => TryName($"ns.{zone.Name}") && TryName($"hostmaster.{zone.Name}") && TryNumber(1) && TryNumber(3600) && TryNumber(600) && TryNumber(86400) && TryNumber(0),
            _ => throw new ArgumentException($"{record.GetType().Name} can't be written", nameof(record)),
        };
        if (isWritten) BinaryPrimitives.WriteUInt16BigEndian(_buffer[(data - 2)..], (ushort)(_at - data));
        return isWritten;
    }

    private bool TryText(string text)
    {
        // One record holds several pieces of up to 255 bytes.
        foreach (var piece in Encoding.UTF8.GetBytes(text).Chunk(byte.MaxValue))
        {
            if (!TryBytes([(byte)piece.Length, .. piece])) return false;
        }

        return text.Length > 0 || TryBytes([0]);
    }

    private bool TryName(string name, bool compress = true)
    {
        while (name.Length > 0)
        {
            if (compress && _names.TryGetValue(name, out var known)) return TryWord((ushort)(0xC000 | known));
            if (_at < 0x4000) _names.TryAdd(name, _at);
            var dot = name.IndexOf('.', StringComparison.Ordinal);
            var label = Encoding.Latin1.GetBytes(dot < 0 ? name : name[..dot]);
            if (label.Length is 0 or > MaxLabel || !TryBytes([(byte)label.Length, .. label])) return false;
            name = dot < 0 ? "" : name[(dot + 1)..];
        }

        return TryBytes([0]);
    }

    private readonly void Forget(int from)
    {
        foreach (var name in _names.Where(n => n.Value >= from).Select(n => n.Key).ToList()) _names.Remove(name);
    }

    private bool TryWord(ushort value)
    {
        if (_at + 2 > _buffer.Length) return false;
        BinaryPrimitives.WriteUInt16BigEndian(_buffer[_at..], value);
        _at += 2;
        return true;
    }

    private bool TryNumber(uint value) => TryWord((ushort)(value >> 16)) && TryWord((ushort)value);

    private bool TryBytes(scoped ReadOnlySpan<byte> bytes)
    {
        if (!bytes.TryCopyTo(_buffer[_at..])) return false;
        _at += bytes.Length;
        return true;
    }
}
