namespace Actors.Proxy;

/// <summary>
/// How long a connection may keep its thread. The threads that wait for all connections also pass on what they receive; one whose bytes
/// come as fast as they can be passed on would keep the others out. Not thread-safe; a race costs a turn.
/// </summary>
internal struct ThreadShare
{
    private const int MostBytes = 1024 * 1024;

    // Small pieces cost time, too.
    private const int LeastPerCall = 1024;

    private int _used;

    /// <param name="bytes">Those of a read or write.</param>
    /// <param name="waits">It has not completed yet, so the thread is free.</param>
    /// <returns>Whether other connections must get the thread now, by <see cref="Task.Yield"/>.</returns>
    public bool IsOver(int bytes, bool waits = false)
    {
        if (waits)
        {
            _used = 0;
            return false;
        }

        _used += Math.Max(bytes, LeastPerCall);
        if (_used < MostBytes) return false;
        _used = 0;
        return true;
    }
}
