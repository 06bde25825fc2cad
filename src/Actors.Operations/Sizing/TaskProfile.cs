using System.Runtime.InteropServices;

namespace Actors.Operations.Sizing;

/// <summary>A task has run out of memory.</summary>
public readonly record struct MemoryFailure(DateTimeOffset At, int LimitMb);

/// <summary>What the instances of a task have used, in a fixed size: a histogram of CPU that fades, and the memory peak of each day.</summary>
public sealed class TaskProfile
{
    /// <summary>A week, and today.</summary>
    public const int Days = 8;

    // Each bucket is 5 % wider than the one before. Together they reach 1,000,000 MHz.
    private const int Buckets = 176;
    private const double FirstBucketMhz = 10;
    private const double Growth = 1.05;
    private const double HalfLifeHours = 24;

    private readonly float[] _cpuSeconds = new float[Buckets];
    private readonly float[] _cpuPeaks = new float[Days];
    private readonly float[] _memoryPeaks = new float[Days];

    public TaskProfile(DateTimeOffset now) => FirstSeen = LastSeen = now;

    public DateTimeOffset FirstSeen { get; }

    public DateTimeOffset LastSeen { get; private set; }

    /// <summary>For how long there were samples.</summary>
    public TimeSpan Observed { get; private set; }

    /// <summary>The latest failure at the highest limit, within <see cref="Days"/>.</summary>
    public MemoryFailure? Failure { get; private set; }

    public double PeakMb => _memoryPeaks.Max();

    public double PeakMhz => _cpuPeaks.Max();

    public double MeanMhz => _cpuSeconds.Select((seconds, bucket) => seconds * StartOf(bucket + 0.5)).Sum() / Math.Max(_cpuSeconds.Sum(), float.Epsilon);

    public static TaskProfile Read(BinaryReader reader)
    {
        var profile = new TaskProfile(ReadTime()) { LastSeen = ReadTime(), Observed = TimeSpan.FromTicks(reader.ReadInt64()) };
        profile.Failure = new MemoryFailure(ReadTime(), reader.ReadInt32()) is { LimitMb: > 0 } failure ? failure : null;
        foreach (var values in profile.Arrays()) reader.BaseStream.ReadExactly(MemoryMarshal.AsBytes(values.AsSpan()));
        return profile;

        DateTimeOffset ReadTime() => new(reader.ReadInt64(), TimeSpan.Zero);
    }

    public void Write(BinaryWriter writer)
    {
        foreach (var ticks in (ReadOnlySpan<long>)[FirstSeen.UtcTicks, LastSeen.UtcTicks, Observed.Ticks, Failure?.At.UtcTicks ?? 0]) writer.Write(ticks);
        writer.Write(Failure?.LimitMb ?? 0);
        foreach (var values in Arrays()) writer.Write(MemoryMarshal.AsBytes(values.AsSpan()));
    }

    /// <summary>Adds one sample of each instance. The busiest one counts by itself, and the others with their mean.</summary>
    public void Add(DateTimeOffset now, TimeSpan interval, int instances, double sumMhz, double maxMhz, double maxMb)
    {
        Age(now);
        Observed += interval;
        var share = (float)interval.TotalSeconds / instances;
        _cpuSeconds[BucketOf(maxMhz)] += share;
        if (instances > 1) _cpuSeconds[BucketOf((sumMhz - maxMhz) / (instances - 1))] += share * (instances - 1);
        var today = DayOf(now) % Days;
        _cpuPeaks[today] = Math.Max(_cpuPeaks[today], (float)maxMhz);
        _memoryPeaks[today] = Math.Max(_memoryPeaks[today], (float)maxMb);
    }

    public void Add(DateTimeOffset now, MemoryFailure failure)
    {
        if (Failure is not { } known || (failure.LimitMb, failure.At).CompareTo((known.LimitMb, known.At)) > 0) Failure = failure;
        Age(now);
    }

    /// <summary>The CPU use that was not exceeded for a share of the time.</summary>
    public double PercentileMhz(double percent)
    {
        var (left, bucket) = (_cpuSeconds.Sum() * percent / 100, 0);
        while (bucket < Buckets - 1 && (left -= _cpuSeconds[bucket]) > 0) bucket++;
        return Math.Min(StartOf(bucket + 1), PeakMhz);
    }

    private static double StartOf(double bucket) => FirstBucketMhz * (Math.Pow(Growth, bucket) - 1) / (Growth - 1);

    private static int BucketOf(double mhz) => Math.Clamp((int)Math.Log(1 + (mhz * (Growth - 1) / FirstBucketMhz), Growth), 0, Buckets - 1);

    private static long DayOf(DateTimeOffset time) => time.UtcTicks / TimeSpan.TicksPerDay;

    private float[][] Arrays() => [_cpuSeconds, _cpuPeaks, _memoryPeaks];

    private void Age(DateTimeOffset now)
    {
        var hours = (now.UtcTicks / TimeSpan.TicksPerHour) - (LastSeen.UtcTicks / TimeSpan.TicksPerHour);
        if (hours > 0)
        {
            var factor = (float)Math.Pow(0.5, hours / HalfLifeHours);
            foreach (ref var seconds in _cpuSeconds.AsSpan()) seconds *= factor;
        }

        var days = Math.Min(DayOf(now) - DayOf(LastSeen), Days);
        for (var day = DayOf(now) - days + 1; day <= DayOf(now); day++) _cpuPeaks[day % Days] = _memoryPeaks[day % Days] = 0;
        if (days == Days) Observed = TimeSpan.Zero;
        if (now - Failure?.At > TimeSpan.FromDays(Days)) Failure = null;
        LastSeen = now;
    }
}
