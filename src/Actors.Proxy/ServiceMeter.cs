using Actors.Ingress;

namespace Actors.Proxy;

/// <summary>Counts what goes to a service.</summary>
internal sealed class ServiceMeter
{
    private static readonly double[] Limits = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5];

    private readonly long[] _buckets = new long[Limits.Length + 1];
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

    public ServiceStatistics Read(ServiceId service, string job) => new(
        service.Namespace, service.Name, Interlocked.Read(ref _requests), Interlocked.Read(ref _errors), TimeSpan.FromTicks(Interlocked.Read(ref _ticks)).TotalSeconds, [.. _buckets], Volatile.Read(ref _open))
    {
        Job = job,
    };
}
