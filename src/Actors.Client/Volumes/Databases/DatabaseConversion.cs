using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Client.Images;
using Actors.Client.Volumes.Copying;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.Drivers;
using Actors.Machine;

namespace Actors.Client.Volumes.Databases;

/// <summary>
/// Answers <see cref="VolumeMethods.Convert"/>. The earlier image opens a capture of the volume, and the new one dumps that into a new database. The
/// two containers have no network, and meet in one folder.
/// </summary>
/// <param name="captured">A copy of the volume, which is changed.</param>
/// <param name="stage">Has an empty <see cref="VolumeDirectories.Content"/>. No task can reach it.</param>
internal sealed partial class DatabaseConversion(TaskImages images, HostVolume volume, string captured, string stage, CancellationToken cancellationToken)
{
    private const int KeptCharacters = 8 * 1024;
    private const string Shared = "/actors-upgrade";
    private const string Earlier = "/actors-volume";

    // The end of the input means that the agent is gone.
    private const string Begin = $"""
        set -e
        exec 3<&0
        (cat <&3; kill -KILL -1) >/dev/null 2>&1 &
        cd {Shared}
        export PGPORT=5432 PGOPTIONS='-c statement_timeout=0' LC_MESSAGES=C
        options='-c listen_addresses= -c port=5432 -c hba_file={Shared}/rules -c ssl=off -c fsync=off -c autovacuum=off -c archive_mode=off
          -c synchronous_standby_names= -c logging_collector=off -c log_destination=stderr -c lc_messages=C -c max_prepared_transactions=256'

        """;

    // The argument is the data directory. Only the database knows the name of its first superuser.
    private const string Serve = Begin + $"""
        mkdir settings old new
        echo 'local all all trust' >rules
        for file in "$1"/*.conf "$1"/*.crt "$1"/*.key; do [ ! -f "$file" ] || cp -p "$file" settings; done
        rm -f "$1/postmaster.pid"
        echo "COPY (SELECT rolname FROM pg_authid WHERE oid = 10) TO '{Shared}/owner'" |
          postgres --single -D "$1" $options -c wal_level=logical template1
        postgres -D "$1" $options -c wal_level=logical -c unix_socket_directories={Shared}/old || exit
        """;

    // The arguments are the folder of the volume and the task's PGDATA. The dump creates the first superuser again, which is left out. psql ends with 0
    // if its input breaks off. An extension may bring other rows in another version.
    private const string Load = Begin + $$"""
        fail() { echo "error: $1" >&2; exit 1; }
        sql() { server=$1; shift; psql -X -q -w -A -t -v ON_ERROR_STOP=1 -h {{Shared}}/$server "$@"; }
        count() {
          sql $1 <<'SQL'
        SELECT format('SELECT %L, count(*) FROM ONLY %s', name, name) FROM pg_class c, LATERAL (SELECT c.oid::regclass::text) AS own(name)
        WHERE c.oid = 'pg_largeobject_metadata'::regclass OR relkind = 'r' AND relpersistence <> 't'
          AND relnamespace NOT IN ('pg_catalog'::regnamespace, 'information_schema'::regnamespace)
          AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')
        ORDER BY name COLLATE "C" \gexec
        SQL
        }
        export PGDATA="${2:-$PGDATA}" PGDATABASE=template1
        case $PGDATA/ in "${1%/}"/*) ;; *) fail "The new image keeps its files in $PGDATA, and the volume is at $1. Mount it above them" ;; esac
        until pg_isready -q -h {{Shared}}/old; do sleep 0.2; done
        IFS= read -r PGUSER <owner
        export PGUSER

        sql old >locale <<'SQL'
        SELECT unnest(array_remove(ARRAY['--encoding=' || pg_encoding_to_char(encoding), '--lc-collate=' || datcollate, '--lc-ctype=' || datctype,
          '--locale-provider=' || provider, '--' || provider || '-locale=' || coalesce(facts->>'datlocale', facts->>'daticulocale'),
          CASE current_setting('data_checksums') WHEN 'on' THEN '--data-checksums' END], NULL))
        FROM pg_database d, to_jsonb(d) AS facts,
          LATERAL (SELECT CASE facts->>'datlocprovider' WHEN 'i' THEN 'icu' WHEN 'b' THEN 'builtin' END) AS own(provider)
        WHERE datname = 'template0';
        SQL
        set --
        while IFS= read -r option; do set -- "$@" "$option"; done <locale
        mkdir -p "$PGDATA"
        initdb --no-sync -A trust -U "$PGUSER" "$@" >/dev/null
        cp -p settings/* "$PGDATA"
        postgres $options -c unix_socket_directories={{Shared}}/new -c wal_level=minimal -c max_wal_senders=0 -c max_wal_size=256MB 2>log &
        started=$!
        until pg_isready -q -h {{Shared}}/new; do kill -0 $started 2>/dev/null || { cat log >&2; exit 1; }; sleep 0.2; done

        owner="CREATE ROLE $(sql old -c 'SELECT quote_ident(current_user)');"
        { pg_dumpall -w -h {{Shared}}/old -l template1 || : >broken; } |
          { while IFS= read -r line && [ "$line" != "$owner" ]; do printf '%s\n' "$line"; done; cat; } | sql new -o /dev/null
        [ ! -e broken ] || fail 'The dump broke off'

        sql old -c "SELECT datname FROM pg_database WHERE datname <> 'template0' AND datconnlimit <> -2" >databases
        while IFS= read -r PGDATABASE; do
          before=$(count old)
          after=$(count new)
          [ "$before" = "$after" ] || fail "The tables of database $PGDATABASE have other numbers of rows after the load"
          sql new -c ANALYZE </dev/null
        done <databases
        kill -TERM $started
        wait $started
        """;

    private string Content => Path.Combine(stage, VolumeDirectories.Content);

    private string Meeting => Path.Combine(stage, "shared");

    private string Accounts => Path.Combine(stage, "passwd");

    /// <exception cref="IOException">The database cannot be converted with all its rows.</exception>
    public async Task RunAsync(ConversionImages tasks)
    {
        var upgrade = volume.Data!.Operation!.Upgrade!;
        var layout = await BlockingWork.RunAsync(Prepare).ConfigureAwait(false);
        var serve = Describe("before", layout, new TaskMount(captured, Earlier, ReadOnly: false), Serve, $"{Earlier}/{layout.Folder}");
        var load = Describe("after", layout, new TaskMount(Content, upgrade.Folder, ReadOnly: false), Load, upgrade.Folder, upgrade.DataFolder ?? "");
        await using (var before = await images.RunAsync(tasks.Before, serve, cancellationToken).ConfigureAwait(false))
        await using (var after = await images.RunAsync(tasks.After, load, cancellationToken).ConfigureAwait(false))
        {
            var serving = TaskScripts.ReadEndAsync(before, KeptCharacters, cancellationToken);
            var loading = TaskScripts.ReadEndAsync(after, KeptCharacters, cancellationToken);
            if (await Task.WhenAny(serving, loading).ConfigureAwait(false) == serving)
                throw new IOException($"The earlier image has stopped on the copy of its files: {Reason(await serving.ConfigureAwait(false))}");
            var said = await loading.ConfigureAwait(false);
            if (await after.Exited.WaitAsync(cancellationToken).ConfigureAwait(false) != 0) throw new IOException($"{upgrade.Image}: {Reason(said)}");
        }

        await BlockingWork.RunAsync(Finish).ConfigureAwait(false);
    }

    private static string Reason(string said) => Failure().Match(said) is { Success: true } failure
        ? failure.Groups["reason"].Value
        : said.Split('\n', StringSplitOptions.RemoveEmptyEntries).LastOrDefault("it said nothing");

    private DatabaseLayout Prepare()
    {
        var layout = DatabaseFiles.FindLayout(captured, platform: "") ?? throw new IOException("The volume has no files of PostgreSQL");
        if (DatabaseFiles.FindOtherFile(captured, DatabaseFiles.FindPostgres(captured)!) is { } other)
            throw new IOException($"The volume has files beside those of the database, such as {other}. They would be lost, so move them elsewhere first");

        // The database that runs must not lose its disk to a rehearsal.
        var plain = new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint };
        DiskReserve.Demand(stage, new DirectoryInfo(captured).EnumerateFiles("*", plain).Sum(file => file.Length));

        // Both images work as the owner of the files, and initdb needs an account for that number.
        File.WriteAllText(Accounts, string.Create(CultureInfo.InvariantCulture, $"postgres:x:{layout.User}:{layout.Group}::/:/bin/sh\n"));
        foreach (var path in (string[])[Accounts, Content, Directory.CreateDirectory(Meeting).FullName])
        {
            if (ThisMachine.Files.TrySetOwner(path, layout.User, layout.Group) is { } refusal)
                throw new IOException($"Cannot give {path} to user {layout.User}: {refusal}");
        }

        return layout;
    }

    private ImageScript Describe(string side, DatabaseLayout layout, TaskMount files, string script, params string[] arguments)
    {
        TaskMount[] mounts = [files, new(Meeting, Shared, ReadOnly: false), new(Accounts, "/etc/passwd", ReadOnly: true)];
        var user = string.Create(CultureInfo.InvariantCulture, $"{layout.User}:{layout.Group}");
        return new ImageScript($"actors-upgrade-{side}-{volume.Id}", user, mounts, script, arguments);
    }

    private void Finish()
    {
        if (DatabaseFiles.FindPostgres(Content) is null) throw new IOException("The new image keeps its files where the node does not find them");
        VolumeDirectories.Remove(Meeting);
        Inodes.FlushFileSystem(stage);
    }

    [GeneratedRegex("(ERROR|FATAL|PANIC|error): +(?<reason>.+)", RegexOptions.ExplicitCapture)]
    private static partial Regex Failure();
}
