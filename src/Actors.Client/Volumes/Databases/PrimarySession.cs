using System.Globalization;
using System.Text;
using Actors.Contracts.Databases;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.Drivers;

namespace Actors.Client.Volumes.Databases;

/// <summary>One <c>psql</c> in the container of a primary. It admits the standby, applies the leader's order, and asks for the state of both.</summary>
/// <param name="volume">The directory of the volume on this node.</param>
internal sealed class PrimarySession(Primary primary, IDriverTask task, string volume, TimeProvider time, CancellationToken stop)
{
    /// <summary>A command that prints <see cref="DatabaseLayout.Platform"/>.</summary>
    public const string PrintPlatform = "echo $(uname -m 2>/dev/null) $(getconf GNU_LIBC_VERSION 2>/dev/null)";

    /// <summary>A standby that is closer than this delays no commit for long when it joins.</summary>
    private const long CloseBytes = 16 << 20;

    private const string Role = PrimarySettings.Role;

    // The image's rule for all hosts does not admit replication. A session in template1 would block CREATE DATABASE.
    private const string Script = $"""
        pg_isready -V >/dev/null
        until is_serving; do echo starting; sleep 0.5; done
        log_in || :
        rules=$(sql -d postgres -c 'SHOW hba_file')
        rule='host replication {Role} all scram-sha-256'
        case $(cat "$rules") in *"$rule"*) ;; *) printf '\n%s\n' "$rule" >>"$rules" || echo "Add this line to $rules: $rule" >&2 ;; esac
        echo "platform|$({PrintPlatform})|$PGPORT"
        sql -d postgres
        """;

    private const string Begin = """
        SET synchronous_commit = local; SET password_encryption = 'scram-sha-256'; SET statement_timeout = 0;
        SET log_statement = none; SET log_min_error_statement = panic; SET log_min_duration_statement = -1;

        """;

    private const string Reload = "SELECT pg_reload_conf();\n";

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan CheckpointWithin = TimeSpan.FromMinutes(10);

    private CommitMode _asked = new(0, null);
    private string? _password;
    private bool _needsReload;

    // The steps towards a confirmation, which begin anew in each epoch.
    private Task<ScriptResult>? _checkpoint;
    private bool _isAskedAfterCheckpoint;
    private long? _lastAlone;

    public async Task RunAsync()
    {
        await using var psql = await task.ExecAsync(new ExecRequest(PostgresTasks.CommandAtStart(Script)), stop).ConfigureAwait(false);
        await foreach (var (isError, line) in TaskScripts.ReadLinesAsync(psql, stop).ConfigureAwait(false))
        {
            switch (line.Split('|'))
            {
                case var _ when isError:
                    primary.Fail(line);
                    break;
                case ["starting"]:
                    primary.See(null);
                    break;
                case ["platform", var platform, var port]:
                    primary.Layout = DatabaseFiles.FindLayout(volume, platform) is { } layout ? layout with { Port = (int?)Number(port) } : null;
                    await SendAsync(Begin + Reload).ConfigureAwait(false);
                    break;
                case ["state", .. var values] when values.Length == 7:
                    primary.See(Judge(values));
                    await Task.Delay(Interval, time, stop).ConfigureAwait(false);
                    await SendAsync(_needsReload || primary.Mode != _asked ? Reload : "").ConfigureAwait(false);
                    break;
            }
        }

        ValueTask SendAsync(string first) => psql.WriteAsync(Encoding.UTF8.GetBytes(first + Admit() + Ask()), stop);
    }

    private static long? Number(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    private string Admit()
    {
        if (primary.Order is not { Standby.Place: not null, Password: var password } || password == _password) return "";
        _password = password;
        return $"""
            SELECT 'CREATE ROLE {Role}' WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = '{Role}') \gexec
            ALTER ROLE {Role} LOGIN REPLICATION PASSWORD '{password}';

            """;
    }

    private string Ask()
    {
        if (primary.Mode is var mode && mode != _asked)
        {
            _asked = mode;
            _checkpoint = null;
            _lastAlone = null;
        }

        _isAskedAfterCheckpoint = _checkpoint is { IsCompletedSuccessfully: true, Result.Problem: null };
        var name = PrimarySettings.NameOf(_asked.Awaited ?? primary.Order?.Standby.Place?.Generation ?? 0);
        return $"""
            SELECT 'state', names.sourcefile = '{PrimarySettings.ModeInside}', names.setting = '{_asked.Names}', commits.reset_val,
              pg_current_wal_flush_lsn() - '0/0', standby.flush_lsn - '0/0', standby.state, standby.sync_state
            FROM pg_settings names JOIN pg_settings commits ON commits.name = 'synchronous_commit'
            LEFT JOIN pg_stat_replication standby ON standby.application_name = '{name}' AND standby.usename = '{Role}'
            WHERE names.name = 'synchronous_standby_names' ORDER BY standby.backend_start DESC LIMIT 1;

            """;
    }

    private PrimarySight Judge(string[] values)
    {
        var (isOurs, isApplied, commits) = (values[0] == "t", values[1] == "t", values[2]);
        var (written, flushed) = (Number(values[3]), Number(values[4]));
        var isSynchronous = isApplied && values[6] == "sync";
        _needsReload = isOurs && !isApplied;
        if (_isAskedAfterCheckpoint) _lastAlone ??= written;
        if (isSynchronous && primary.Order?.Standby.Phase == StandbyPhase.Joining) StartCheckpoint();
        return new PrimarySight(_asked.Epoch)
        {
            IsSynchronous = isSynchronous,
            IsCaughtUp = values[5] == "streaming" && written - flushed < CloseBytes,
            IsConfirmed = isSynchronous && flushed >= _lastAlone,
            Problem = FindProblem(isOurs, commits),
        };
    }

    private string? FindProblem(bool isOurs, string commits)
    {
        if (!isOurs) return "The database sets synchronous_standby_names itself, or the command of its task is not postgres";
        if (commits is "off" or "local" or "remote_write") return $"With synchronous_commit = {commits}, commits do not wait for a standby";
        return primary.Layout is null ? "The files of the database are not in its volume" : null;
    }

    // Commits begin to wait when the checkpointer has read the settings, which a busy one does late.
    private void StartCheckpoint()
    {
        if (_checkpoint is null or { IsCompletedSuccessfully: true, Result.Problem: not null })
            _checkpoint = TaskScripts.RunAsync(task, PostgresTasks.Command("sql -d postgres -c CHECKPOINT"), "", CheckpointWithin, stop);
    }
}
