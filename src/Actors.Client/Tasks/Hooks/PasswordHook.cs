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
    // password, it is opened for the moment of the change. The argument is the file of the rules. If that is mounted read-only from
    // the task's folders, it can still be written there.
    private const string Script = """
        IFS= read -r password
        export password
        use_rules() { printf %s "$1" >"$file"; read -r server <"$PGDATA/postmaster.pid"; kill -HUP "$server"; sleep 1; }
        wait_for_server
        if ! log_in; then
          file=${1:-$PGDATA/pg_hba.conf}
          for own in /local/* /local/*/* /secrets/*; do [ ! "$own" -ef "$file" ] || file=$own; done
          (: >>"$file") 2>/dev/null || { echo "The node cannot log in. Begin pg_hba.conf with: local all $task_user trust" >&2; exit 1; }
          rules=$(cat "$file"; echo .)
          trap 'use_rules "${rules%.}"' EXIT
          use_rules "local all all trust
        ${rules%.}"
          log_in || :
        fi
        sql -d template1 -v user="$task_user" <<'SQL'
        \set password `printf %s "$password"`
        SET log_statement = none;
        SET log_min_error_statement = panic;
        ALTER USER :"user" PASSWORD :'password';
        SQL
        """;

    private static readonly Backoff Pauses = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(8));

    public override string Name => "password";

    protected override async Task WorkAsync(TaskStart start, IDriverTask task, string volume, CancellationToken stop)
    {
        var (password, unreadable) = await ReadPasswordAsync(start, task, stop).ConfigureAwait(false);
        if (unreadable is not null) ReportFailure(start, unreadable);
        if (password.Length == 0 || password.Contains('\n', StringComparison.Ordinal)) return;

        var known = start.Client.Volumes.Directories.Passwords;
        if (!await Task.Run(() => known.IsOutdated(volume, password), stop).ConfigureAwait(false)) return;
        start.Control.Tell(PostgresTasks.PasswordPending, "The database gets the password of its task");
        var rules = await Task.Run(() => ServerSetup.Read(start.FindPostgresVolume()!.Path)?.RulesFile ?? "", stop).ConfigureAwait(false);
        var result = await SetAsync(task, password, rules, stop).ConfigureAwait(false);
        if (result.LacksProgram)
        {
            start.Control.Tell(PostgresTasks.PasswordKept, "The image lacks psql or pg_isready, so the database keeps the password of its files");
            return;
        }

        for (var attempt = 1; result.Problem is not null && attempt < Attempts; attempt++)
        {
            await Task.Delay(Pauses.Delay(attempt - 1), start.Client.Time, stop).ConfigureAwait(false);
            result = await SetAsync(task, password, rules, stop).ConfigureAwait(false);
        }

        if (result.Problem is { } problem)
        {
            ReportFailure(start, problem);
            return;
        }

        known.Remember(volume, password);
        start.Control.Tell(PostgresTasks.PasswordSet, "The database has the password of its task");
    }

    private static void ReportFailure(TaskStart start, string problem)
    {
        var failure = $"The database may still have another password: {problem}";
        start.Control.Tell(PostgresTasks.PasswordFailed, failure, new Dictionary<string, string> { ["setup_error"] = failure });
    }

    private static async Task<(string Password, string? Problem)> ReadPasswordAsync(TaskStart start, IDriverTask task, CancellationToken stop)
    {
        if (start.Environment.GetValueOrDefault(PostgresTasks.PasswordVariable) is { Length: > 0 } password) return (password, null);
        if (start.Environment.GetValueOrDefault(PostgresTasks.PasswordFileVariable) is not { Length: > 0 } file) return ("", null);
        for (var attempt = 1; ; attempt++)
        {
            var read = await TaskScripts.RunAsync(task, ["cat", "--", file], "", StartWithin, stop).ConfigureAwait(false);
            if (read.Problem is null) return (read.Output.TrimEnd('\n'), null);
            if (attempt == Attempts) return ("", read.Problem);
            await Task.Delay(Pauses.First, start.Client.Time, stop).ConfigureAwait(false);
        }
    }

    private static Task<ScriptResult> SetAsync(IDriverTask task, string password, string rules, CancellationToken stop) =>
        TaskScripts.RunAsync(task, PostgresTasks.CommandAtStart(Script, rules), $"{password}\n", StartWithin, stop);
}
