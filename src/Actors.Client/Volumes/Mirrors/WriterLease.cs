using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.Drivers;
using Actors.Machine;

namespace Actors.Client.Volumes.Mirrors;

/// <summary>
/// While the standby of files may take over, their writers run only with a lease that the standby has granted. It ends before the copy gets older than
/// allowed. A lease that has lapsed is not renewed in its epoch. For any thread.
/// </summary>
internal sealed class WriterLease
{
    /// <summary>In the file, in place of the end of the lease: the writers need none.</summary>
    public const string Unbound = "-1";

    /// <summary>The guards need this many seconds to end the writers.</summary>
    private const int KillSeconds = 3;

    /// <summary>No writer waits for the standby, so some renewals may fail.</summary>
    private const int SlackSeconds = 8;

    private static readonly long LeaseSeconds = (long)MirroredFiles.Lease.TotalSeconds;

    private readonly Lock _lock = new();
    private readonly Func<long> _uptime;
    private readonly TaskCompletionSource _bound = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _epoch;
    private long? _until;
    private bool _isGranted;
    private (long Generation, long Uptime)? _copied;

    /// <param name="uptime">The seconds since the machine has booted.</param>
    public WriterLease(string folder, Func<long> uptime)
    {
        _uptime = uptime;
        FilePath = Path.Combine(folder, "lease");
        if (!File.Exists(FilePath) || File.ReadAllText(FilePath).Trim().Split(' ') is not [var until, var epoch, var boot]) return;
        _epoch = long.Parse(epoch, CultureInfo.InvariantCulture);
        if (until == Unbound) return;
        _until = boot == ProcessTable.BootId ? long.Parse(until, CultureInfo.InvariantCulture) : 0;
        _bound.SetResult();
    }

    /// <summary>What <see cref="TaskFence.Guard"/> reads.</summary>
    public string FilePath { get; }

    /// <summary>Completes when the writers first need a lease.</summary>
    public Task Bound => _bound.Task;

    public ConcurrentDictionary<IDriverTask, TaskFence> Guarded { get; } = new();

    public bool HasLapsed
    {
        get
        {
            lock (_lock) return _uptime() >= _until;
        }
    }

    public static long ReadUptime() => long.Parse(File.ReadAllText("/proc/uptime").Split('.')[0], CultureInfo.InvariantCulture);

    /// <summary>The standby of a generation has the state of some time ago.</summary>
    public void NoteCopy(long generation, TimeSpan age)
    {
        lock (_lock) _copied = (generation, _uptime() - (long)Math.Ceiling(age.TotalSeconds));
    }

    /// <summary>Stores what follows from an order on the disk before it reports. Blocks.</summary>
    public PrimaryReport Obey(StandbyOrder order)
    {
        lock (_lock)
        {
            var standby = order.Standby;
            var now = _uptime();
            var copiedAt = _copied?.Generation == standby.Place?.Generation ? _copied?.Uptime : null;
            var isFresh = now + LeaseSeconds + KillSeconds <= copiedAt + standby.Files!.MaxLoss.TotalSeconds;
            if (standby.Epoch > _epoch && standby.Phase is StandbyPhase.Behind or StandbyPhase.Joining) BeginEpoch(standby, now);
            if (standby.Epoch == _epoch && now < _until) Continue(order, now, isFresh);
            var hasLapsed = now >= _until;
            var late = $"Copying takes too long for an allowed loss of {GoDuration.Format(standby.Files.MaxLoss)}. If this lasts, allow a longer time";
            return new PrimaryReport(_epoch)
            {
                IsCaughtUp = isFresh,
                IsConfirmed = _isGranted,
                Stamp = hasLapsed ? null : now,
                HasYielded = hasLapsed && copiedAt >= _until + KillSeconds,
                MissingFor = TimeSpan.FromSeconds(Math.Max(now + LeaseSeconds - SlackSeconds - _until ?? 0, 0)),
                Problem = copiedAt is not null && !isFresh ? late : null,
            };
        }
    }

    private void BeginEpoch(Standby standby, long now)
    {
        Store(standby.Epoch, standby.Phase == StandbyPhase.Joining ? now + LeaseSeconds : null);
        _isGranted = false;
        if (_until is not null) _bound.TrySetResult();
    }

    private void Continue(StandbyOrder order, long now, bool isFresh)
    {
        var granted = order.Stamp <= now ? order.Stamp + LeaseSeconds : null;
        if (order.MustYield)
        {
            Store(_epoch, now);
        }
        else if (isFresh && granted > _until)
        {
            Store(_epoch, granted);
            _isGranted = true;
        }
    }

    // The line always has the same length, so that a full disk cannot end the lease. A renewal need not outlive the machine.
    private void Store(long epoch, long? until)
    {
        var line = FormattableString.Invariant($"{until?.ToString(CultureInfo.InvariantCulture) ?? Unbound} {epoch} {ProcessTable.BootId}").PadRight(99) + "\n";
        if (_epoch == 0)
        {
            var folder = Path.GetDirectoryName(FilePath)!;
            PrivateFiles.CreateDirectory(Path.GetDirectoryName(folder)!);
            PrivateFiles.CreateDirectory(folder);
            AtomicFile.Write(FilePath, line);
            Inodes.FlushFileSystem(folder);
        }
        else
        {
            using var stream = new FileStream(FilePath, FileMode.Open, FileAccess.Write);
            stream.Write(Encoding.ASCII.GetBytes(line));
            stream.Flush(flushToDisk: epoch != _epoch);
        }

        _epoch = epoch;
        _until = until;
    }
}
