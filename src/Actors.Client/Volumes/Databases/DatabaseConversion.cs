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
internal sealed class DatabaseConversion(TaskImages images, HostVolume volume, string captured, string stage, CancellationToken cancellationToken)
{
    private const string Shared = "/actors-upgrade";

    private const string Serve = $"""
        end_with_agent
        cd {Shared}
        mkdir settings
        for file in "$PGDATA"/*.conf "$PGDATA"/*.crt "$PGDATA"/*.key; do [ ! -f "$file" ] || cp -p "$file" settings; done
        find_superuser
        PGHOST={Shared}
        start_server
        printf '%s\n' "$PGUSER" >owner
        wait $server
        """;

    // The argument is the folder of the volume. The dump creates the first superuser again, which is left out. psql ends with 0 if its input breaks
    // off. An extension may bring other rows in another version.
    private const string Load = $$"""
        end_with_agent
        cd {{Shared}}
        fail() { echo "error: $1" >&2; exit 1; }
        old() { sql -h {{Shared}} "$@"; }
        count() {
          $1 <<'SQL'
        SELECT format('SELECT %L, count(*) FROM ONLY %s', name, name) FROM pg_class c, LATERAL (SELECT c.oid::regclass::text) AS own(name)
        WHERE c.oid = 'pg_largeobject_metadata'::regclass OR relkind = 'r' AND relpersistence <> 't'
          AND relnamespace NOT IN ('pg_catalog'::regnamespace, 'information_schema'::regnamespace)
          AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')
        ORDER BY name COLLATE "C" \gexec
        SQL
        }
        case $PGDATA/ in "${1%/}"/*) ;; *) fail "The new image keeps its files in $PGDATA, and the volume is at $1. Mount it above them" ;; esac
        until [ -s owner ]; do sleep 0.2; done
        IFS= read -r PGUSER <owner
        export PGUSER

        old >locale <<'SQL'
        SELECT unnest(array_remove(ARRAY['--encoding=' || pg_encoding_to_char(encoding), '--lc-collate=' || datcollate, '--lc-ctype=' || datctype,
          '--locale-provider=' || provider, '--' || provider || '-locale=' || coalesce(facts->>'datlocale', facts->>'daticulocale'),
          '--wal-segsize=' || nullif(substring(current_setting('wal_segment_size') FROM '^([0-9]{1,2})MB'), '16'),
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
        checked=$(postgres -C port 2>&1) || case $checked in *unrecognized*) fail "unrecognized${checked#*unrecognized}" ;; esac
        start_server -c wal_level=minimal -c max_wal_senders=0 -c max_wal_size=256MB

        owner="CREATE ROLE $(old -c 'SELECT quote_ident(current_user)');"
        { pg_dumpall -w -h {{Shared}} -l template1 || : >broken; } |
          { while IFS= read -r line && [ "$line" != "$owner" ]; do printf '%s\n' "$line"; done; cat; } | sql -o /dev/null
        [ ! -e broken ] || fail 'The dump broke off'

        old -c "SELECT datname FROM pg_database WHERE datname <> 'template0' AND datconnlimit <> -2" >databases
        while IFS= read -r PGDATABASE; do
          before=$(count old)
          after=$(count sql)
          [ "$before" = "$after" ] || fail "The tables of database $PGDATABASE have other numbers of rows after the load"
          sql -c ANALYZE </dev/null
        done <databases
        stop_server
        """;

    private string Content => Path.Combine(stage, VolumeDirectories.Content);

    private string Meeting => Path.Combine(stage, "shared");

    /// <exception cref="IOException">The database cannot be converted with all its rows.</exception>
    public async Task RunAsync(ConversionImages tasks)
    {
        var upgrade = volume.Data!.Operation!.Upgrade!;
        var before = await BlockingWork.RunAsync(() => Prepare(images.Of(tasks.Before))).ConfigureAwait(false);
        var after = new OfflineDatabase(images.Of(tasks.After), Content, before.Layout, before.Setup)
        {
            Folder = upgrade.Folder,
            DataFolder = upgrade.DataFolder ?? "",
            Mounts = before.Mounts,
        };
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var serving = before.RunAsync($"actors-upgrade-before-{volume.Id}", Serve, [], read: null, stop.Token);
        var loading = after.RunAsync($"actors-upgrade-after-{volume.Id}", Load, [upgrade.Folder], read: null, stop.Token);
        var first = await Task.WhenAny(serving, loading).ConfigureAwait(false);
        await stop.CancelAsync().ConfigureAwait(false);
        await ((Task)Task.WhenAll(serving, loading)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        var problem = await first.ConfigureAwait(false);
        if (first == serving) throw new IOException($"The earlier image has stopped on the copy of its files: {problem}");
        if (problem is not null) throw new IOException($"{upgrade.Image}: {problem}");
        await BlockingWork.RunAsync(Finish).ConfigureAwait(false);
    }

    private OfflineDatabase Prepare(TaskImage image)
    {
        var database = OfflineDatabase.Find(image, captured, new TaskMount(Meeting, Shared, ReadOnly: false));
        if (DatabaseFiles.FindOtherFile(captured, DatabaseFiles.FindPostgres(captured)!) is { } other)
            throw new IOException($"The volume has files beside those of the database, such as {other}. They would be lost, so move them elsewhere first");

        // The database that runs must not lose its disk to a rehearsal.
        var plain = new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint };
        DiskReserve.Demand(stage, new DirectoryInfo(captured).EnumerateFiles("*", plain).Sum(file => file.Length));

        // Both images work as the owner of the files.
        database.Give(Content);
        database.Give(Directory.CreateDirectory(Meeting).FullName);
        return database;
    }

    private void Finish()
    {
        if (DatabaseFiles.FindPostgres(Content) is null) throw new IOException("The new image keeps its files where the node does not find them");
        VolumeDirectories.Remove(Meeting);
        Inodes.FlushFileSystem(stage);
    }
}
