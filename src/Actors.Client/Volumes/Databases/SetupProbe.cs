using Actors.Contracts.Databases;
using Actors.Drivers;

namespace Actors.Client.Volumes.Databases;

/// <summary>Asks a running PostgreSQL for its <see cref="ServerSetup"/>, and stores the answer.</summary>
/// <param name="volume">The directory of the volume on this node.</param>
internal sealed class SetupProbe(IDriverTask task, ITaskDriver? driver, string volume)
{
    // The settings are those that a restore or a dump needs, and that name no file. The hash leaves out what the node sets itself.
    private const string AskScript = $$"""
        export PGCLIENTENCODING=UTF8 PGOPTIONS='-c log_statement=none -c log_min_duration_statement=-1'
        {{SortOrders.Functions}}
        sorted=$(sql -d template1 <<'SQL'
        SELECT concat_ws(' ', '--encoding=' || pg_encoding_to_char(encoding), '--lc-collate=' || datcollate, '--lc-ctype=' || datctype,
          CASE provider WHEN 'i' THEN '--locale-provider=icu --icu-locale=' || coalesce(facts->>'datlocale', facts->>'daticulocale') END), datname
        FROM pg_database d, to_jsonb(d) AS facts, coalesce(facts->>'datlocprovider', 'c') AS provider
        WHERE datallowconn AND datconnlimit <> -2 AND (provider = 'i' OR provider = 'c' AND datcollate !~ '^(C|POSIX)([.]|$)') ORDER BY d.oid LIMIT 1;
        SQL
        )
        locale=${sorted%%|*} order=
        [ -z "$locale" ] || order=$(export PGDATABASE="${sorted#*|}"; sql -c "$(order_query "$locale")")
        database=$(variable "$POSTGRES_DB" "$POSTGRES_DB_FILE")
        sql -d template1 -v locale="$locale" -v order="$order" -v database="${database:-$task_user}" <<'SQL'
        SELECT current_setting('server_version_num')::int >= 150000 AS recent, false AS stale, false AS custom \gset
        \if :recent
        SELECT EXISTS (SELECT FROM pg_get_wal_resource_managers() WHERE NOT rm_builtin) AS custom, EXISTS (
          SELECT FROM pg_database WHERE datallowconn AND datcollversion IS DISTINCT FROM pg_database_collation_actual_version(oid)) AS stale \gset
        \endif
        WITH own AS (SELECT * FROM pg_settings WHERE source IN ('configuration file', 'command line')),
        written AS (SELECT DISTINCT ON (lower(name)) lower(name) AS name, setting FROM pg_file_settings ORDER BY lower(name), seqno DESC),
        invalid AS (SELECT count(*) AS databases FROM pg_database WHERE datconnlimit = -2)
        SELECT json_build_object(
          'Superuser', session_user, 'Database', :'database', 'Port', current_setting('port')::int, 'RulesFile', current_setting('hba_file'),
          'Locale', nullif(:'locale', ''), 'SortOrder', nullif(:'order', ''), 'HasStaleIndexes', :'stale'::bool, 'HasCustomLog', :'custom'::bool,
          'PreparedTransactions', current_setting('max_prepared_transactions')::int, 'InvalidDatabases', invalid.databases,
          'Settings', (
            SELECT string_agg(name || ' = ' || replace(ltrim(quote_literal(setting), 'E'), chr(10), ' '), chr(10) ORDER BY name COLLATE "C") FROM own
            WHERE name ~ '[.]|_libraries$|^max_(connections|locks_|replication_slots|active_replication)|_wal_size$|^lc_(monetary|numeric|time)$'
              OR name IN ('dynamic_library_path', 'extension_control_path', 'maintenance_work_mem', 'track_commit_timestamp', 'wal_log_hints',
                'search_path', 'TimeZone', 'DateStyle', 'IntervalStyle', 'default_text_search_config', 'default_toast_compression')),
          'SettingsHash', (
            SELECT md5(concat(invalid.databases, string_agg(name || '=' || setting, ',' ORDER BY name COLLATE "C"))) FROM own
            WHERE name NOT IN ('config_file', 'synchronous_standby_names', 'wal_keep_size') AND name !~ '^archive_'),
          'ArchivesToRegion', current_setting('archive_command') LIKE '%{{WalSpool.Inside}}%',
          'HasOwnArchive', EXISTS (SELECT FROM written WHERE name = 'archive_mode' AND lower(setting) NOT IN ('off', 'false', 'no', '0'))
            AND EXISTS (SELECT FROM written WHERE name IN ('archive_command', 'archive_library') AND setting !~ '^(|:|cd [.]|exit 0|(/usr)?(/bin/)?true)$'),
          'Passwords', (SELECT encode(convert_to(json_object_agg(rolname, rolpassword ORDER BY oid)::text, 'UTF8'), 'hex') FROM pg_authid))
        FROM invalid;
        SQL
        """;

    // The copy gives the file the owner and the permissions of the others. In the container, a backup freezes this too.
    private const string WriteScript = $"""
        cd "$(sql -d template1 -c 'SHOW data_directory' </dev/null)"
        next={PostgresTasks.SetupFile}.$$
        trap 'rm -f $next' EXIT
        cp -p PG_VERSION $next
        cat >$next
        sync $next
        mv $next {PostgresTasks.SetupFile}
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <param name="complete">Adds what only the caller knows.</param>
    /// <returns>Null if the server does not answer.</returns>
    public async Task<ServerSetup?> RecordAsync(Func<ServerSetup, ServerSetup>? complete, CancellationToken stop)
    {
        // The temporary server has other settings, and the file would say that the init scripts have finished.
        if (await Task.Run(() => DatabaseFiles.HasTemporaryServer(volume), stop).ConfigureAwait(false) != false) return null;
        var answer = await TaskScripts.RunAsync(task, PostgresTasks.Command(AskScript), "", Timeout, stop).ConfigureAwait(false);
        if (answer.Problem is not null || ServerSetup.Parse(answer.Output) is not { } asked) return null;
        var image = await IdentifyAsync(stop).ConfigureAwait(false);
        var earlier = await Task.Run(() => ServerSetup.Read(volume), stop).ConfigureAwait(false);
        var setup = (asked with { ImageId = image?.Id, ImageDigest = image?.Digest }).After(earlier);
        setup = complete?.Invoke(setup) ?? setup;
        if (setup == earlier) return setup;

        var text = $"{setup.Superuser.ReplaceLineEndings("")}\n{setup.ToJson()}\n";
        var written = await TaskScripts.RunAsync(task, PostgresTasks.Command(WriteScript), text, Timeout, stop).ConfigureAwait(false);
        return written.Problem is null ? setup : null;
    }

    private async Task<ImageFacts?> IdentifyAsync(CancellationToken stop)
    {
        try
        {
            return driver is IImageDriver images ? await images.DescribeImageAsync(task, stop).ConfigureAwait(false) : null;
        }
        catch (DriverException)
        {
            // The next start then asks its image for the order.
            return null;
        }
    }
}
