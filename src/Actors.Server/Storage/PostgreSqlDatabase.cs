using System.Data.Common;
using Actors.Server.Hosting;
using Npgsql;

namespace Actors.Server.Storage;

/// <summary>The database of servers that keep their log in PostgreSQL. A method that names a type of Npgsql loads that library, so those that other servers call too must not.</summary>
internal static class PostgreSqlDatabase
{
    /// <summary>Host, port and database, such as <c>db-5432-actors</c>.</summary>
    public static string NameOf(StorageOptions storage)
    {
        var connection = new NpgsqlConnectionStringBuilder(storage.ConnectionString);
        return $"{connection.Host}-{connection.Port}-{connection.Database}";
    }

    public static string Describe(StorageOptions storage)
    {
        var connection = new NpgsqlConnectionStringBuilder(storage.ConnectionString);
        return $"PostgreSQL database {connection.Database} at {connection.Host}:{connection.Port}";
    }

    /// <summary>
    /// Makes the database refuse a row of the log that does not follow all others. The journal's unique key stops a deposed leader only until
    /// the row that took its place is compacted.
    /// </summary>
    /// <returns>False if the user may not create the trigger.</returns>
    public static async Task<bool> TryFenceAsync(StorageOptions storage)
    {
        const string Script = """
            DO $install$ BEGIN
              IF NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = 'journal'::regclass AND tgname = 'actors_fence') THEN
                CREATE OR REPLACE FUNCTION actors_fence() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $fence$ BEGIN
                  IF NEW.sequence_number < (SELECT max(sequence_number) FROM journal WHERE persistence_id = NEW.persistence_id) THEN
                    RAISE unique_violation USING MESSAGE = 'The log has later rows';
                  END IF;
                  RETURN NEW;
                END $fence$;
                CREATE TRIGGER actors_fence BEFORE INSERT ON journal FOR EACH ROW
                  WHEN (NEW.persistence_id LIKE 'region-log-%') EXECUTE FUNCTION actors_fence();
              END IF;
            END $install$
            """;
        try
        {
            await using var connection = Connect(storage);
            await connection.OpenAsync().ConfigureAwait(false);
            await using var command = connection.CreateCommand();
            command.CommandText = Script;
            await command.ExecuteNonQueryAsync().ConfigureAwait(false);
            return true;
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            return false;
        }
    }

    public static DbConnection Connect(StorageOptions storage) => new NpgsqlConnection(storage.ConnectionString);
}
