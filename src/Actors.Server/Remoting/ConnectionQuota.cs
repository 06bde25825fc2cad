using System.Net;

namespace Actors.Server.Remoting;

/// <summary>Limits a number of connections, in total and from each address, so that one caller cannot keep all others out.</summary>
internal sealed class ConnectionQuota(int total, int perAddress)
{
    private readonly Dictionary<IPAddress, int> _counts = [];
    private int _count;

    /// <returns>A place, which is free again when it is first disposed; null: there is none.</returns>
    public IDisposable? TryTake(IPAddress address)
    {
        lock (_counts)
        {
            var own = _counts.GetValueOrDefault(address);
            if (_count >= total || own >= perAddress)
                return null;
            _counts[address] = own + 1;
            _count++;
            return new Place(this, address);
        }
    }

    private void Release(IPAddress address)
    {
        lock (_counts)
        {
            _count--;
            if (--_counts[address] == 0)
                _counts.Remove(address);
        }
    }

    private sealed class Place(ConnectionQuota quota, IPAddress address) : IDisposable
    {
        private int _isReleased;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _isReleased, 1) == 0)
                quota.Release(address);
        }
    }
}
