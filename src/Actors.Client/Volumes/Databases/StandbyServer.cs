using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Actors.Client.Images;
using Actors.Client.Streams;
using Actors.Client.Volumes.Copying;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.Drivers;

namespace Actors.Client.Volumes.Databases;

/// <summary>
/// One run of a standby's container, from the job's own image: it copies the primary if it must, and then follows it. It takes no connections, and
/// ends with the agent.
/// </summary>
internal sealed partial class StandbyServer : IAsyncDisposable
{
    private const string Inside = "/actors-volume";

    // The arguments are the data directory, the standby's name, the primary's host, port and platform, and whether to copy. Its own settings may name files
    // that are not here. The primary gives up a silent standby after wal_sender_timeout, and frequent restart points keep a takeover short. The end of
    // the input stops the server, which "kill -1" would not reach as process 1.
    private const string Script = $"""
        set -e
        IFS= read -r PGPASSWORD
        export PGPASSWORD PGUSER={PrimarySettings.Role} PGHOST="$3" PGPORT="$4" PGCONNECT_TIMEOUT=5 LC_MESSAGES=C
        exec 3<&0
        (cat <&3; kill -INT -1; sleep 10; kill -KILL -1) >/dev/null 2>&1 &
        platform=$({PrimarySession.PrintPlatform})
        if [ "$platform" != "$5" ]; then echo "FATAL: The image has $platform here, and $5 at the primary. Name its digest" >&2; exit 1; fi
        if [ "$6" = copy ]; then
          pg_basebackup -w -D "$1" -X stream -c fast --no-manifest --no-sync -d 'keepalives_idle=10 keepalives_interval=5 keepalives_count=4'
          echo copied
        fi
        rm -f "$1/postmaster.pid"
        : >"$1/standby.signal"
        while :; do pg_isready -q -t 2 -d postgres && echo reached || [ $? != 1 ] || echo reached; sleep 1; done &
        postgres -D "$1" -c config_file=/dev/null -c hot_standby=off -c listen_addresses= -c unix_socket_directories=/dev/shm \
          -c "primary_conninfo=application_name=$2 options='-c wal_sender_timeout=5s'" -c primary_slot_name= -c restore_command= \
          -c wal_receiver_timeout=10s -c wal_retrieve_retry_interval=1s -c checkpoint_timeout=30s -c archive_mode=off -c ssl=off \
          -c shared_preload_libraries= -c logging_collector=off -c log_destination=stderr -c log_line_prefix= -c log_checkpoints=off -c lc_messages=C \
          -c max_prepared_transactions=256 || exit
        """;

    private static readonly TimeSpan StopWithin = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stop = new();
    private readonly TimeProvider _time;
    private readonly Task _run;
    private volatile IDriverExec? _container;
    private long _reachedAt;

    /// <param name="prepare">Makes the empty content of the volume; null: the files are whole.</param>
    public StandbyServer(TaskImages images, HostVolume volume, StandbyOrder order, StandbyFiles files, Action? prepare, TimeProvider time)
    {
        Source = order.Source!;
        Generation = order.Standby.Place!.Generation;
        _time = time;
        _reachedAt = time.GetTimestamp();
        _run = Task.Run(() => RunAsync(images, volume, order.Password, files, prepare));
    }

    public StandbySource Source { get; }

    public long Generation { get; }

    public bool HasEnded => _run.IsCompleted;

    public TimeSpan LostFor => _time.GetElapsedTime(Volatile.Read(ref _reachedAt));

    /// <summary>The primary has deleted a part of the log that it needs.</summary>
    public bool IsOutdated { get; private set; }

    public string? Problem { get; private set; }

    /// <summary>A volume has one standby on a node, so a new container replaces one that was left.</summary>
    public static string ContainerOf(string volumeId) => $"actors-standby-{volumeId}";

    /// <summary>Gives it some seconds to write its pages, which shortens the next start.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_container is { } container && !HasEnded)
        {
            await container.CloseInputAsync(CancellationToken.None).ConfigureAwait(false);
            await _run.WaitAsync(StopWithin, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await _stop.CancelAsync().ConfigureAwait(false);
        await _run.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task RunAsync(TaskImages images, HostVolume volume, string password, StandbyFiles files, Action? prepare)
    {
        try
        {
            if (prepare is not null) await BlockingWork.RunAsync(prepare).ConfigureAwait(false);
            var script = Describe(volume, files, copies: prepare is not null);
            await using var container = await images.RunAsync(Source.Image, script, _stop.Token).ConfigureAwait(false);
            await container.WriteAsync(Encoding.UTF8.GetBytes($"{password}\n"), _stop.Token).ConfigureAwait(false);
            _container = container;
            await ReadAsync(container, files).ConfigureAwait(false);
        }
        catch (Exception e) when (e is StreamException or DriverException or IOException or UnauthorizedAccessException or FormatException)
        {
            Problem = e.Message.TrimEnd('.');
        }
    }

    private ImageScript Describe(HostVolume volume, StandbyFiles files, bool copies)
    {
        var layout = Source.Layout;
        var port = Source.Port.ToString(CultureInfo.InvariantCulture);
        string[] arguments = [$"{Inside}/{layout.Folder}", PrimarySettings.NameOf(Generation), Source.Host, port, layout.Platform, copies ? "copy" : ""];
        var user = string.Create(CultureInfo.InvariantCulture, $"{layout.User}:{layout.Group}");
        return new ImageScript(ContainerOf(volume.Id), user, [new(files.Content, Inside, ReadOnly: false)], Script, arguments) { UsesHostNetwork = true };
    }

    private async Task ReadAsync(IDriverExec container, StandbyFiles files)
    {
        string? last = null;
        await foreach (var (isError, line) in TaskScripts.ReadLinesAsync(container, _stop.Token).ConfigureAwait(false))
        {
            if (!isError)
            {
                Volatile.Write(ref _reachedAt, _time.GetTimestamp());
                if (line == "copied") await BlockingWork.RunAsync(files.MarkWhole).ConfigureAwait(false);
                continue;
            }

            last = line;
            IsOutdated |= MissingSegment().IsMatch(line);
            if (Failure().Match(line) is { Success: true } failure) Problem = failure.Groups["reason"].Value.TrimEnd('.');
            else if (line.Contains("started streaming", StringComparison.Ordinal)) Problem = null;
        }

        Problem ??= last;
    }

    // The rest of the message is in the language of the primary.
    [GeneratedRegex("could not receive data from WAL stream: .*[0-9A-F]{24}")]
    private static partial Regex MissingSegment();

    [GeneratedRegex("^(FATAL|PANIC|pg_basebackup: error): +(?<reason>.+)", RegexOptions.ExplicitCapture)]
    private static partial Regex Failure();
}
