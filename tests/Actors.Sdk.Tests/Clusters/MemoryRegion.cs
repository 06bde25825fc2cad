using Actors.Clustering;
using Microsoft.Extensions.Time.Testing;

namespace Actors.Sdk.Tests.Clusters;

/// <summary>The variables and locks of a region in memory, with a clock that the test moves.</summary>
internal sealed class MemoryRegion : IRegion
{
    public static readonly TimeSpan Ttl = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, (string Id, DateTimeOffset FreeAt)> _locks = [];
    private readonly Dictionary<string, LeaseRecord> _leases = [];
    private ulong _index;

    public FakeTimeProvider Time { get; } = new();

    /// <summary>Leases can neither be read nor written.</summary>
    public bool IsDown { get; set; }

    /// <summary>Leases are written, but the caller gets no answer.</summary>
    public bool LosesAnswers { get; set; }

    public int Renewals { get; private set; }

    public Task<IReadOnlyList<ServiceInstance>> FindInstancesAsync(string service, CancellationToken cancellation) => throw new NotSupportedException();

    public Task<bool> LockAsync(string path, string id, TimeSpan ttl)
    {
        var isTaken = (HolderOf(path) ?? id) == id;
        if (isTaken)
            _locks[path] = (id, Time.GetUtcNow() + (2 * ttl));
        return Task.FromResult(isTaken);
    }

    public Task<bool> RenewAsync(string path, string id)
    {
        Renewals++;
        return HolderOf(path) == id ? LockAsync(path, id, Ttl) : Task.FromResult(false);
    }

    public Task UnlockAsync(string path, string id) => Task.FromResult(HolderOf(path) == id && _locks.Remove(path));

    public Task<IReadOnlyList<string>> ListAsync(string prefix) =>
        Task.FromResult<IReadOnlyList<string>>([.. _locks.Keys.Where(path => path.StartsWith(prefix, StringComparison.Ordinal))]);

    public Task<LeaseRecord?> ReadAsync(string path) => IsDown ? throw new IOException("down") : Task.FromResult(_leases.GetValueOrDefault(path));

    public Task<bool> WriteAsync(string path, string session, string owner, ulong index)
    {
        var isCurrent = (_leases.GetValueOrDefault(path)?.Index ?? 0) == index;
        if (isCurrent)
            _leases[path] = new LeaseRecord(session, ++_index);
        return LosesAnswers ? throw new IOException("no answer") : Task.FromResult(isCurrent);
    }

    public Task<bool> DeleteAsync(string path, ulong? index = null)
    {
        if (HolderOf(path) is not null || (index is not null && _leases.GetValueOrDefault(path)?.Index != index))
            return Task.FromResult(false);
        _locks.Remove(path);
        _leases.Remove(path);
        return Task.FromResult(true);
    }

    private string? HolderOf(string path) => _locks.TryGetValue(path, out var held) && held.FreeAt > Time.GetUtcNow() ? held.Id : null;
}
