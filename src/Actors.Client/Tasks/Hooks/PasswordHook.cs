using Actors.Client.Volumes.Databases;
using Actors.Contracts;
using Actors.Contracts.Databases;
using Actors.Drivers;

namespace Actors.Client.Tasks.Hooks;

/// <summary>
/// The image of PostgreSQL uses its password only when it creates a database. This hook also sets it when the task gets another one, and when the
/// files come from a backup.
/// </summary>
internal sealed class PasswordHook : DatabaseHook
{
    private const int Attempts = 5;

    // The password comes as input: after a restart of the agent, the container may have an earlier one. Where the local socket asks for a
    // password, it is opened for the moment of the change.
    private const string Script = $$"""
        set -e
        IFS= read -r password
        [ -n "$password" ] || password=$(cat "$POSTGRES_PASSWORD_FILE")
        export password
        sql() { psql -X -q -w -v ON_ERROR_STOP=1 -U "${POSTGRES_USER:-postgres}" -d template1 "$@"; }
        use_rules() { printf '%s\n' "$@" >"$PGDATA/pg_hba.conf"; read -r server <"$PGDATA/postmaster.pid"; kill -HUP "$server"; sleep 1; }
        {{WaitForServer}}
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

    private static readonly Backoff Pauses = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(8));

    public override string Name => "password";

    protected override async Task WorkAsync(TaskStart start, IDriverTask task, string volume, CancellationToken stop)
    {
        var password = start.Environment.GetValueOrDefault(PostgresTasks.PasswordVariable, "");
        var hasPassword = password.Length > 0 || start.Environment.ContainsKey(PostgresTasks.PasswordFileVariable);
        if (!hasPassword || password.Contains('\n', StringComparison.Ordinal)) return;

        var known = start.Client.Volumes.Directories.Passwords;
        if (!await Task.Run(() => known.IsOutdated(volume, password), stop).ConfigureAwait(false)) return;
        start.Control.Tell(PostgresTasks.PasswordPending, "The database gets the password of its task");
        var problem = await TrySetAsync(task, password, stop).ConfigureAwait(false);
        if (TaskScripts.LacksProgram(problem))
        {
            start.Control.Tell(PostgresTasks.PasswordKept, "The image lacks psql or pg_isready, so the database keeps the password of its files");
            return;
        }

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

    private static Task<string?> TrySetAsync(IDriverTask task, string password, CancellationToken stop) =>
        TaskScripts.TryRunAsync(task, ["sh", "-c", Script], $"{password}\n", StartWithin, stop);
}
