using System.Data.Common;
using Actors.Server.Hosting;
using Akka.Actor.Setup;
using Akka.Persistence.Sql.Config;
using LinqToDB;
using LinqToDB.Interceptors;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace Actors.Server.Storage;

/// <summary>Opens the database of a region's log, for an actor system.</summary>
public static class StorageSetup
{
    /// <summary>How long a statement waits for SQLite's lock, held by another connection of this process.</summary>
    private const int BusyTimeoutMilliseconds = 10_000;

    private static readonly string[] SynchronousLevels = ["FULL", "NORMAL", "EXTRA"];

    /// <summary>Checks the options, prepares the database, and gives the setup that the actor system must be created with, together with <see cref="ActorsHocon.Persistence"/>.</summary>
    /// <param name="storage">Which database, and where.</param>
    /// <param name="dataDir">The data folder: an SQLite file lies in it, unless its connection string says otherwise.</param>
    /// <exception cref="StorageException">The options are wrong, or the database can't be opened.</exception>
    public static Setup Prepare(StorageOptions storage, string dataDir) => Prepare(storage, dataDir, () => "");

    /// <summary>The same, with more SQL for each SQLite connection when it is opened (to set limits, for example).</summary>
    internal static Setup Prepare(StorageOptions storage, string dataDir, Func<string> morePragmas) =>
        new DataOptionsSetup(Connection(storage, dataDir, morePragmas));

    /// <summary>How connections to the database are opened.</summary>
    internal static DataOptions Connection(StorageOptions storage, string dataDir, Func<string> morePragmas)
    {
        ArgumentNullException.ThrowIfNull(storage);
        return storage.Kind switch
        {
            StorageKind.Sqlite => Sqlite(storage, dataDir, morePragmas),
            StorageKind.PostgreSql => PostgreSql(storage),
            _ => throw new StorageException($"storage kind {storage.Kind} is unknown: expected sqlite or postgresql"),
        };
    }

    /// <summary>
    /// Whether a server replicates its log, but has no other servers yet: after a backup was restored or its log migrated, or when it is the last one of its region.
    /// It starts with or without the addresses of others.
    /// </summary>
    public static Task<bool> IsOnlyMemberAsync(string dataDir) => Raft.RaftNode.IsOnlyMemberAsync(dataDir);

    /// <summary>Whether a database has a region already: a server with an empty data folder may belong to it.</summary>
    /// <returns>Null: the database does not answer.</returns>
    /// <exception cref="StorageException">It refuses to answer.</exception>
    public static bool? HasRegion(StorageOptions storage, string dataDir, string region) =>
        storage.Kind == StorageKind.Raft ? false : new StorageCheck(storage, dataDir, new RegionLog.RegionLogOptions { Region = region, Server = "" }).HasRegion();

    /// <summary>Whether the data directory has the log of a single server, and no replicated one.</summary>
    public static bool HasOnlySqlite(string dataDir) =>
        File.Exists(SqliteFile(new StorageOptions(), dataDir)) && !Directory.Exists(Raft.RaftNode.FolderOf(dataDir));

    /// <summary>A server that has a region in one storage must not begin an empty one in another.</summary>
    /// <exception cref="StorageException">It would.</exception>
    public static void ThrowIfElsewhere(StorageOptions storage, string dataDir)
    {
        var (file, raft) = (Path.Combine(dataDir, "server", "region.db"), Raft.RaftNode.FolderOf(dataDir));
        if (storage.Kind == StorageKind.Raft && HasOnlySqlite(dataDir))
        {
            throw new StorageException(
                $"""
                This server has a region in SQLite ({file}), but several servers replicate their log and would begin an empty one. Choose one:
                  - Let the region grow: run "pbm operator storage migrate -data-dir {dataDir}", and start again.
                  - Keep the region on one server: start without -bootstrap-expect and -join.
                  - Begin an empty region: move {file} and the files beside it away.
                """);
        }

        if (storage.Kind == StorageKind.Sqlite && Directory.Exists(raft) && !File.Exists(file))
            throw new StorageException($"This server belongs to a region of several servers ({raft}). Start it with the same -bootstrap-expect and -join as before, or move that folder away to begin an empty region.");
    }

    /// <summary>The SQLite file of a server.</summary>
    /// <param name="storage">Its connection string names the file, or is null.</param>
    public static string SqliteFile(StorageOptions storage, string dataDir) =>
        storage.ConnectionString is { } given ? new SqliteConnectionStringBuilder(given).DataSource : Path.Combine(dataDir, "server", "region.db");

    /// <summary>Closes the connections that outlive an actor system, so that the files of its database can be moved.</summary>
    internal static void CloseSqlite(StorageOptions storage, string dataDir)
    {
        using var connection = new SqliteConnection(PooledSqlite(storage, dataDir));
        SqliteConnection.ClearPool(connection);
    }

    private static string PooledSqlite(StorageOptions storage, string dataDir) =>
        new SqliteConnectionStringBuilder(storage.ConnectionString ?? "") { DataSource = SqliteFile(storage, dataDir), Pooling = true }.ToString();

    private static DataOptions Sqlite(StorageOptions storage, string dataDir, Func<string> morePragmas)
    {
        var level = storage.Synchronous.ToUpperInvariant();
        if (!SynchronousLevels.Contains(level))
            throw new StorageException($"synchronous = \"{storage.Synchronous}\": expected {string.Join(", ", SynchronousLevels)}");

        var file = SqliteFile(storage, dataDir);
        var connectionString = PooledSqlite(storage, dataDir);
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(file))!);
            using var connection = new SqliteConnection(connectionString);
            connection.Open();
            using var command = connection.CreateCommand();
            command.CommandText = "PRAGMA journal_mode=WAL";
            var mode = command.ExecuteScalar() as string;
            if (!string.Equals(mode, "wal", StringComparison.OrdinalIgnoreCase))
                throw new StorageException($"{file}: SQLite's write-ahead log can't be used there (journal_mode is {mode}): is it a network file system?");
        }
        catch (Exception e) when (e is SqliteException or IOException or UnauthorizedAccessException)
        {
            throw new StorageException($"{file} can't be opened: {e.Message}", e);
        }

        var options = new DataOptions()
            .UseConnectionString(ActorsHocon.ProviderOf(storage.Kind), connectionString)
            .UseInterceptor(new Pragmas(() => $"PRAGMA synchronous={level}; PRAGMA busy_timeout={BusyTimeoutMilliseconds}; {morePragmas()}"));
        return options;
    }

    private static DataOptions PostgreSql(StorageOptions storage)
    {
        if (string.IsNullOrWhiteSpace(storage.ConnectionString))
            throw new StorageException("storage postgresql needs a connection string, such as Host=db;Database=actors;Username=actors");

        string connectionString;
        try
        {
            // A server that is gone must be noticed before the log's own patience ends.
            var given = new DbConnectionStringBuilder { ConnectionString = storage.ConnectionString };
            var builder = new NpgsqlConnectionStringBuilder(storage.ConnectionString) { ApplicationName = "actors" };
            if (!given.ContainsKey("Keepalive"))
                builder.KeepAlive = 10;

            // After a silence, connections of before may take as long again to notice that the network is back: new ones are quicker.
            if (!given.ContainsKey("Command Timeout") && !given.ContainsKey("CommandTimeout"))
                builder.CommandTimeout = 10;

            // A database may be set up to acknowledge what is only in its memory. The open transaction of a frozen leader would block its successor.
            // PostgreSQL takes the last value of a setting, so the user's options win.
            builder.Options = $"-c synchronous_commit=on -c idle_in_transaction_session_timeout=10s {builder.Options}";
            connectionString = builder.ToString();
        }
        catch (ArgumentException e)
        {
            throw new StorageException($"the connection string of storage postgresql is wrong: {e.Message}", e);
        }

        return new DataOptions().UseConnectionString(ActorsHocon.ProviderOf(storage.Kind), connectionString);
    }

    /// <summary>Sets what SQLite keeps per connection.</summary>
    private sealed class Pragmas(Func<string> sql) : ConnectionInterceptor
    {
        public override void ConnectionOpened(ConnectionEventData eventData, System.Data.Common.DbConnection connection) => Run(connection);

        public override Task ConnectionOpenedAsync(ConnectionEventData eventData, System.Data.Common.DbConnection connection, CancellationToken cancellationToken)
        {
            Run(connection);
            return Task.CompletedTask;
        }

        private void Run(System.Data.Common.DbConnection connection)
        {
            using var command = connection.CreateCommand();
            command.CommandText = sql();
            command.ExecuteNonQuery();
        }
    }
}

/// <summary>The storage is set up wrongly, can't be opened, or is in use by another agent.</summary>
public sealed class StorageException(string message, Exception? inner = null) : Exception(message, inner);
