using Actors.Contracts;
using Actors.Operations.Releases;
using Actors.Server.Usage;
using Actors.State;

namespace Actors.Server.Releases;

/// <summary>Counts the requests of the jobs that have a record of releases. Every server does, so that a new leader knows the earlier rates.</summary>
internal sealed class ReleaseTraffic : IUsageObserver
{
    /// <summary>The baseline, the watch, and a slow rollout between them.</summary>
    private static readonly TimeSpan KeptFor = TimeSpan.FromHours(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<JobId, Queue<Sample>> _samples = [];
    private volatile string? _silentNode;

    public void Observe(UsageRound round, RegionState state)
    {
        _silentNode = round.SilentNode;
        lock (_lock)
        {
            foreach (var (job, use) in round.Jobs.Where(job => job.Value.Services.Count > 0 && ReleaseRecords.Exists(state, job.Key)))
            {
                var samples = _samples[job] = _samples.GetValueOrDefault(job) ?? new Queue<Sample>();
                var seconds = round.Interval.TotalSeconds;
                foreach (var (service, traffic) in use.Services.Where(service => service.Value.Requests > 0))
                    samples.Enqueue(new Sample(service, round.At - round.Interval, round.At, traffic.Requests * seconds, traffic.Errors * seconds));
            }

            foreach (var (job, samples) in _samples.ToList())
            {
                while (samples.TryPeek(out var oldest) && round.At - oldest.Until > KeptFor) samples.Dequeue();
                if (samples.Count == 0) _samples.Remove(job);
            }
        }
    }

    public IJobTraffic Of(JobId job)
    {
        lock (_lock) return new JobTraffic([.. _samples.GetValueOrDefault(job) ?? []], _silentNode);
    }

    private sealed record Sample(string Service, DateTimeOffset From, DateTimeOffset Until, double Requests, double Errors);

    private sealed record JobTraffic(IReadOnlyList<Sample> Samples, string? SilentNode) : IJobTraffic
    {
        public IReadOnlyDictionary<string, RequestCount> Count(DateTimeOffset from, DateTimeOffset until) => Samples
            .Where(sample => sample.From >= from && sample.Until <= until)
            .GroupBy(sample => sample.Service)
            .ToDictionary(
                service => service.Key,
                service => new RequestCount((long)Math.Round(service.Sum(one => one.Requests)), (long)Math.Round(service.Sum(one => one.Errors))));
    }
}
