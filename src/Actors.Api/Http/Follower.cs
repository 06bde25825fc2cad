namespace Actors.Api.Http;

/// <summary>Reads items as they arrive, such as lines of a log, and reports pauses, so that a stream can send a heartbeat.</summary>
/// <typeparam name="T">An item.</typeparam>
internal sealed class Follower<T> : IAsyncDisposable
{
    private readonly TimeSpan _pause;
    private readonly TimeProvider _time;
    private readonly CancellationToken _cancellation;
    private readonly CancellationTokenSource _end;
    private readonly IAsyncEnumerator<T> _items;
    private Task<bool> _next;
    private bool _isTaken;

    /// <summary>Requests the first item at once.</summary>
    /// <param name="follow">Opens the source. It ends when the token is cancelled.</param>
    /// <param name="pause">How long <see cref="NextAsync"/> waits for an item.</param>
    public Follower(Func<CancellationToken, IAsyncEnumerable<T>> follow, TimeSpan pause, TimeProvider time, CancellationToken cancellationToken)
    {
        (_pause, _time, _cancellation) = (pause, time, cancellationToken);
        _end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _items = follow(_end.Token).GetAsyncEnumerator(_end.Token);
        _next = _items.MoveNextAsync().AsTask();
    }

    public T Current => _items.Current;

    /// <returns>True: it is in <see cref="Current"/>. Null: none arrived in time. False: there are no more.</returns>
    public async Task<bool?> NextAsync()
    {
        if (_isTaken)
            (_next, _isTaken) = (_items.MoveNextAsync().AsTask(), false);
        try
        {
            return _isTaken = await _next.WaitAsync(_pause, _time, _cancellation);
        }
        catch (TimeoutException e) when (e != _next.Exception?.InnerException)
        {
            // The wait timed out, not the source. If an item has arrived since then, the next call returns it.
            return null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        // An enumerator cannot be disposed while it waits for the next item.
        await _end.CancelAsync();
        await ((Task)_next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _items.DisposeAsync();
        _end.Dispose();
    }
}
