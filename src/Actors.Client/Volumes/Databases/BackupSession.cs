using System.Globalization;
using System.Text;
using System.Threading.Channels;
using Actors.Contracts.Databases;
using Actors.Drivers;

namespace Actors.Client.Volumes.Databases;

internal sealed class BackupSessionEndedException(string reason, Exception inner)
    : IOException($"PostgreSQL has ended the session of the backup. {reason}", inner);

/// <summary>
/// The <c>psql</c> that keeps a server between <c>pg_backup_start</c> and <c>pg_backup_stop</c>. Its temporary replication slot keeps the log of that
/// time. Both end with the session, so an agent that is killed leaves nothing behind.
/// </summary>
internal sealed class BackupSession : IAsyncDisposable
{
    public const string Slot = "actors_backup";

    private const string EndOfAnswer = "end";
    private const int MostLines = 100;

    // A session in template1 blocks CREATE DATABASE.
    private const string Script = """
        database=postgres
        sql -d $database -c '' </dev/null 2>/dev/null || database=template1
        exec psql -X -q -w -A -t -v ON_ERROR_STOP=1 -d $database
        """;

    // The server ends the session of an agent that hangs.
    private const string Start = $"""
        SET client_min_messages = error; SET log_statement = none; SET log_min_duration_statement = -1;
        SET statement_timeout = 0; SET lock_timeout = 0; SET synchronous_commit = local; SET default_transaction_read_only = off;
        SELECT count(set_config(name, value, false)) FROM pg_settings
          JOIN (VALUES ('transaction_timeout', '0'), ('idle_session_timeout', '5min')) AS wanted (name, value) USING (name) \gset
        SELECT count(pg_sleep(1)) FROM pg_replication_slots WHERE CASE slot_name WHEN '{Slot}' THEN temporary AND pg_terminate_backend(active_pid) END \gset
        SELECT pg_current_wal_lsn(), current_setting('server_version_num')::int >= 150000 AS recent \gset
        SELECT pg_create_physical_replication_slot('{Slot}', true, true) \gset
        \if :recent
        \set stop pg_backup_stop(false)
        SELECT pg_backup_start('actors', true) - '0/0';
        \else
        \set stop pg_stop_backup(false,false)
        SELECT pg_start_backup('actors', true, false) - '0/0';
        \endif
        """;

    // The commit lets a quiet database close one more segment, so that its archive reaches beyond the backup.
    private const string Stop = """
        SELECT (lsn - '0/0') || chr(10) || rtrim(labelfile, chr(10)) FROM :stop;
        SELECT txid_current() \gset
        """;

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan QuitTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The start waits for a checkpoint.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromMinutes(30);

    private readonly Channel<string> _lines = Channel.CreateBounded<string>(MostLines);
    private readonly SemaphoreSlim _asking = new(1, 1);
    private readonly IDriverExec _psql;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _closing;
    private readonly Task _reading;
    private string? _error;

    private BackupSession(IDriverExec psql, TimeProvider time, Action check, CancellationToken cancellationToken)
    {
        _psql = psql;
        _time = time;
        _closing = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _reading = ReadAsync();
        Failure = SendHeartbeatsAsync(check);
    }

    /// <summary>Fails when the session ends, with the reason.</summary>
    public Task Failure { get; }

    /// <param name="check">Runs with each heartbeat, and ends the session by throwing.</param>
    public static async Task<BackupSession> OpenAsync(IDriverTask task, TimeProvider time, Action check, CancellationToken cancellationToken) =>
        new(await task.ExecAsync(new ExecRequest(PostgresTasks.Command(Script)), cancellationToken).ConfigureAwait(false), time, check, cancellationToken);

    /// <returns>The position in the log at which a restore begins.</returns>
    /// <exception cref="IOException">The server refuses.</exception>
    public async Task<long> StartAsync() => ParsePosition(await AskAsync(Start).ConfigureAwait(false));

    /// <returns>The position up to which a restore needs the log, and the content of <c>backup_label</c>.</returns>
    public async Task<(long End, string Label)> StopAsync()
    {
        if (Failure.IsCompleted) await Failure.ConfigureAwait(false);
        var lines = await AskAsync(Stop).ConfigureAwait(false);
        return (ParsePosition(lines), string.Concat(lines.Skip(1).Select(line => $"{line}\n")));
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(Failure, _reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _closing.Dispose();
        _asking.Dispose();
    }

    private static long ParsePosition(List<string> lines) =>
        long.TryParse(lines.FirstOrDefault(), NumberStyles.None, CultureInfo.InvariantCulture, out var position)
            ? position
            : throw new IOException("PostgreSQL returned no WAL position");

    private async Task SendHeartbeatsAsync(Action check)
    {
        await using var psql = _psql;
        try
        {
            while (true)
            {
                await Task.Delay(HeartbeatInterval, _time, _closing.Token).ConfigureAwait(false);
                check();
                await AskAsync("SELECT 1;").ConfigureAwait(false);
            }
        }
        finally
        {
            await QuitAsync().WaitAsync(QuitTimeout, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task QuitAsync()
    {
        await _psql.CloseInputAsync(CancellationToken.None).ConfigureAwait(false);
        await _psql.Exited.ConfigureAwait(false);
    }

    private async Task ReadAsync()
    {
        try
        {
            await foreach (var (isError, line) in TaskScripts.ReadLinesAsync(_psql, _closing.Token).ConfigureAwait(false))
            {
                if (!isError) await _lines.Writer.WriteAsync(line, _closing.Token).ConfigureAwait(false);
                else if (line.Contains("ERROR:", StringComparison.Ordinal) || line.Contains("FATAL:", StringComparison.Ordinal)) _error ??= line;
            }
        }
        finally
        {
            _lines.Writer.Complete();
        }
    }

    private async Task<List<string>> AskAsync(string statements)
    {
        await _asking.WaitAsync(_closing.Token).ConfigureAwait(false);
        try
        {
            await _psql.WriteAsync(Encoding.UTF8.GetBytes($"{statements}\nSELECT '{EndOfAnswer}';\n"), _closing.Token).ConfigureAwait(false);
            var answer = new List<string>();
            while (answer.Count < MostLines && await ReadLineAsync().ConfigureAwait(false) is not EndOfAnswer and var line) answer.Add(line);
            return answer;
        }
        catch (Exception e) when (e is ChannelClosedException or DriverException or IOException or ObjectDisposedException or TimeoutException)
        {
            throw new BackupSessionEndedException(_error ?? "It may have stopped or restarted", e);
        }
        finally
        {
            _asking.Release();
        }
    }

    private Task<string> ReadLineAsync() => _lines.Reader.ReadAsync(_closing.Token).AsTask().WaitAsync(AnswerTimeout, _time);
}
