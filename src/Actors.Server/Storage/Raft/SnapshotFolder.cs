using System.Globalization;
using Actors.Machine;
using Actors.Server.RegionLog;
using Actors.Server.Replica;

namespace Actors.Server.Storage.Raft;

/// <summary>The snapshots of a server. A file has its name only when it is complete and on the disk.</summary>
internal sealed class SnapshotFolder
{
    private const string Prefix = "snapshot-";
    private const string Unfinished = AtomicFile.Unfinished;

    private readonly string _folder;

    public SnapshotFolder(string folder)
    {
        _folder = folder;
        Directory.CreateDirectory(folder);
        foreach (var unfinished in Directory.EnumerateFiles(folder, $"{Prefix}*{Unfinished}").ToList())
            File.Delete(unfinished);
    }

    /// <summary>Stores a state.</summary>
    /// <exception cref="IOException">It can't be written.</exception>
    public RaftSnapshot Save(ReplicaVersion version, long raftTerm, LogPosition position, CancellationToken cancellationToken)
    {
        using var file = new AtomicFile(FileOf(version.RowNr));
        var snapshot = SnapshotFile.Write(file.Content, version, raftTerm, position, cancellationToken);
        file.Commit();
        return snapshot;
    }

    /// <summary>The latest snapshot that is whole; null: there is none.</summary>
    /// <param name="report">Hears of those that are damaged.</param>
    public LoadedSnapshot? LoadLatest(Action<string> report)
    {
        foreach (var row in Rows().OrderDescending())
        {
            try
            {
                return SnapshotFile.Load(FileOf(row));
            }
            catch (Exception e) when (e is InvalidDataException or EndOfStreamException or System.Text.Json.JsonException)
            {
                report($"{FileOf(row)} is damaged: {e.Message}");
            }
        }

        return null;
    }

    /// <summary>Reads some bytes of a snapshot, for another server.</summary>
    /// <returns>Null: it is not there (any more).</returns>
    public byte[]? ReadPart(long row, long offset, int most)
    {
        try
        {
            using var file = File.OpenHandle(FileOf(row), FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete);
            var bytes = new byte[(int)Math.Clamp(RandomAccess.GetLength(file) - offset, 0, most)];
            return bytes[..RandomAccess.Read(file, bytes, offset)];
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    /// <summary>Where a snapshot of another server is put together. It goes on where it was left; what was left of others is deleted.</summary>
    public string PartOf(RaftSnapshot snapshot)
    {
        var part = Path.Combine(_folder, $"{snapshot.Sha256}{Unfinished}");
        foreach (var other in Directory.EnumerateFiles(_folder, $"*{Unfinished}").Where(file => file != part && !Path.GetFileName(file).StartsWith(Prefix, StringComparison.Ordinal)).ToList())
            File.Delete(other);
        return part;
    }

    /// <summary>Makes a snapshot that was fetched one of this server's own.</summary>
    public void Keep(RaftSnapshot snapshot) => AtomicFile.Move(PartOf(snapshot), FileOf(snapshot.Row));

    /// <summary>Deletes the snapshots before a row.</summary>
    public void DeleteBefore(long row)
    {
        foreach (var old in Rows().Where(r => r < row).ToList())
            File.Delete(FileOf(old));
    }

    private IEnumerable<long> Rows() => Directory.EnumerateFiles(_folder, $"{Prefix}*")
        .Select(file => long.TryParse(Path.GetFileName(file).AsSpan(Prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var row) ? row : 0)
        .Where(row => row > 0);

    private string FileOf(long row) => Path.Combine(_folder, string.Create(CultureInfo.InvariantCulture, $"{Prefix}{row}"));
}
