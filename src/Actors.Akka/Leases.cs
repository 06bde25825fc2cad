using System.Collections.Concurrent;

namespace Actors.Clustering;

/// <summary>
/// The leases of one member. A lease is a variable that names a session, and a session is a lock that its member renews.
/// So a member writes to the region once per heartbeat, however many shards it has.
/// </summary>
/// <param name="owner">The member's address, for people.</param>
internal sealed class Leases(IRegion region, LockPaths paths, string owner, TimeSpan ttl, TimeProvider time)
{
    private readonly ConcurrentDictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private readonly SemaphoreSlim _opening = new(1);
    private volatile Session? _session;

    // The region frees a lock after twice its TTL. The rest is the time that singletons and entities have to stop.
    private TimeSpan ValidFor => ttl * 1.5;

    public bool IsHeld(string name) => _entries.TryGetValue(name, out var entry) && entry.Holder is { IsLost: false };

    /// <param name="lost">Called once if the lease ends before it is released.</param>
    public async Task<bool> AcquireAsync(string name, Action<Exception>? lost)
    {
        var entry = _entries.GetOrAdd(name, _ => new Entry(paths.Lease(name)));
        await entry.Turn.WaitAsync().ConfigureAwait(false);
        try
        {
            var session = await OpenSessionAsync().ConfigureAwait(false);
            if (entry.Holder != session && !await TakeAsync(entry, session).ConfigureAwait(false))
                return false;
            entry.Hold(session, lost);
            return !session.IsLost;
        }
        finally
        {
            entry.Turn.Release();
        }
    }

    /// <returns>False if the region did not answer. Heartbeats then repeat the release.</returns>
    public async Task<bool> ReleaseAsync(string name)
    {
        if (!_entries.TryGetValue(name, out var entry))
            return true;
        await entry.Turn.WaitAsync().ConfigureAwait(false);
        try
        {
            entry.Drop();
            await RemoveAsync(entry).ConfigureAwait(false);
            return true;
        }
        catch (IOException)
        {
            entry.DoubtedAt = time.GetTimestamp();
            return false;
        }
        finally
        {
            entry.Turn.Release();
        }
    }

    public async Task RenewAsync()
    {
        if (_session is not { IsLost: false } session)
            return;
        var sentAt = time.GetTimestamp();
        var isRenewed = await region.RenewAsync(paths.Sessions + session.Id, session.Id).ConfigureAwait(false);
        session.EndAfter(isRenewed ? ValidFor - time.GetElapsedTime(sentAt) : TimeSpan.Zero);
    }

    /// <summary>Frees leases that nobody here holds, but that may name this session because a request got no answer.</summary>
    public async Task RemoveDoubtfulAsync()
    {
        foreach (var entry in _entries.Values.Where(entry => entry.DoubtedAt is not null))
        {
            await entry.Turn.WaitAsync().ConfigureAwait(false);
            try
            {
                if (entry.DoubtedAt is not { } since)
                    continue;
                await RemoveAsync(entry).ConfigureAwait(false);

                // Until then the request may still arrive.
                if (time.GetElapsedTime(since) > ValidFor)
                    entry.DoubtedAt = null;
            }
            finally
            {
                entry.Turn.Release();
            }
        }
    }

    /// <summary>Deletes the sessions that have expired. The region refuses to delete the others.</summary>
    public async Task RemoveExpiredSessionsAsync()
    {
        foreach (var path in await region.ListAsync(paths.Sessions).ConfigureAwait(false))
            await region.DeleteAsync(path).ConfigureAwait(false);
    }

    /// <summary>Frees all leases. Their users must have stopped.</summary>
    public async Task CloseAsync()
    {
        if (_session is not { } session)
            return;
        session.EndAfter(TimeSpan.Zero);
        await region.UnlockAsync(paths.Sessions + session.Id, session.Id).ConfigureAwait(false);
        await region.DeleteAsync(paths.Sessions + session.Id).ConfigureAwait(false);
    }

    private async Task<bool> TakeAsync(Entry entry, Session session)
    {
        var known = await region.ReadAsync(entry.Path).ConfigureAwait(false);

        // Only a session that has expired can be deleted, and a deleted one cannot be renewed.
        if (known is not null && known.Session != session.Id && !await region.DeleteAsync(paths.Sessions + known.Session).ConfigureAwait(false))
            return false;
        entry.DoubtedAt = time.GetTimestamp();
        return await region.WriteAsync(entry.Path, session.Id, owner, known?.Index ?? 0).ConfigureAwait(false);
    }

    // The variable of a lost session stays: its users may still be stopping.
    private async Task RemoveAsync(Entry entry)
    {
        if (_session is { IsLost: false } session && await region.ReadAsync(entry.Path).ConfigureAwait(false) is { } known && known.Session == session.Id)
            await region.DeleteAsync(entry.Path, known.Index).ConfigureAwait(false);
    }

    private async Task<Session> OpenSessionAsync()
    {
        await _opening.WaitAsync().ConfigureAwait(false);
        try
        {
            if (_session is { IsLost: false } open)
                return open;
            var (id, sentAt) = (Guid.NewGuid().ToString("N")[..16], time.GetTimestamp());
            if (!await region.LockAsync(paths.Sessions + id, id, ttl).ConfigureAwait(false))
                throw new IOException($"The region refused the lock {paths.Sessions}{id}.");
            var session = new Session(id, time);
            session.EndAfter(ValidFor - time.GetElapsedTime(sentAt));
            return _session = session;
        }
        finally
        {
            _opening.Release();
        }
    }

    private sealed class Session(string id, TimeProvider time)
    {
        private readonly CancellationTokenSource _end = new(Timeout.InfiniteTimeSpan, time);

        public string Id => id;

        public bool IsLost => _end.IsCancellationRequested;

        public CancellationToken Lost => _end.Token;

        public void EndAfter(TimeSpan left)
        {
            if (left > TimeSpan.Zero)
                _end.CancelAfter(left);
            else
                _end.Cancel();
        }
    }

    private sealed class Entry(string path)
    {
        private CancellationTokenRegistration _callback;

        public string Path => path;

        /// <summary>Keeps the operations on a lease in the order in which they were called.</summary>
        public SemaphoreSlim Turn { get; } = new(1);

        public Session? Holder { get; private set; }

        /// <summary>When a request was sent whose outcome is unknown; null: there is none, or the lease is held.</summary>
        public long? DoubtedAt { get; set; }

        public void Hold(Session session, Action<Exception>? lost)
        {
            Drop();
            (Holder, DoubtedAt) = (session, null);
            if (lost is not null)
                _callback = session.Lost.Register(() => lost(new IOException($"The lease {path} has ended, because the region did not renew it in time.")));
        }

        public void Drop()
        {
            _callback.Unregister();
            Holder = null;
        }
    }
}
