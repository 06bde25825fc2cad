using System.Buffers.Binary;
using Actors.Contracts.Log;
using Actors.Server.Hosting;
using Actors.Server.RegionLog;
using Actors.Server.Serialization;
using Microsoft.Win32.SafeHandles;

namespace Actors.Server.Storage;

/// <summary>The last row of the log that this server has stored.</summary>
/// <param name="LogId">The persistence id of the log's rows.</param>
/// <param name="Index">The index of its last event.</param>
/// <param name="Fingerprint">Of its last event: tells the row from another one with the same number.</param>
/// <param name="At">When it was stored.</param>
internal sealed record WitnessedRow(string LogId, long RowNr, ulong Index, ulong Fingerprint, DateTimeOffset At);

/// <summary>
/// A small file outside the database that tells which row was stored last, so that a database that lost its end (a deleted write-ahead log, an old backup)
/// is noticed. A row is recorded after it is durable and before it is acknowledged. The file itself is written without waiting for the disk, which costs microseconds:
/// it outlives a killed process; after a power loss it may be some seconds old, and then less is noticed, but never a loss that did not happen.
/// </summary>
internal sealed class LogWitness : IDisposable
{
    /// <summary>Two rows by turns, so that one that is cut off leaves the one before.</summary>
    private const int SlotSize = 512;

    private const int LostSlot = 2;

    private readonly SafeFileHandle _file;

    private LogWitness(SafeFileHandle file) => _file = file;

    /// <summary>Where the witness of a storage lies.</summary>
    public static string FileOf(StorageOptions storage, string dataDir)
    {
        if (storage.Kind == StorageKind.Sqlite)
            return StorageSetup.SqliteFile(storage, dataDir) + "-witness";
        if (storage.Kind == StorageKind.Raft)
            return Path.Combine(Raft.RaftNode.FolderOf(dataDir), "witness");
        var name = string.Concat(PostgreSqlDatabase.NameOf(storage).Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' ? c : '_'));
        return Path.Combine(dataDir, "server", $"postgresql-{name}-witness");
    }

    /// <summary>Opens the witness of a storage, to record rows.</summary>
    /// <exception cref="StorageException">The file can't be written.</exception>
    public static LogWitness Open(StorageOptions storage, string dataDir)
    {
        var file = FileOf(storage, dataDir);
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(file))!);
            return new LogWitness(File.OpenHandle(file, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StorageException($"Cannot write {file}: {e.Message}", e);
        }
    }

    /// <summary>The last row that was recorded; null when there is none, or none that can be read.</summary>
    public WitnessedRow? Read()
    {
        var (one, other) = (ReadSlot(0), ReadSlot(1));
        return other is null || one?.RowNr > other.RowNr ? one : other;
    }

    /// <summary>The last index that was lost, and accepted as lost; 0: none was.</summary>
    public ulong LostIndex => ReadSlot(LostSlot)?.Index ?? 0;

    /// <summary>Records a row that is durable.</summary>
    /// <exception cref="IOException">It can't be written: what was recorded before stays.</exception>
    public void Record(string logId, long rowNr, LogBatch batch, DateTimeOffset now) =>
        Write(new WitnessedRow(logId, rowNr, batch.LastIndex, FingerprintOf(batch), now), (int)(rowNr & 1));

    /// <summary>Forgets what was recorded, because the database is right, but for the last index that was lost.</summary>
    public void AcceptLoss()
    {
        if (Read() is { } lost && lost.Index > LostIndex)
            Write(lost, LostSlot);
        RandomAccess.Write(_file, new byte[2 * SlotSize], 0);
    }

    /// <summary>What tells a row from another one with its number.</summary>
    public static ulong FingerprintOf(LogBatch batch) => Fingerprint.Of(batch.Events[^1]);

    public void Dispose() => _file.Dispose();

    private WitnessedRow? ReadSlot(int number)
    {
        Span<byte> slot = stackalloc byte[SlotSize];
        return RandomAccess.Read(_file, slot, number * SlotSize) == SlotSize ? Parse(slot) : null;
    }

    private void Write(WitnessedRow row, int number)
    {
        using var w = new ByteWriter(SlotSize);
        w.Text(row.LogId);
        w.Signed(row.RowNr);
        w.Unsigned(row.Index);
        w.Unsigned(row.Fingerprint);
        w.Signed(row.At.ToUnixTimeMilliseconds());
        var bytes = w.ToCheckedArray();
        Span<byte> slot = stackalloc byte[SlotSize];
        slot.Clear();
        BinaryPrimitives.WriteUInt16LittleEndian(slot, checked((ushort)bytes.Length));
        bytes.CopyTo(slot[2..]);
        RandomAccess.Write(_file, slot, number * SlotSize);
    }

    private static WitnessedRow? Parse(ReadOnlySpan<byte> slot)
    {
        var length = BinaryPrimitives.ReadUInt16LittleEndian(slot);
        if (length is 0 or > SlotSize - 2)
            return null;
        try
        {
            var r = ByteReader.Checked(slot.Slice(2, length), "the witness of the region's log");
            return new WitnessedRow(r.Text(), r.Signed(), r.Unsigned(), r.Unsigned(), DateTimeOffset.FromUnixTimeMilliseconds(r.Signed()));
        }
        catch (InvalidDataException)
        {
            // Cut off while it was written: the other slot has the row before.
            return null;
        }
    }
}
