namespace Actors.Client.Csi;

/// <summary>Runs the work of each key one at a time, in the order of its arrival.</summary>
internal sealed class CallQueues
{
    private readonly Dictionary<string, Task> _last = [];

    public async Task<T> RunAsync<T>(string key, Func<Task<T>> work)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task? before;
        lock (_last)
        {
            before = _last.GetValueOrDefault(key);
            _last[key] = done.Task;
        }

        try
        {
            if (before is not null) await before.ConfigureAwait(false);
            return await work().ConfigureAwait(false);
        }
        finally
        {
            lock (_last)
            {
                if (_last[key] == done.Task) _last.Remove(key);
            }

            done.SetResult();
        }
    }

    public Task RunAsync(string key, Func<Task> work) => RunAsync(key, async () =>
    {
        await work().ConfigureAwait(false);
        return true;
    });
}
