using System.Diagnostics;
using Actors.Ingress;

namespace Actors.Proxy;

/// <summary>Counts what goes to a service.</summary>
internal sealed class ServiceMeter
{
    private static readonly double[] Limits = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5];

    private readonly long[] _buckets = new long[Limits.Length + 1];
    private readonly int[] _latencies = new int[LatencyBuckets.Count];
    private (long At, long Requests, long Errors) _taken = (Stopwatch.GetTimestamp(), 0, 0);
    private long _requests;
    private long _errors;
    private long _ticks;
    private int _open;

    public void Begin() => Interlocked.Increment(ref _open);

    public void End(TimeSpan elapsed, bool isError)
    {
        Interlocked.Decrement(ref _open);
        Interlocked.Increment(ref _requests);
        Interlocked.Add(ref _ticks, elapsed.Ticks);
        if (isError) Interlocked.Increment(ref _errors);
        var bucket = 0;
        while (bucket < Limits.Length && elapsed.TotalSeconds > Limits[bucket]) bucket++;
        Interlocked.Increment(ref _buckets[bucket]);
    }

    public void AddLatency(TimeSpan elapsed) => Interlocked.Increment(ref _latencies[LatencyBuckets.IndexOf(elapsed)]);

    /// <summary>The traffic since the last call; null: there was none. Not for several threads at once.</summary>
    public ServiceTraffic? TakeTraffic(JobService service)
    {
        var (before, open) = (_taken, Volatile.Read(ref _open));
        _taken = (Stopwatch.GetTimestamp(), Interlocked.Read(ref _requests), Interlocked.Read(ref _errors));
        if (open == 0 && _taken.Requests == before.Requests) return null;

        var seconds = (float)Stopwatch.GetElapsedTime(before.At, _taken.At).TotalSeconds;
        var latencies = new float[_latencies.Length];
        for (var i = 0; i < latencies.Length; i++) latencies[i] = Interlocked.Exchange(ref _latencies[i], 0) / seconds;
        var used = Array.FindLastIndex(latencies, rate => rate > 0) + 1;
        return new ServiceTraffic(service, (_taken.Requests - before.Requests) / seconds, (_taken.Errors - before.Errors) / seconds, open, latencies[..used]);
    }

    public ServiceStatistics Read(ServiceId service, string job) => new(
        service.Namespace, service.Name, Interlocked.Read(ref _requests), Interlocked.Read(ref _errors), TimeSpan.FromTicks(Interlocked.Read(ref _ticks)).TotalSeconds, [.. _buckets], Volatile.Read(ref _open))
    {
        Job = job,
    };
}
