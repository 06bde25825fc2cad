using System.Diagnostics;
using Actors.Ingress;

namespace Actors.Proxy;

/// <summary>Holds requests and connections for services that scale to zero or are being replaced, until an instance is ready.</summary>
internal sealed class WaitingRoom(ProxyTables tables)
{
    private const int MaxPerService = 1_000;

    // The agent repeats what it is told, because a server may lose it.
    private static readonly TimeSpan RepeatAfter = TimeSpan.FromSeconds(2);

    /// <summary>A service that is away for longer is down, and its visitors are told so at once.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(60);

    /// <summary>How long the table may list an instance that has ended.</summary>
    private static readonly TimeSpan LongestLag = TimeSpan.FromSeconds(15);

    /// <summary>How long the node of a promoted canary may take to register it with the address of the old instances.</summary>
    private static readonly TimeSpan PromotionLag = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private readonly Dictionary<JobService, int> _waiting = [];
    private readonly CancellationTokenSource _closed = new();
    private TaskCompletionSource _arrived = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Waits for an instance. It returns at once for a service that no request starts, and that does not pause.</summary>
    /// <param name="find">Looks for the instances in a newer table.</param>
    /// <returns>Null: none became ready in time, or too many callers wait.</returns>
    public Task<Backend?> WaitAsync(JobService service, Func<ProxyView, Backend?> find, TimeSpan timeout, CancellationToken cancellationToken) =>
        WaitAsync(service, find, view => PatienceWith(view, service, timeout), cancellationToken);

    /// <summary>Waits for an instance behind an address or a stable port, which may be a canary that was just promoted.</summary>
    public Task<Backend?> WaitAsync(Destination destination, CancellationToken cancellationToken)
    {
        var service = destination.JobService;
        return WaitAsync(service, view => view.FindBackend(destination), PatienceIn, cancellationToken);

        TimeSpan PatienceIn(ProxyView view)
        {
            var patience = PatienceWith(view, service, destination.Newest.Rule.IdleTimeout);
            if (patience > TimeSpan.Zero) return patience;

            // The old instances can leave before their successors have replaced canary_meta and canary_tags.
            var mayBePromotion = !destination.Instances.Any() && view.HasReadyInstance(service);
            return mayBePromotion ? PromotionLag : TimeSpan.Zero;
        }
    }

    /// <summary>Waits for the end of a job's pause. A request for which there is no room, or that has waited long, goes on.</summary>
    public async Task WaitForResumeAsync(JobService service, CancellationToken cancellationToken)
    {
        if (!TryEnter(service)) return;
        try
        {
            var left = tables.Current.PauseOf(service);
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _closed.Token);
            deadline.CancelAfter(TimeSpan.FromTicks(Math.Clamp(left.Ticks, 0, LongestPause.Ticks)));
            for (var changed = tables.Changed; tables.Current.PauseOf(service) > TimeSpan.Zero && !deadline.IsCancellationRequested; changed = tables.Changed)
                await changed.WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        finally
        {
            Leave(service);
        }
    }

    /// <summary>Finds the instances for another attempt, after those of a service that pauses have refused a connection.</summary>
    /// <param name="begun">The timestamp of the first attempt.</param>
    /// <returns>Null: no further attempt is made.</returns>
    public async Task<Backend?> WaitAfterRefusalAsync(Destination destination, long begun, CancellationToken cancellationToken)
    {
        if (!tables.Current.Held.ContainsKey(destination.JobService) || Stopwatch.GetElapsedTime(begun) > LongestLag) return null;
        await Task.Delay(RetryAfter, CancellationToken.None).ConfigureAwait(false);
        return await WaitAsync(destination, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Ends all waits after a time, so that each client gets a response before the proxy exits.</summary>
    public void CloseAfter(TimeSpan delay) => _closed.CancelAfter(delay);

    /// <inheritdoc cref="ProxyRequest.Awaited"/>
    public async Task<IReadOnlyList<JobService>> ListAsync()
    {
        await Task.WhenAny(_arrived.Task, Task.Delay(RepeatAfter)).ConfigureAwait(false);
        lock (_lock)
        {
            if (_arrived.Task.IsCompleted) _arrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return [.. _waiting.Keys.Where(tables.Current.OnDemand.ContainsKey)];
        }
    }

    private async Task<Backend?> WaitAsync(
        JobService service, Func<ProxyView, Backend?> find, Func<ProxyView, TimeSpan> patienceIn, CancellationToken cancellationToken)
    {
        var patience = patienceIn(tables.Current);
        if (patience <= TimeSpan.Zero || !TryEnter(service)) return null;
        try
        {
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _closed.Token);
            deadline.CancelAfter(patience);
            while (!deadline.IsCancellationRequested)
            {
                var (changed, view) = (tables.Changed, tables.Current);
                if (find(view) is { IsReady: true } backend) return backend;
                if (patienceIn(view) <= TimeSpan.Zero) break;
                await changed.WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            return null;
        }
        finally
        {
            Leave(service);
        }
    }

    private static TimeSpan PatienceWith(ProxyView view, JobService service, TimeSpan timeout)
    {
        if (view.OnDemand.TryGetValue(service, out var onDemand)) return onDemand.HasNoRoom ? TimeSpan.Zero : timeout;
        if (!view.Held.TryGetValue(service, out var awaySince)) return TimeSpan.Zero;
        var left = awaySince is { } since ? LongestPause - Stopwatch.GetElapsedTime(since) : LongestPause;
        return left < timeout ? left : timeout;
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
