using Microsoft.Data.Sqlite;

namespace Actors.Server.Usage;

/// <summary>
/// The SQLite file with the minutes of a day and the hours of a month. Rows are ordered by time, so that a minute of all series is written
/// to a few pages. Not for several threads at once.
/// </summary>
internal sealed class HistoryFile : IDisposable
{
    // SQLite stores an integer in as few bytes as it needs, and a fraction always in eight.
    private const double Scale = 100;

    private static readonly string Columns = string.Join(", ", UsageValues.Metrics);
    private static readonly string Means = string.Join(", ", UsageValues.Metrics.Select(m => UsageValues.IsEvent(m) ? $"sum({m})" : $"round(avg({m}))"));

    private readonly SqliteConnection _connection;

    /// <exception cref="SqliteException">The file cannot be opened, or is damaged.</exception>
    public HistoryFile(string path)
    {
        _connection = new SqliteConnection(new SqliteConnectionStringBuilder { DataSource = path, Pooling = false }.ToString());
        var metrics = string.Concat(UsageValues.Metrics.Select(metric => $"{metric} INTEGER, "));
        var table = $"(slot INTEGER, series INTEGER, {metrics}PRIMARY KEY (slot, series)) WITHOUT ROWID";
        try
        {
            _connection.Open();

            // Without the exclusive lock, SQLite maps a sparse file into memory. On a full disk, writing there ends the process with SIGBUS.
            Execute($"""
                PRAGMA locking_mode = EXCLUSIVE;
                PRAGMA journal_mode = WAL;
                PRAGMA synchronous = NORMAL;
                CREATE TABLE IF NOT EXISTS minutes {table};
                CREATE TABLE IF NOT EXISTS hours {table}
                """);
        }
        catch (SqliteException)
        {
            _connection.Dispose();
            throw;
        }
    }

    public void Write(long minute, IEnumerable<(UsageSeries Series, UsageValues Values)> rows)
    {
        using var transaction = _connection.BeginTransaction();
        using var insert = _connection.CreateCommand();
        insert.CommandText = $"INSERT OR REPLACE INTO minutes (slot, series, {Columns}) VALUES ({minute}, $series, ${string.Join(", $", UsageValues.Metrics)})";
        var key = insert.Parameters.Add("$series", SqliteType.Integer);
        var columns = UsageValues.Metrics.Select(metric => insert.Parameters.Add($"${metric}", SqliteType.Integer)).ToList();
        foreach (var (series, values) in rows)
        {
            key.Value = series.Key;
            for (var i = 0; i < columns.Count; i++) columns[i].Value = values[(UsageMetric)i] is { } value ? (long)Math.Round(value * Scale) : DBNull.Value;
            insert.ExecuteNonQuery();
        }

        var hour = (minute + 1) / 60;
        Execute($"""
            INSERT OR REPLACE INTO hours (slot, series, {Columns})
                SELECT slot / 60, series, {Means} FROM minutes
                WHERE slot >= (SELECT coalesce(max(slot) + 1, 0) * 60 FROM hours WHERE slot < {hour}) AND slot < {hour * 60}
                GROUP BY slot / 60, series;
            DELETE FROM minutes WHERE slot <= {minute - HistoryRange.Day.Steps};
            DELETE FROM hours WHERE slot <= {hour - HistoryRange.Month.Steps}
            """);
        transaction.Commit();
    }

    /// <summary>The stored steps of a range that ends now.</summary>
    public List<HistoryPoint> Read(UsageSeries series, HistoryRange range, DateTimeOffset now)
    {
        var (table, last) = (range.Step == HistoryRange.Day.Step ? "minutes" : "hours", range.SlotOf(now));
        using var select = _connection.CreateCommand();

        // One lookup for each step. A condition on the range would read the rows of all series.
        select.CommandText = $"""
            WITH RECURSIVE steps (step) AS (SELECT {last - range.Steps + 1} UNION ALL SELECT step + 1 FROM steps WHERE step < {last})
            SELECT slot, {Columns} FROM steps CROSS JOIN {table} ON slot = step AND series = {series.Key}
            """;
        using var row = select.ExecuteReader();
        var points = new List<HistoryPoint>();
        while (row.Read())
        {
            var values = new UsageValues();
            foreach (var metric in UsageValues.Metrics) values[metric] = row.IsDBNull((int)metric + 1) ? null : row.GetDouble((int)metric + 1) / Scale;
            points.Add(new HistoryPoint(range.StartOf(row.GetInt64(0)), values));
        }

        return points;
    }

    public void Dispose() => _connection.Dispose();

    private void Execute(string sql)
    {
        using var command = _connection.CreateCommand();
        command.CommandText = sql;
        command.ExecuteNonQuery();
    }
}
