using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Drivers;

namespace Actors.Client.Telemetry;

/// <summary>Counts what happens to tasks, under Nomad's names. <see cref="UpDownCounter{T}"/> keeps them: Prometheus' exporter appends <c>_total</c> to the name of a <see cref="Counter{T}"/>.</summary>
internal sealed class TaskCounters : IDisposable
{
    // While no server is reachable, nobody takes them.
    private const int MaxRecentRestarts = 1_000;

    private readonly ConcurrentQueue<AllocationId> _recentRestarts = new();
    private readonly Meter _meter = new("Actors.Client.Tasks");
    private readonly UpDownCounter<long> _started;
    private readonly UpDownCounter<long> _restarts;
    private readonly UpDownCounter<long> _outOfMemory;
    private readonly UpDownCounter<long> _completed;
    private readonly UpDownCounter<long> _failed;

    public TaskCounters()
    {
        _started = _meter.CreateUpDownCounter<long>("nomad.client.allocs.running", description: "Started tasks.");
        _restarts = _meter.CreateUpDownCounter<long>("nomad.client.allocs.restart", description: "Restarted tasks.");
        _outOfMemory = _meter.CreateUpDownCounter<long>("nomad.client.allocs.oom_killed", description: "Tasks that exceeded their memory limit.");
        _completed = _meter.CreateUpDownCounter<long>("nomad.client.allocs.complete", description: "Tasks that ended without an error.");
        _failed = _meter.CreateUpDownCounter<long>("nomad.client.allocs.failed", description: "Tasks that failed permanently.");
    }

    public void Started(Allocation allocation) => _started.Add(1, Labels(allocation));

    public void Restarted(Allocation allocation)
    {
        _restarts.Add(1, Labels(allocation));
        if (_recentRestarts.Count < MaxRecentRestarts) _recentRestarts.Enqueue(allocation.Id);
    }

    /// <summary>The allocation of each restart since the last call.</summary>
    public IEnumerable<AllocationId> TakeRestarts()
    {
        while (_recentRestarts.TryDequeue(out var allocation)) yield return allocation;
    }

    public void Exited(Allocation allocation, TaskExit exit)
    {
        if (exit.OutOfMemory) _outOfMemory.Add(1, Labels(allocation));
    }

    public void Ended(Allocation allocation, bool failed) => (failed ? _failed : _completed).Add(1, Labels(allocation));

    public void Dispose() => _meter.Dispose();

    // Without the ID of the allocation: series of allocations that are gone would stay as long as the agent runs.
    private static KeyValuePair<string, object?>[] Labels(Allocation allocation) => [new("namespace", allocation.JobId.Namespace), new("job", allocation.JobId.Id), new("task_group", allocation.TaskGroup)];
}
