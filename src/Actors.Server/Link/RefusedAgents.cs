using System.Collections.Concurrent;
using Actors.Tls;

namespace Actors.Server.Link;

/// <summary>The agents that try to connect with a certificate that this server refuses, as all do after a restore has replaced the CA. Thread-safe.</summary>
internal sealed class RefusedAgents(TimeProvider time)
{
    private const int MostRemembered = 1000;

    /// <summary>An agent pauses for up to 30 s between attempts, and tries the servers in turn.</summary>
    private static readonly TimeSpan RefusalLasts = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<string, long> _refusedAt = new();

    public IReadOnlyList<string> RecentAddresses =>
        [.. _refusedAt.Where(refusal => time.GetElapsedTime(refusal.Value) < RefusalLasts).Select(refusal => refusal.Key)];

    public void Record(RefusedPeer refused)
    {
        if (refused is not { IsCaller: true, NamesAgent: true, Peer.Length: > 0 }) return;
        if (_refusedAt.Count >= MostRemembered) _refusedAt.Clear();
        _refusedAt[refused.Peer] = time.GetTimestamp();
    }
}
