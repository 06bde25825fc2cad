namespace Actors.Client.Volumes.Mirrors;

/// <summary>Lets one round at a time work on a volume. A later leader ends the round of an earlier one, whose server may be gone.</summary>
internal sealed class MirrorTurn
{
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly Lock _lock = new();
    private CancellationTokenSource _replaced = new();
    private long _term;

    /// <param name="term">Null: the work ends every round that runs or waits.</param>
    public async Task RunAsync(long? term, Func<CancellationToken, Task> work, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, Enter(term));
        await _turn.WaitAsync(stop.Token).ConfigureAwait(false);
        try
        {
            await work(stop.Token).ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }

    private CancellationToken Enter(long? term)
    {
        lock (_lock)
        {
            if (term == _term) return _replaced.Token;
            _ = _replaced.CancelAsync();
            _replaced = new CancellationTokenSource();
            _term = term ?? _term;
            return term is null ? CancellationToken.None : _replaced.Token;
        }
    }
}
