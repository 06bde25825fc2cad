using System.Text;
using Actors.Contracts;
using Actors.Contracts.Databases;
using Actors.Drivers;

namespace Actors.Client.Tasks.Hooks;

/// <summary>
/// The image of PostgreSQL uses its password only when it creates a database. This hook also sets it when the task gets another one, and when the
/// files come from a backup.
/// </summary>
internal sealed class PasswordHook : ITaskHook
{
    private const int Attempts = 5;
    private const int ShownCharacters = 300;

    // The password comes as input: after a restart of the agent, the container may have an earlier one. The server that the image starts for its
    // first scripts listens on no address. Where the local socket asks for a password, it is opened for the moment of the change.
    private const string Script = """
        set -e
        IFS= read -r password
        [ -n "$password" ] || password=$(cat "$POSTGRES_PASSWORD_FILE")
        export password
        sql() { psql -X -q -w -v ON_ERROR_STOP=1 -U "${POSTGRES_USER:-postgres}" -d template1 "$@"; }
        use_rules() { printf '%s\n' "$@" >"$PGDATA/pg_hba.conf"; read -r server <"$PGDATA/postmaster.pid"; kill -HUP "$server"; sleep 1; }
        until pg_isready -q -h 127.0.0.1; do sleep 0.2; done
        if ! sql -c 'SELECT' >/dev/null 2>&1; then
          rules=$(cat "$PGDATA/pg_hba.conf")
          trap 'use_rules "$rules"' EXIT
          use_rules 'local all all trust' "$rules"
        fi
        sql <<'SQL'
        \set password `printf %s "$password"`
        SET log_statement = none;
        SET log_min_error_statement = panic;
        ALTER USER CURRENT_USER PASSWORD :'password';
        SQL
        """;

    /// <summary>A database from a backup first recovers, as it does after a crash.</summary>
    private static readonly TimeSpan StartWithin = TimeSpan.FromMinutes(10);

    private static readonly Backoff Pauses = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(8));

    private CancellationTokenSource? _running;

    public string Name => "password";

    public Task StartedAsync(TaskStart start, IDriverTask task, CancellationToken cancellationToken)
    {
        var password = start.Environment.GetValueOrDefault(PostgresTasks.PasswordVariable, "");
        var hasPassword = password.Length > 0 || start.Environment.ContainsKey(PostgresTasks.PasswordFileVariable);
        if (!hasPassword || password.Contains('\n', StringComparison.Ordinal) || FindVolume(start) is not { } volume) return Task.CompletedTask;

        var stop = (_running = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken)).Token;
        start.StartLoop(() => KeepAsync(start, task, volume, password, stop), "set the password", stop);
        return Task.CompletedTask;
    }

    public Task ExitedAsync(TaskStart start, CancellationToken cancellationToken) => DisposeAsync().AsTask();

    public ValueTask DisposeAsync()
    {
        using var running = Interlocked.Exchange(ref _running, null);
        running?.Cancel();
        return ValueTask.CompletedTask;
    }

    /// <returns>The ID of the volume with the task's database, or null.</returns>
    private static string? FindVolume(TaskStart start)
    {
        if (start.Driver.Capabilities.Isolation != FileSystemIsolation.Image) return null;
        var write = PostgresTasks.WritesOf(start.Origin.Group).FirstOrDefault(found => found.Task.Name == start.Origin.Task.Name);
        return write is null ? null : start.Client.Volumes.Shown.GetValueOrDefault(write.Request.Source)?.Id;
    }

    private static async Task KeepAsync(TaskStart start, IDriverTask task, string volume, string password, CancellationToken stop)
    {
        var known = start.Client.Volumes.Directories.Passwords;
        if (!await Task.Run(() => known.IsOutdated(volume, password), stop).ConfigureAwait(false)) return;
        start.Control.Tell(PostgresTasks.PasswordPending, "The database gets the password of its task");
        var problem = await TrySetAsync(task, password, stop).ConfigureAwait(false);
        for (var attempt = 1; problem is not null && attempt < Attempts; attempt++)
        {
            await Task.Delay(Pauses.Delay(attempt - 1), start.Client.Time, stop).ConfigureAwait(false);
            problem = await TrySetAsync(task, password, stop).ConfigureAwait(false);
        }

        if (problem is not null)
        {
            start.Control.Tell(PostgresTasks.PasswordFailed, $"The database may still have another password: {problem}");
            return;
        }

        known.Remember(volume, password);
        start.Control.Tell(PostgresTasks.PasswordSet, "The database has the password of its task");
    }

    /// <returns>Why it failed, or null.</returns>
    private static async Task<string?> TrySetAsync(IDriverTask task, string password, CancellationToken stop)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(StartWithin);
        try
        {
            await using var exec = await task.ExecAsync(new ExecRequest(["sh", "-c", Script]), deadline.Token).ConfigureAwait(false);
            await exec.WriteAsync(Encoding.UTF8.GetBytes($"{password}\n"), deadline.Token).ConfigureAwait(false);
            await exec.CloseInputAsync(deadline.Token).ConfigureAwait(false);
            var said = "";
            await foreach (var piece in exec.ReadAsync(deadline.Token).ConfigureAwait(false))
            {
                if (said.Length < ShownCharacters) said += Encoding.UTF8.GetString(piece.Data.Span);
            }

            var code = await exec.Exited.WaitAsync(deadline.Token).ConfigureAwait(false);
            return code == 0 ? null : $"{said[..Math.Min(said.Length, ShownCharacters)].ReplaceLineEndings(" ").Trim()} (exit code {code})".TrimStart();
        }
        catch (Exception e) when (e is DriverException or IOException)
        {
            return e.Message;
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            return $"it accepted no connection within {StartWithin.TotalMinutes} minutes";
        }
    }
}
