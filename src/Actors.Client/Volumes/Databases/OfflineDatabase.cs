using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Client.Images;
using Actors.Contracts.Link;
using Actors.Drivers;
using Actors.Machine;

namespace Actors.Client.Volumes.Databases;

/// <summary>
/// The files of a database outside of its task. Replays, upgrades, standbys, copies and the past all open them here, with the image and the
/// <see cref="ServerSetup"/> of the task. Nothing reaches such a server from outside, and it runs no background jobs.
/// </summary>
/// <param name="content">The files of the volume, or null for none.</param>
/// <param name="setup">Null for files that have none, which get the settings of their data directory.</param>
internal sealed partial class OfflineDatabase(TaskImage image, string? content, DatabaseLayout layout, ServerSetup? setup)
{
    private const int FewestPreparedTransactions = 256;
    private const long FewestMemoryBytes = 512L << 20;

    /// <summary>What a server may write between two looks at the disk.</summary>
    private const long MarginBytes = 128L << 20;

    // Options on the command line also win over ALTER SYSTEM. Replication slots need the level of the log. A server that only applies its log adds
    // $log_only, because libraries may need files that only the task has. The end of the input means that the agent is gone.
    private const string Functions = """
        set -e
        exec 3<&0
        export PGDATA="${1:-$PGDATA}" PGHOST=/dev/shm PGPORT=5432 PGDATABASE=template1 LC_MESSAGES=C
        export PGOPTIONS='-c statement_timeout=0 -c default_transaction_read_only=off'
        settings=$2 log_only=$3
        [ -n "$settings" ] || settings="include_if_exists '$PGDATA/postgresql.conf'"
        printf '%s\n' "$settings" >/dev/shm/settings
        echo 'local all all trust' >/dev/shm/rules
        options="-c config_file=/dev/shm/settings -c hba_file=/dev/shm/rules -c ident_file=/dev/null -c listen_addresses= -c port=5432 -c ssl=off
          -c shared_buffers=128MB -c huge_pages=off -c autovacuum=off -c max_worker_processes=0 -c max_prepared_transactions=$4 -c wal_level=logical
          -c archive_mode=off -c synchronous_standby_names= -c restart_after_crash=off -c logging_collector=off -c log_destination=stderr
          -c log_line_prefix= -c log_min_messages=warning -c log_checkpoints=off -c log_statement=none -c lc_messages=C"
        shift 4
        rm -f "$PGDATA/postmaster.pid"

        end_with_agent() { (cat <&3; kill -INT -1; sleep 10; kill -KILL -1) >/dev/null 2>&1 & }
        sql() { psql -X -q -w -A -t -v ON_ERROR_STOP=1 "$@"; }
        run_server() { postgres $options -c "unix_socket_directories=$PGHOST" "$@" <&3 & server=$!; }
        is_ready() {
          case $(cat "$PGDATA/postmaster.pid" 2>/dev/null) in *'ready   ') ;; *starting | *'standby ' | '') false ;; *) pg_isready -q -U "$PGUSER" ;; esac
        }
        start_server() { run_server -c fsync=off "$@"; until is_ready; do kill -0 $server 2>/dev/null; sleep 0.1; done; }
        stop_server() { kill -INT $server; wait $server; }
        ask_files() {
          echo "COPY ($1) TO '/dev/shm/answer'" | postgres --single $options $log_only -c fsync=off template1 >/dev/null
          IFS= read -r answer </dev/shm/answer
        }
        find_superuser() { ask_files 'SELECT rolname FROM pg_authid WHERE oid = 10'; export PGUSER="$answer"; }

        """;

    private static readonly TimeSpan DiskInterval = TimeSpan.FromMilliseconds(100);

    public DatabaseLayout Layout => layout;

    public ServerSetup? Setup => setup;

    /// <summary>Where the container sees the volume.</summary>
    public string Folder { get; init; } = "/actors-volume";

    /// <summary>Where it sees the data directory; "" for the place that the image has.</summary>
    public string DataFolder { get => field ?? $"{Folder}/{layout.Folder}"; init; }

    public IReadOnlyList<TaskMount> Mounts { get; init; } = [];

    /// <summary>It reaches other machines, and may use only the memory that is reserved for it.</summary>
    public bool IsStandby { get; init; }

    /// <summary>Finds the database in a copy of a volume. It blocks.</summary>
    /// <exception cref="IOException">There is none.</exception>
    public static OfflineDatabase Find(TaskImage image, string content, params IReadOnlyList<TaskMount> mounts)
    {
        var layout = DatabaseFiles.FindLayout(content, platform: "") ?? throw new IOException("The volume has no files of PostgreSQL");
        return new OfflineDatabase(image, content, layout, ServerSetup.Read(content)) { Mounts = mounts };
    }

    /// <summary>Makes a path that of the database's user.</summary>
    public void Give(string path)
    {
        if (ThisMachine.Files.TrySetOwner(path, layout.User, layout.Group) is { } refusal)
            throw new IOException($"Cannot give {path} to user {layout.User}: {refusal}");
    }

    /// <param name="script">It has the functions above, and runs as the owner of the files.</param>
    public Task<IDriverExec> StartAsync(string name, string script, IEnumerable<string> arguments, CancellationToken cancellationToken)
    {
        List<TaskMount> mounts = [new(image.Directories.WriteAccount(layout.User, layout.Group), "/etc/passwd", ReadOnly: true), .. Mounts];
        if (content is not null) mounts.Add(new TaskMount(content, Folder, ReadOnly: false));
        string[] facts =
        [
            DataFolder,
            setup is null ? "" : $"{setup.Settings}\n",
            setup is { HasCustomLog: false } ? "-c shared_preload_libraries= -c session_preload_libraries=" : "",
            Math.Max(FewestPreparedTransactions, setup?.PreparedTransactions ?? 0).ToString(CultureInfo.InvariantCulture),
        ];
        var user = string.Create(CultureInfo.InvariantCulture, $"{layout.User}:{layout.Group}");
        var memory = Math.Max(image.MemoryBytes, FewestMemoryBytes);
        var container = new ImageScript(name, user, mounts, Functions + script, [.. facts, .. arguments])
        {
            UsesHostNetwork = IsStandby,
            MemoryBytes = IsStandby ? memory : 0,
            SharedMemoryBytes = memory,
        };
        return image.RunAsync(container, cancellationToken);
    }

    /// <param name="read">Gets the container and each line of its standard output.</param>
    /// <returns>Why it failed, or null.</returns>
    /// <exception cref="IOException">It was ended before it took the reserve of the disk.</exception>
    public async Task<string?> RunAsync(
        string name, string script, IEnumerable<string> arguments, Func<IDriverExec, string, Task>? read, CancellationToken cancellationToken)
    {
        DiskReserve.Demand(content!, MarginBytes);
        await using var container = await StartAsync(name, script, arguments, cancellationToken).ConfigureAwait(false);
        var reading = ReadAsync(container, read, cancellationToken);
        while (await Task.WhenAny(reading, Task.Delay(DiskInterval, CancellationToken.None)).ConfigureAwait(false) != reading)
            DiskReserve.Demand(content!, MarginBytes);
        return await reading.ConfigureAwait(false);
    }

    private static async Task<string?> ReadAsync(IDriverExec container, Func<IDriverExec, string, Task>? read, CancellationToken cancellationToken)
    {
        string? reason = null;
        var last = "It said nothing";
        await foreach (var (isError, line) in TaskScripts.ReadLinesAsync(container, cancellationToken).ConfigureAwait(false))
        {
            if (isError) last = line;
            else if (read is not null) await read(container, line).ConfigureAwait(false);
            if (isError && Failure().Match(line) is { Success: true } failure) reason ??= failure.Groups["reason"].Value;
        }

        return await container.Exited.WaitAsync(cancellationToken).ConfigureAwait(false) == 0 ? null : reason ?? last;
    }

    [GeneratedRegex("(ERROR|FATAL|PANIC|error): +(?! |the database system is)(?<reason>.+)", RegexOptions.ExplicitCapture)]
    private static partial Regex Failure();
}
