using System.Data.Common;
using System.Globalization;
using Actors.Contracts;
using Actors.Contracts.Log;
using Actors.Contracts.Serialization;
using Actors.Server.Hosting;
using Actors.Server.RegionLog;
using Actors.Server.Serialization;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace Actors.Server.Storage;

/// <summary>
/// Looks, before a server starts, whether its database still has everything that was acknowledged: the rows that the server is going to read are whole and without
/// gaps, and the last one that <see cref="LogWitness"/> saw is among them. A region that silently went back in time would stop jobs that run and start jobs that were stopped.
/// </summary>
internal sealed class StorageCheck
{
    private readonly StorageOptions _storage;
    private readonly string _dataDir;
    private readonly RegionLogOptions _log;
    private readonly string _place;

    /// <param name="storage">The database.</param>
    /// <param name="log">Names the rows.</param>
    public StorageCheck(StorageOptions storage, string dataDir, RegionLogOptions log)
    {
        (_storage, _dataDir, _log) = (storage, dataDir, log);
        _place = storage.Kind == StorageKind.Sqlite ? StorageSetup.SqliteFile(storage, dataDir) : PostgreSqlDatabase.Describe(storage);
    }

    /// <summary>Where accepted losses are recorded.</summary>
    public static string RecordFile(string dataDir) => Path.Combine(dataDir, "server", "data-loss.log");

    /// <summary>Checks the database.</summary>
    /// <param name="acceptLoss">Go on with what is there: what is missing is recorded in <see cref="RecordFile"/>, damaged rows and those after them are set aside.</param>
    /// <returns>What was lost and accepted, for people; null when nothing is missing.</returns>
    /// <exception cref="StorageException">Something is missing or damaged; the message says what, what is left, and what can be done.</exception>
    public string? Run(bool acceptLoss)
    {
        try
        {
            if (_storage.Kind == StorageKind.Sqlite)
                Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(_place))!);
            using var connection = Connect();
            connection.Open();
            return Run(connection, acceptLoss);
        }
        catch (SqliteException e) when (StorageFault.IsDamage(e))
        {
            throw new StorageException(
                $"""
                The database {_place} is damaged: {e.Message}
                Restore it from a backup (region.db and, if there is one, region.db-wal) and start again with -accept-data-loss, which records what the backup lacks.
                Without a backup, save what is readable: sqlite3 region.db .recover | sqlite3 recovered.db, put recovered.db in its place, and start with -accept-data-loss.
                """,
                e);
        }
        catch (NpgsqlException e) when (e is not PostgresException && !acceptLoss)
        {
            // The server waits for its database anyway; the log's writer compares again when it is there.
            return null;
        }
        catch (DbException e)
        {
            throw new StorageException($"The log of region {_log.Region} cannot be checked in {_place}: {StorageFault.Describe(e)}", e);
        }
    }

    /// <summary>Whether the database has the region already.</summary>
    /// <returns>Null: the database does not answer.</returns>
    /// <exception cref="StorageException">It refuses to answer.</exception>
    public bool? HasRegion()
    {
        if (_storage.Kind == StorageKind.Sqlite && !File.Exists(_place))
            return false;
        try
        {
            using var connection = Connect();
            connection.Open();
            if (!HasTables(connection))
                return false;
            using var row = Command(connection, "SELECT sequence_number FROM journal WHERE persistence_id = @id LIMIT 1", ("@id", _log.LogPersistenceId));
            using var snapshot = Command(connection, "SELECT sequence_number FROM snapshot WHERE persistence_id = @id LIMIT 1", ("@id", _log.SnapshotPersistenceId));
            return row.ExecuteScalar() is long || snapshot.ExecuteScalar() is long;
        }
        catch (NpgsqlException e) when (e is not PostgresException)
        {
            return null;
        }
        catch (DbException e)
        {
            throw new StorageException($"Cannot read {_place}: {StorageFault.Describe(e)}", e);
        }
    }

    /// <summary>What a log that ends before the witnessed row has lost; null when it has the row.</summary>
    public static string? MissingEnd(WitnessedRow? witnessed, string logId, long lastRow, ulong lastIndex) => witnessed is { } row && row.LogId == logId && lastRow < row.RowNr
        ? string.Create(CultureInfo.InvariantCulture, $"indexes {lastIndex + 1} to {row.Index} are missing: index {row.Index} was stored at {row.At:yyyy-MM-dd HH:mm:ss} UTC")
        : null;

    private DbConnection Connect() => _storage.Kind == StorageKind.Sqlite
        ? new SqliteConnection(new SqliteConnectionStringBuilder(_storage.ConnectionString ?? "") { DataSource = _place, Pooling = false }.ToString())
        : PostgreSqlDatabase.Connect(_storage);

    private string? Run(DbConnection connection, bool acceptLoss)
    {
        using var witness = LogWitness.Open(_storage, _dataDir);
        var witnessed = witness.Read();
        var (last, damage) = HasTables(connection) ? ReadRows(connection) : (null, null);
        var loss = damage
            ?? MissingEnd(witnessed, _log.LogPersistenceId, last?.RowNr ?? 0, last?.Batch.LastIndex ?? 0)
            ?? OtherHistory(connection, witnessed, last);
        if (loss is null)
            return null;

        var left = last is null
            ? "nothing is left"
            : string.Create(CultureInfo.InvariantCulture, $"everything up to index {last.Batch.LastIndex} is left (stored at {TimeOf(last.Batch):yyyy-MM-dd HH:mm:ss} UTC)");
        if (!acceptLoss)
        {
            throw new StorageException(
                $"""
                The log of region {_log.Region} has lost data in {_place}: {loss}; {left}.
                Usually a file was deleted, cut off, or replaced by an older copy. Choose one:
                  - Put the missing files back ({(_storage.Kind == StorageKind.Sqlite ? "region.db together with region.db-wal" : "the latest state of the database")}), and start again.
                  - Go on with what is left: start once with -accept-data-loss. Jobs are as they were at that time; submit later changes again. The loss is recorded in {RecordFile(_dataDir)}.
                """);
        }

        if (damage is not null)
            SetAside(connection, last ?? throw new StorageException($"The log of region {_log.Region} in {_place} cannot be repaired: {damage}, and nothing before it can be read. Restore a backup."));
        witness.AcceptLoss();
        if (last is not null)
            witness.Record(_log.LogPersistenceId, last.RowNr, last.Batch, _log.Time.GetUtcNow());
        Directory.CreateDirectory(Path.GetDirectoryName(RecordFile(_dataDir))!);
        File.AppendAllText(RecordFile(_dataDir), $"{_log.Time.GetUtcNow():O} accepted for region {_log.Region} in {_place}: {loss}; {left}\n");
        return $"{loss}; {left}";
    }

    private bool HasTables(DbConnection connection) => Command(
        connection,
        _storage.Kind == StorageKind.Sqlite ? "SELECT COUNT(*) FROM sqlite_master WHERE name IN ('journal', 'snapshot')" : "SELECT COUNT(*) FROM pg_tables WHERE schemaname = current_schema() AND tablename IN ('journal', 'snapshot')")
        .ExecuteScalar() is 2L;

    /// <summary>Reads the rows that a start reads: those since the latest snapshot. PostgreSQL has checksums of its own: there the last row is enough.</summary>
    /// <returns>The last good row, and what is wrong with the one after it.</returns>
    private (StoredRow? Last, string? Damage) ReadRows(DbConnection connection)
    {
        using var newest = Command(connection, "SELECT MAX(sequence_number) FROM journal WHERE persistence_id = @id", ("@id", _log.LogPersistenceId));
        using var snapshot = Command(connection, "SELECT MAX(sequence_number) FROM snapshot WHERE persistence_id = @id", ("@id", _log.SnapshotPersistenceId));
        var from = _storage.Kind == StorageKind.Sqlite ? snapshot.ExecuteScalar() : newest.ExecuteScalar();
        var first = from as long? ?? 0;
        using var rows = Command(connection, "SELECT sequence_number, message, manifest FROM journal WHERE persistence_id = @id AND sequence_number >= @from ORDER BY sequence_number", ("@id", _log.LogPersistenceId), ("@from", first));
        using var reader = rows.ExecuteReader();
        StoredRow? last = null;
        while (reader.Read())
        {
            var number = reader.GetInt64(0);
            if (reader.GetString(2) != RegionLogSerializer.BatchManifest)
                break; // Of a newer version: the server says so when it reads it.
            try
            {
                var batch = LogFormat.ReadBatch((byte[])reader[1]);
                var expected = last?.Batch.LastIndex + 1 ?? (first == 0 ? 1 : batch.FirstIndex);
                if (batch.FirstIndex != expected)
                    return (last, $"row {number} begins with index {batch.FirstIndex}, {expected} was expected");
                last = new StoredRow(number, batch);
            }
            catch (InvalidDataException e)
            {
                return (last, $"row {number}, which follows index {last?.Batch.LastIndex ?? 0}, is damaged ({e.Message})");
            }
        }

        return (last, null);
    }

    /// <summary>An older copy that was written to since has the witnessed row's number, but not its events.</summary>
    private string? OtherHistory(DbConnection connection, WitnessedRow? witnessed, StoredRow? last)
    {
        if (witnessed is null || witnessed.LogId != _log.LogPersistenceId || last is null)
            return null;
        using var command = Command(connection, "SELECT message FROM journal WHERE persistence_id = @id AND sequence_number = @row", ("@id", _log.LogPersistenceId), ("@row", witnessed.RowNr));
        return command.ExecuteScalar() is byte[] bytes && LogWitness.FingerprintOf(LogFormat.ReadBatch(bytes)) != witnessed.Fingerprint
            ? string.Create(CultureInfo.InvariantCulture, $"it is not the log that this server wrote: index {witnessed.Index}, stored at {witnessed.At:yyyy-MM-dd HH:mm:ss} UTC, has other content")
            : null;
    }

    /// <summary>Keeps the rows after the last good one in a table of their own, and makes the log end before them.</summary>
    private void SetAside(DbConnection connection, StoredRow last)
    {
        var end = last.RowNr;
        var table = $"journal_damaged_{_log.Time.GetUtcNow():yyyyMMddHHmmss}";
        using var transaction = connection.BeginTransaction();
        Execute($"CREATE TABLE {table} AS SELECT * FROM journal WHERE persistence_id = @id AND sequence_number > @end", ("@id", _log.LogPersistenceId), ("@end", end));
        Execute("DELETE FROM journal WHERE persistence_id = @id AND sequence_number > @end", ("@id", _log.LogPersistenceId), ("@end", end));

        // The writer's position may lie after the end: it begins from there, so it must be moved.
        var position = LogFormat.Write(new LogPosition(last.Batch.LastIndex, last.Batch.Term, []));
        Execute("UPDATE snapshot SET sequence_number = @end, snapshot = @position WHERE persistence_id = @id AND sequence_number > @end", ("@id", _log.LogPersistenceId), ("@end", end), ("@position", position));
        transaction.Commit();

        void Execute(string sql, params (string, object)[] parameters)
        {
            using var command = Command(connection, sql, parameters);
            command.Transaction = transaction;
            command.ExecuteNonQuery();
        }
    }

    private static DateTimeOffset TimeOf(LogBatch batch) =>
        batch.Events[^1] is var e && Manifests.Read(e.Manifest, e.Payload) is IRegionEvent happened ? happened.At.ToUniversalTime() : default;

    private static DbCommand Command(DbConnection connection, string sql, params (string Name, object Value)[] parameters)
    {
        var command = connection.CreateCommand();
        command.CommandText = sql;
        foreach (var (name, value) in parameters)
        {
            var parameter = command.CreateParameter();
            (parameter.ParameterName, parameter.Value) = (name, value);
            command.Parameters.Add(parameter);
        }

        return command;
    }

    private sealed record StoredRow(long RowNr, LogBatch Batch);
}
