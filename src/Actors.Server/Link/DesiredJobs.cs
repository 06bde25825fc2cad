using System.Collections.Concurrent;
using System.Text.Json;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Serialization;
using Google.Protobuf;

namespace Actors.Server.Link;

/// <summary>
/// Caches jobs in the form that is sent to clients. Every client with an allocation of a job needs it, and serializing and compressing it takes longer than sending it. Thread-safe.
/// </summary>
/// <param name="keptBytes">The most recently used jobs up to this size stay in the cache, which can grow to twice the size. Slow clients can need thousands of jobs at the same time.</param>
internal sealed class DesiredJobs(long keptBytes = 16 << 20)
{
    private readonly Lock _replacing = new();
    private volatile Generation _recent = new();
    private volatile Generation _former = new();

    /// <summary>A version of a job, as the state has it.</summary>
    public DesiredJob Of(Job job)
    {
        var recent = _recent;
        if (recent.Jobs.TryGetValue(job, out var known))
            return known;

        if (!_former.Jobs.TryGetValue(job, out var written))
            written = Write(job);
        if (recent.Jobs.TryAdd(job, written) && Interlocked.Add(ref recent.Bytes, written.JobDeflated.Length) > keptBytes)
            Replace(recent);
        return written;
    }

    /// <summary>Starts an empty generation. Jobs that are used again move into it. The others are dropped at the next replacement.</summary>
    private void Replace(Generation full)
    {
        lock (_replacing)
        {
            if (_recent == full)
                (_former, _recent) = (full, new Generation());
        }
    }

    private static DesiredJob Write(Job job)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(job, ContractsJson.Default.Job);
        var compressed = UnsafeByteOperations.UnsafeWrap(CompressedJson.Compress(json));
        return new DesiredJob { Namespace = job.Namespace, JobId = job.Id, Version = job.Version, JobDeflated = compressed };
    }

    private sealed class Generation
    {
        public long Bytes;

        // By reference: a version of a job is the same object for as long as the state has it, and comparing jobs takes long.
        public ConcurrentDictionary<Job, DesiredJob> Jobs { get; } = new(ReferenceEqualityComparer.Instance);
    }
}
