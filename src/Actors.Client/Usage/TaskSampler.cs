using System.Collections.Concurrent;
using Actors.Contracts;
using Actors.Drivers;

namespace Actors.Client.Usage;

internal sealed record SampledTask(AllocationId Allocation, string Name, Func<CancellationToken, Task<TaskUsage>> ReadUsage);

/// <summary>Asks the drivers what their tasks use, and leaves out those that do not answer in time.</summary>
internal static class TaskSampler
{
    private const double Mebibyte = 1024 * 1024;

    // Docker 20.10 answers all waiting requests once a second, so only four or five batches meet the deadline.
    // But an engine that gets hundreds of requests at once answers nothing else.
    private const int TasksAtOnce = 64;

    private static readonly TimeSpan MeasureWithin = TimeSpan.FromSeconds(5);

    public static async Task<IReadOnlyCollection<MeasuredTask>> MeasureAsync(IEnumerable<SampledTask> tasks, CancellationToken cancellationToken)
    {
        var measured = new ConcurrentQueue<MeasuredTask>();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(MeasureWithin);
        foreach (var batch in tasks.Chunk(TasksAtOnce))
            await Task.WhenAll(batch.Select(MeasureTaskAsync)).ConfigureAwait(false);
        return measured;

        async Task MeasureTaskAsync(SampledTask task)
        {
            try
            {
                var usage = await task.ReadUsage(deadline.Token).WaitAsync(deadline.Token).ConfigureAwait(false);
                var memory = Math.Max(usage.MemoryRss, usage.MemoryUsage - usage.MemoryCache);
                measured.Enqueue(new MeasuredTask(task.Allocation, task.Name, usage.CpuPercent, memory / Mebibyte));
            }
            catch (Exception e) when (e is DriverException or OperationCanceledException or IOException or ObjectDisposedException)
            {
                // The task has just ended, or its engine does not answer. The servers notice that the sample is missing.
                return;
            }
        }
    }
}
