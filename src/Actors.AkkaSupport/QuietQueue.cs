namespace Actors.AkkaSupport;

/// <summary>
/// A queue whose readers sleep as soon as it is empty. Those of <c>BlockingCollection</c> spin first, which costs more than a small item's work.
/// </summary>
internal sealed class QuietQueue<T>
    where T : class
{
    private readonly Queue<T> _items = new();
    private bool _isClosed;

    public bool IsEmpty
    {
        get
        {
            lock (_items)
                return _items.Count == 0;
        }
    }

    /// <returns>False when the queue is closed.</returns>
    public bool TryAdd(T item)
    {
        lock (_items)
        {
            if (_isClosed)
                return false;
            _items.Enqueue(item);
            Monitor.Pulse(_items);
            return true;
        }
    }

    /// <summary>Waits for the next item. Returns null when the queue is closed and empty.</summary>
    public T? Take()
    {
        lock (_items)
        {
            T? item;
            while (!_items.TryDequeue(out item) && !_isClosed)
                Monitor.Wait(_items);
            return item;
        }
    }

    public void Close()
    {
        lock (_items)
        {
            _isClosed = true;
            Monitor.PulseAll(_items);
        }
    }
}
