using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Actors.Machine;
using Actors.Server.Storage.Raft;

namespace Actors.Server.Storage;

/// <summary>Backups in the form of Nomad's snapshots, so that its tools can check them: a gzipped tar with the state (see <see cref="SnapshotFile"/>), its description, and the checksums of both.</summary>
internal static class SnapshotArchive
{
    private const string Description = "meta.json";
    private const string State = "state.bin";
    private const string Checksums = "SHA256SUMS";
    private const int MaxTextBytes = 1 << 20;

    private static readonly byte[] GzipHead = [0x1f, 0x8b];

    /// <param name="state">What <see cref="SnapshotFile"/> wrote. It is read from its beginning.</param>
    /// <param name="saved">What it is.</param>
    /// <param name="term">The region's term.</param>
    public static void Write(Stream target, Stream state, RaftSnapshot saved, long term, DateTimeOffset now)
    {
        var description = Encoding.UTF8.GetBytes(new JsonObject
        {
            ["Version"] = 1,
            ["ID"] = string.Create(CultureInfo.InvariantCulture, $"{term}-{saved.LastIndex}-{now.ToUnixTimeMilliseconds()}"),
            ["Index"] = saved.LastIndex,
            ["Term"] = term,
            ["Peers"] = "",
            ["Configuration"] = new JsonObject { ["Servers"] = new JsonArray() },
            ["ConfigurationIndex"] = 0,
            ["Size"] = saved.Bytes,
        }.ToJsonString());
        state.Position = 0;
        using var gzip = new GZipStream(target, CompressionLevel.Fastest, leaveOpen: true);
        using var archive = new TarWriter(gzip, TarEntryFormat.Ustar, leaveOpen: true);
        Add(Description, new MemoryStream(description));
        Add(State, state);
        Add(Checksums, new MemoryStream(Encoding.ASCII.GetBytes($"{Convert.ToHexStringLower(SHA256.HashData(description))}  {Description}\n{saved.Sha256}  {State}\n")));

        void Add(string name, Stream content) =>
            archive.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, name) { DataStream = content, Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite, ModificationTime = now });
    }

    /// <summary>Reads the state of a backup: of an archive, or as earlier releases wrote it.</summary>
    /// <param name="limit">Bytes of the state at most.</param>
    /// <exception cref="InvalidDataException">It is damaged, too large, or no backup.</exception>
    /// <exception cref="EndOfStreamException">It is cut off.</exception>
    public static LoadedSnapshot Load(Stream backup, long limit = long.MaxValue)
    {
        Span<byte> head = stackalloc byte[GzipHead.Length];
        var isArchive = backup.ReadAtLeast(head, head.Length, throwOnEndOfStream: false) == head.Length && head.SequenceEqual(GzipHead);
        backup.Position = 0;
        if (!isArchive) return SnapshotFile.Load(backup);
        using var state = Unpack(backup, limit);
        return SnapshotFile.Load(state);
    }

    /// <summary>Unpacks the state into a temporary file, because it is read by positions and may be larger than the memory.</summary>
    /// <exception cref="InvalidDataException">It is damaged, or larger than the limit in bytes.</exception>
    private static FileStream Unpack(Stream backup, long limit)
    {
        var file = PrivateFiles.Create(Path.Combine(Path.GetTempPath(), $"actors-state-{Guid.NewGuid():N}"), FileMode.CreateNew, FileOptions.DeleteOnClose);
        try
        {
            var expected = "";
            using var gzip = new GZipStream(backup, CompressionMode.Decompress, leaveOpen: true);
            using var archive = new TarReader(gzip);
            while (archive.GetNextEntry() is { } entry)
            {
                if (entry is not { DataStream: { } content }) continue;
                var isState = entry.Name == State;
                var most = isState ? limit : MaxTextBytes;
                if (entry.Length > most) throw new InvalidDataException($"{entry.Name} has {entry.Length} bytes, at most {most} are accepted");
                if (isState) content.CopyTo(file);
                else if (entry.Name == Checksums) expected = new StreamReader(content).ReadToEnd();
                else if (entry.Name == Description) ThrowIfOfNomad(content);
            }

            file.Position = 0;
            var found = Convert.ToHexStringLower(SHA256.HashData(file));
            if (!expected.Split('\n').Contains($"{found}  {State}")) throw new InvalidDataException($"{Checksums} has no line for the {file.Length} bytes of {State}");
            file.Position = 0;
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    // Nomad's description lists its servers, each with a suffrage. Ours lists none.
    private static void ThrowIfOfNomad(Stream description)
    {
        if (new StreamReader(description).ReadToEnd().Contains("\"Suffrage\"", StringComparison.Ordinal))
            throw new InvalidDataException("it is a snapshot of HashiCorp Nomad, which Actors cannot read. Submit the job files again instead");
    }
}
