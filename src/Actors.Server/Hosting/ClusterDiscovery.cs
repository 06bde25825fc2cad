using Akka.Actor;

namespace Actors.Server.Hosting;

/// <summary>How a server gets into a cluster.</summary>
internal abstract record JoinDecision
{
    /// <summary>This server starts the region's cluster.</summary>
    internal sealed record Begin : JoinDecision;

    /// <summary>Others have a cluster: join it through its members.</summary>
    internal sealed record Join(IReadOnlyList<Address> Members) : JoinDecision;

    /// <summary>Not decided yet.</summary>
    /// <param name="Reason">What is missing, for the log.</param>
    internal sealed record Wait(string Reason) : JoinDecision;
}

/// <summary>
/// What this server knows of the others while it is in no cluster, and the rule that follows: join a cluster if there is one; otherwise, as soon
/// as a majority is there, the one with the lowest address begins it. Akka's own process lets only the first seed begin, so a region could
/// not start without that server. Thread-safe.
/// </summary>
/// <param name="self">This server.</param>
/// <param name="majority">How many servers are a majority now.</param>
/// <param name="time">The clock.</param>
internal sealed class ClusterDiscovery(Address self, Func<int> majority, TimeProvider time)
{
    /// <summary>Knowledge that is older does not count. Long enough for an answer from a very busy server.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly Dictionary<Address, (IReadOnlyList<Address>? Members, long At)> _answers = [];
    private readonly Dictionary<Address, long> _askers = [];
    private bool _begun;
    private volatile string? _refusal;

    /// <summary>Why this server must not start, or null.</summary>
    public string? Refusal => _refusal;

    /// <summary>Another server asks.</summary>
    /// <returns>Whether this server has begun a cluster, even if it is no member of it yet. One step with noting the asker, or both could begin.</returns>
    public bool Asked(Address by)
    {
        lock (_lock)
        {
            _askers[by] = time.GetTimestamp();
            return _begun;
        }
    }

    /// <summary>Another server answered.</summary>
    /// <param name="by">The server.</param>
    /// <param name="members">The members of its cluster; null if it is in none.</param>
    public void Answered(Address by, IReadOnlyList<Address>? members)
    {
        lock (_lock)
            _answers[by] = (members, time.GetTimestamp());
    }

    /// <summary>A server of an unsupported release answered. If it is a member of a working cluster, this server gives way.</summary>
    /// <param name="members">The members of its cluster.</param>
    public void Refused(Address server, IReadOnlyList<Address> members, string reason)
    {
        if (members.Contains(server) && members.Count >= majority())
            _refusal = reason;
    }

    /// <summary>Decides with what is known now.</summary>
    /// <param name="servers">Those that may begin a cluster. Empty: this server begins at once.</param>
    public JoinDecision Decide(IEnumerable<Address> servers)
    {
        Address[] ordered = [.. servers.Distinct().OrderBy(Order, StringComparer.Ordinal)];
        lock (_lock)
        {
            var answers = _answers.Where(a => a.Key != self && IsRecent(a.Value.At)).ToDictionary(a => a.Key, a => a.Value.Members);
            if (LargestOf(answers) is { } cluster)
                return new JoinDecision.Join(cluster);
            if (ordered.Length > 0 && !ordered.Contains(self))
                return new JoinDecision.Wait($"a cluster to join: {string.Join(", ", ordered.Select(Order))} have none yet, and {self.HostAndPort()} is not among them, so this server cannot create one");

            // A region of which only this server is configured has nobody to wait for.
            var needed = Math.Min(majority(), Math.Max(1, ordered.Length));
            if (answers.Count + 1 < needed)
                return new JoinDecision.Wait($"a majority of {needed} servers, with {answers.Count + 1} available and no answer from {string.Join(", ", ordered.Where(s => s != self && !answers.ContainsKey(s)).Select(Order))}");
            if (ordered.TakeWhile(s => s != self).FirstOrDefault(s => answers.ContainsKey(s) || (_askers.TryGetValue(s, out var at) && IsRecent(at))) is { } first)
                return new JoinDecision.Wait($"{Order(first)} to create the cluster");

            _begun = true;
            return new JoinDecision.Begin();
        }
    }

    /// <summary>Whether a server has lately answered as the member of a cluster.</summary>
    public bool IsInCluster(Address server)
    {
        lock (_lock)
            return _answers.TryGetValue(server, out var answer) && answer.Members is not null && IsRecent(answer.At);
    }

    /// <summary>Whether a server has not answered lately.</summary>
    public bool IsSilent(Address server)
    {
        lock (_lock)
            return !_answers.TryGetValue(server, out var answer) || !IsRecent(answer.At);
    }

    /// <summary>
    /// Whether this server sits in a minority while others have a cluster without it, because both began when they could not hear each other:
    /// the smaller cluster is given up, and of two equal ones that without the lowest address.
    /// </summary>
    /// <param name="members">The members of this server's cluster.</param>
    public bool IsLeftBehind(IReadOnlyCollection<Address> members)
    {
        lock (_lock)
        {
            return members.Count < majority() && _answers.Values.Any(a => a.Members is { } others && IsRecent(a.At) && !others.Contains(self)
                && (others.Count > members.Count || (others.Count == members.Count && string.CompareOrdinal(LowestOf(others), LowestOf(members)) < 0)));
        }
    }

    /// <summary>
    /// Whether other servers have a majority without this one, as of every server that is about to be let in. If that lasts, they removed it as
    /// lost while it joined. It never hears of that, because Akka drops all messages to a server that was removed.
    /// </summary>
    public bool IsLeftOut()
    {
        lock (_lock)
            return _answers.Values.Any(a => a.Members is { } others && IsRecent(a.At) && !others.Contains(self) && others.Count >= majority());
    }

    /// <summary>The members that lead into the largest cluster, or null if nobody is in one. A server that has only just decided names itself.</summary>
    private static IReadOnlyList<Address>? LargestOf(Dictionary<Address, IReadOnlyList<Address>?> answers) => answers
        .Where(a => a.Value is not null)
        .Select(a => (IReadOnlyList<Address>)[a.Key, .. a.Value!.Where(m => m != a.Key && answers.ContainsKey(m))])
        .OrderByDescending(m => m.Count)
        .ThenBy(m => Order(m[0]), StringComparer.Ordinal)
        .FirstOrDefault();

    private static string Order(Address server) => server.HostAndPort();

    private static string? LowestOf(IEnumerable<Address> members) => members.Select(Order).Min(StringComparer.Ordinal);

    private bool IsRecent(long at) => time.GetElapsedTime(at) < Memory;
}
