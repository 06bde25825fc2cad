namespace Actors.Server.RegionLog;

/// <summary>Asks the log's writer for the last committed index, one request at a time however many callers there are.</summary>
internal sealed class CommittedIndexRequests(Func<Task<ulong>> ask)
{
    private readonly Lock _asking = new();
    private Task<ulong>? _current;
    private Task<ulong>? _next;

    // A request that is already under way may have been answered before this caller's own write: only the next one counts.
    public Task<ulong> AskAsync()
    {
        lock (_asking)
        {
            if (_current is null or { IsCompleted: true })
                return _current = ask();
            if (_next is null or { IsCompleted: true })
                _next = AskAfterAsync(_current);
            return _next;
        }
    }

    private async Task<ulong> AskAfterAsync(Task before)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        Task<ulong> asked;
        lock (_asking)
        {
            asked = _current = ask();
            _next = null;
        }

        return await asked.ConfigureAwait(false);
    }
}
