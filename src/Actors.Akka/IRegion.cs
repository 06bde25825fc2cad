namespace Actors.Clustering;

/// <summary>An instance of a service, ready or not.</summary>
internal sealed record ServiceInstance(string Job, string Host, int Port);

/// <summary>The variable of a lease.</summary>
/// <param name="Session">The ID of the session that holds it.</param>
/// <param name="Index">The index of its last change.</param>
internal sealed record LeaseRecord(string Session, ulong Index);

/// <summary>The services and variables of the region. Methods throw <see cref="IOException"/> if they are denied or get no answer.</summary>
internal interface IRegion
{
    Task<IReadOnlyList<ServiceInstance>> FindInstancesAsync(string service, CancellationToken cancellation);

    /// <summary>Takes a lock that is free, or renews it if it has this ID. The region frees it after twice its TTL.</summary>
    Task<bool> LockAsync(string path, string id, TimeSpan ttl);

    /// <summary>Renews a lock unless it has expired.</summary>
    Task<bool> RenewAsync(string path, string id);

    Task UnlockAsync(string path, string id);

    Task<IReadOnlyList<string>> ListAsync(string prefix);

    Task<LeaseRecord?> ReadAsync(string path);

    /// <param name="owner">The holder's address, for people.</param>
    /// <param name="index">That of the variable's last change; 0: it must not exist.</param>
    Task<bool> WriteAsync(string path, string session, string owner, ulong index);

    /// <returns>False if the variable is locked, or was changed since <paramref name="index"/>.</returns>
    Task<bool> DeleteAsync(string path, ulong? index = null);
}
