using Actors.Ingress;

namespace Actors.Proxy;

/// <summary>Holds requests and connections for services that scale to zero, until an instance is ready.</summary>
internal sealed class WaitingRoom(ProxyTables tables)
{
    private const int MaxPerService = 1_000;

    // The agent repeats what it is told, because a server may lose it.
    private static readonly TimeSpan RepeatAfter = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly Dictionary<JobService, int> _waiting = [];
    private TaskCompletionSource _arrived = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Waits for an instance. It returns at once for a service that no request starts.</summary>
    /// <param name="find">Looks for the instances in a newer table.</param>
    /// <returns>Null: none became ready in time, or too many callers wait.</returns>
    public async Task<Backend?> WaitAsync(JobService service, Func<ProxyView, Backend?> find, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (!tables.Current.OnDemand.ContainsKey(service) || !TryEnter(service)) return null;
        try
        {
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            deadline.CancelAfter(timeout);
            while (!deadline.IsCancellationRequested)
            {
                var (changed, view) = (tables.Changed, tables.Current);
                if (find(view) is { IsReady: true } backend) return backend;
                if (view.OnDemand.GetValueOrDefault(service) is not { HasNoRoom: false }) break;
                await changed.WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            return null;
        }
        finally
        {
            Leave(service);
        }
    }

    public Task<Backend?> WaitAsync(Destination destination, CancellationToken cancellationToken) =>
        WaitAsync(destination.JobService, view => view.FindBackend(destination), destination.Newest.Rule.IdleTimeout, cancellationToken);

    /// <inheritdoc cref="ProxyRequest.Awaited"/>
    public async Task<IReadOnlyList<JobService>> ListAsync()
    {
        await Task.WhenAny(_arrived.Task, Task.Delay(RepeatAfter)).ConfigureAwait(false);
        lock (_lock)
        {
            if (_arrived.Task.IsCompleted) _arrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return [.. _waiting.Keys];
        }
    }

    private bool TryEnter(JobService service)
    {
        lock (_lock)
        {
            var waiting = _waiting.GetValueOrDefault(service);
            if (waiting == MaxPerService) return false;
            _waiting[service] = waiting + 1;
            if (waiting == 0) _arrived.TrySetResult();
            return true;
        }
    }

    private void Leave(JobService service)
    {
        lock (_lock)
        {
            if (--_waiting[service] == 0) _waiting.Remove(service);
        }
    }
}
