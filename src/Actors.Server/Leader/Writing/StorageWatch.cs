using Actors.Server.RegionLog;

namespace Actors.Server.Leader.Writing;

/// <summary>Times the write of a row, and decides when the database is probed.</summary>
internal sealed class StorageWatch(RegionLogOptions options)
{
    /// <summary>What even a slow disk stores in a second.</summary>
    private const double BytesPerSecond = 1 << 20;

    /// <summary>Writes take milliseconds: after this long, the database is probed.</summary>
    private static readonly TimeSpan SlowWrite = TimeSpan.FromMilliseconds(500);

    /// <summary>How long the database may take to answer while a write waits.</summary>
    private static readonly TimeSpan ProbeWithin = TimeSpan.FromMilliseconds(750);

    /// <summary>The same while nothing waits: enough for the second attempt when the first packet is lost.</summary>
    private static readonly TimeSpan IdleProbeWithin = TimeSpan.FromMilliseconds(2500);

    private (long Since, TimeSpan Within)? _write;
    private long _checkedAt;
    private bool _isProbing;
    private long _probedAt;

    public bool IsWriting => _write is not null;

    /// <summary>How long the present write has taken; zero without one.</summary>
    public TimeSpan WriteTime => _write is { } write ? options.Time.GetElapsedTime(write.Since) : TimeSpan.Zero;

    public bool IsWriteSlow => WriteTime > SlowWrite;

    public bool IsWriteOverdue => WriteTime > _write?.Within;

    public void BeginWrite(long bytes)
    {
        var enough = options.SmallWriteTime + TimeSpan.FromSeconds(bytes / BytesPerSecond);
        _write = (options.Time.GetTimestamp(), enough < options.MaxWriteTime ? enough : options.MaxWriteTime);
    }

    /// <returns>The timestamp at which the write began.</returns>
    public long EndWrite()
    {
        var since = _write?.Since ?? 0;
        _write = null;
        return since;
    }

    /// <summary>Notes a periodic check.</summary>
    /// <returns>False: it is late. A process that was starved or suspended may have the write's result in its mailbox.</returns>
    public bool CheckInTime()
    {
        var isLate = options.Time.GetElapsedTime(_checkedAt) > 2 * options.BeatInterval;
        _checkedAt = options.Time.GetTimestamp();
        return !isLate;
    }

    /// <summary>Probes the database if a write is slow, or if an open log was idle for long.</summary>
    /// <returns>The problem that the probe finds; null: no probe is due.</returns>
    public Task<string?>? ProbeIfDue(bool isOpen)
    {
        if (_isProbing || options.Probe is not { } probe || !(IsWriteSlow || (isOpen && !IsWriting && options.Time.GetElapsedTime(_probedAt) > options.ProbeInterval)))
            return null;
        _isProbing = true;
        return probe(IsWriting ? ProbeWithin : IdleProbeWithin);
    }

    public void EndProbe() => (_isProbing, _probedAt) = (false, options.Time.GetTimestamp());
}
