using Actors.Drivers;

namespace Actors.Client.Tasks.Hooks;

/// <summary>A hook that works beside a task after each start, until the task exits.</summary>
internal abstract class RunningHook : ITaskHook
{
    private CancellationTokenSource? _running;

    public abstract string Name { get; }

    private string Purpose => $"look after the {Name}";

    public Task StartedAsync(TaskStart start, IDriverTask task, CancellationToken cancellationToken)
    {
        if (FindWork(start, task) is not { } work) return Task.CompletedTask;
        var stop = (_running ??= CancellationTokenSource.CreateLinkedTokenSource(cancellationToken)).Token;
        start.StartLoop(() => work(stop), Purpose, stop);
        return Task.CompletedTask;
    }

    public Task ExitedAsync(TaskStart start, CancellationToken cancellationToken) => DisposeAsync().AsTask();

    public ValueTask DisposeAsync()
    {
        using var running = Interlocked.Exchange(ref _running, null);
        running?.Cancel();
        return ValueTask.CompletedTask;
    }

    /// <summary>The work for a task, or null if the task needs none.</summary>
    protected abstract Func<CancellationToken, Task>? FindWork(TaskStart start, IDriverTask task);

    /// <summary>Work with a loop for each item, so that a failure of one is not hidden while the others run.</summary>
    protected Func<CancellationToken, Task>? WorkOnEach<T>(TaskStart start, List<T> items, Func<T, CancellationToken, Task> work)
    {
        return items.Count == 0 ? null : StartLoops;

        Task StartLoops(CancellationToken stop)
        {
            foreach (var item in items) start.StartLoop(() => work(item, stop), Purpose, stop);
            return Task.CompletedTask;
        }
    }
}
