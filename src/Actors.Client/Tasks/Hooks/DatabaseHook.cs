using Actors.Drivers;

namespace Actors.Client.Tasks.Hooks;

/// <summary>A hook that works in the container of a PostgreSQL after each start, until the task exits.</summary>
internal abstract class DatabaseHook : ITaskHook
{
    /// <summary>A database from a backup first recovers, as it does after a crash.</summary>
    protected static readonly TimeSpan StartWithin = TimeSpan.FromMinutes(10);

    private CancellationTokenSource? _running;

    public abstract string Name { get; }

    public Task StartedAsync(TaskStart start, IDriverTask task, CancellationToken cancellationToken)
    {
        if (start.FindPostgresVolume()?.Id is not { } volume) return Task.CompletedTask;
        var stop = (_running = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken)).Token;
        start.StartLoop(() => WorkAsync(start, task, volume, stop), $"prepare the {Name} of the database", stop);
        return Task.CompletedTask;
    }

    public Task ExitedAsync(TaskStart start, CancellationToken cancellationToken) => DisposeAsync().AsTask();

    public ValueTask DisposeAsync()
    {
        using var running = Interlocked.Exchange(ref _running, null);
        running?.Cancel();
        return ValueTask.CompletedTask;
    }

    /// <param name="volume">The ID of the volume with its files.</param>
    protected abstract Task WorkAsync(TaskStart start, IDriverTask task, string volume, CancellationToken stop);
}
