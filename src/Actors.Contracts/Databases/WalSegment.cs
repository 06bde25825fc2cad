using System.Buffers.Binary;
using System.Globalization;
using System.IO.Compression;
using System.Text.RegularExpressions;

namespace Actors.Contracts.Databases;

/// <summary>What the name and the first bytes of a file of PostgreSQL's write-ahead log say about it.</summary>
internal sealed partial record WalSegment(uint Timeline, ulong System, long Number, uint Size)
{
    /// <summary>The length of the header of a segment's first page.</summary>
    public const int HeaderBytes = 40;

    private const uint SmallestSize = 1 << 20;

    /// <summary>The name that PostgreSQL gives it.</summary>
    public string Name => string.Create(CultureInfo.InvariantCulture, $"{Timeline:X8}{Position >> 32:X8}{(uint)Position / Size:X8}");

    /// <summary>Where it begins in the log, in bytes.</summary>
    public long Position => Number * Size;

    public static bool IsName(string name) => NamePattern().IsMatch(name);

    /// <returns>Null: it is no segment, or one that was renamed for later use and still has its earlier content.</returns>
    public static WalSegment? Read(string name, ReadOnlySpan<byte> header) =>
        IsName(name) && Read(uint.Parse(name[..8], NumberStyles.HexNumber, CultureInfo.InvariantCulture), header) is { } found && found.Name == name
            ? found
            : null;

    /// <summary>The same for a segment of a line. Its header may name an earlier timeline.</summary>
    public static WalSegment? ReadOfLine(string line, ReadOnlySpan<byte> header) =>
        Read(uint.Parse(line[^8..], NumberStyles.HexNumber, CultureInfo.InvariantCulture), header);

    /// <summary>Reads the header of a gzipped segment, and leaves the stream at its start.</summary>
    /// <returns>Nothing if it is damaged.</returns>
    public static byte[] ReadHeader(Stream gzipped)
    {
        try
        {
            using var plain = new GZipStream(gzipped, CompressionMode.Decompress, leaveOpen: true);
            var header = new byte[HeaderBytes];
            return header[..plain.ReadAtLeast(header, header.Length, throwOnEndOfStream: false)];
        }
        catch (InvalidDataException)
        {
            return [];
        }
        finally
        {
            gzipped.Position = 0;
        }
    }

    public static bool IsOfGeneration(string line, long generation) =>
        line.StartsWith(string.Create(CultureInfo.InvariantCulture, $"{generation}-"), StringComparison.Ordinal);

    /// <summary>The line with the same database system and timeline in another generation.</summary>
    public static string WithGeneration(string line, long generation) => string.Create(CultureInfo.InvariantCulture, $"{generation}-{line.Split('-', 2)[1]}");

    public string LineIn(long generation) => string.Create(CultureInfo.InvariantCulture, $"{generation}-{System:x16}-{Timeline:x8}");

    private static WalSegment? Read(uint timeline, ReadOnlySpan<byte> header)
    {
        if (header.Length < HeaderBytes) return null;
        var position = BinaryPrimitives.ReadInt64LittleEndian(header[8..]);
        var size = BinaryPrimitives.ReadUInt32LittleEndian(header[32..]);
        if (size < SmallestSize || !uint.IsPow2(size) || position < 0) return null;
        return new WalSegment(timeline, BinaryPrimitives.ReadUInt64LittleEndian(header[24..]), position / size, size);
    }

    [GeneratedRegex(@"^[0-9A-F]{24}\z")]
    private static partial Regex NamePattern();
}
