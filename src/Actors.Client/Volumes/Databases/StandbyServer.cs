using System.Collections.Concurrent;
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
    private const int MostKeptLines = 100;

    // The arguments are the standby's name, the primary's host, port and platform, and whether to copy. The primary gives up a silent standby after
    // wal_sender_timeout, and frequent restart points keep a takeover short. The kept segments are those that the archive may lack then.
    private const string Script = $"""
        IFS= read -r PGPASSWORD
        export PGPASSWORD PGUSER={PrimarySettings.Role} PGCONNECT_TIMEOUT=5
        end_with_agent
        platform=$({PrimarySession.PrintPlatform})
        if [ "$platform" != "$4" ]; then echo "FATAL: The image has $platform here, and $4 at the primary. Name its digest" >&2; exit 1; fi
        if [ "$5" = copy ]; then
          pg_basebackup -h "$2" -p "$3" -w -D "$PGDATA" -X stream -c fast --no-manifest --no-sync \
            -d 'keepalives_idle=10 keepalives_interval=5 keepalives_count=4'
          echo copied
        fi
        : >"$PGDATA/standby.signal"
        while :; do pg_isready -h "$2" -p "$3" -q -t 2 -d postgres && echo reached || [ $? != 1 ] || echo reached; sleep 1; done &
        run_server $log_only -c hot_standby=off -c "primary_conninfo=host=$2 port=$3 application_name=$1 options='-c wal_sender_timeout=5s'" \
          -c primary_slot_name= -c restore_command= -c wal_receiver_timeout=10s -c wal_retrieve_retry_interval=1s -c checkpoint_timeout=30s \
          -c wal_keep_size=256MB -c max_logical_replication_workers=0
        wait $server
        """;

    private static readonly TimeSpan StopWithin = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<string> _output;
    private readonly TimeProvider _time;
    private readonly Task _run;
    private volatile IDriverExec? _container;
    private long _reachedAt;

    /// <param name="prepare">Makes the empty content of the volume; null: the files are whole.</param>
    /// <param name="output">Gets the lines of its log.</param>
    public StandbyServer(
        TaskImages images, HostVolume volume, StandbyOrder order, StandbyFiles files, Action? prepare, ConcurrentQueue<string> output, TimeProvider time)
    {
        _output = output;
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
            await using var container = await StartAsync(images, volume, files, copies: prepare is not null).ConfigureAwait(false);
            await container.WriteAsync(Encoding.UTF8.GetBytes($"{password}\n"), _stop.Token).ConfigureAwait(false);
            _container = container;
            await ReadAsync(container, files).ConfigureAwait(false);
        }
        catch (Exception e) when (e is StreamException or DriverException or IOException or UnauthorizedAccessException or FormatException)
        {
            Problem = e.Message.TrimEnd('.');
        }
    }

    // The settings of its data directory may name files that are not here.
    private async Task<IDriverExec> StartAsync(TaskImages images, HostVolume volume, StandbyFiles files, bool copies)
    {
        var layout = Source.Layout;
        var setup = ServerSetup.Parse(layout.Setup ?? "{}");
        var (image, _) = await SortOrders.ChooseAsync(images.Of(Source.Image), setup, _stop.Token).ConfigureAwait(false);
        var port = Source.Port.ToString(CultureInfo.InvariantCulture);
        string[] arguments = [PrimarySettings.NameOf(Generation), Source.Host, port, layout.Platform, copies ? "copy" : ""];
        var database = new OfflineDatabase(image, files.Content, layout, setup) { IsStandby = true };
        return await database.StartAsync(ContainerOf(volume.Id), Script, arguments, _stop.Token).ConfigureAwait(false);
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
            _output.Enqueue(line);
            if (_output.Count > MostKeptLines) _output.TryDequeue(out _);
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
