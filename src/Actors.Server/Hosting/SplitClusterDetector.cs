namespace Actors.Server.Hosting;

/// <summary>
/// Finds out that this server's cluster has no majority although enough servers run. If a server notices the loss of the others seconds apart, it can decide that they are down while
/// they decide the same about it. Two clusters can also accept the same server. Akka never joins the two clusters again, so the smaller one has to end.
/// </summary>
/// <param name="majority">How many servers are a majority now.</param>
/// <param name="leave">Ends this server's membership, so that it joins again.</param>
internal sealed class SplitClusterDetector(ServerDirectory directory, Func<int> majority, Action leave) : MembershipWatcher(EnoughLooks, leave)
{
    public const string ActorName = "split-cluster";

    /// <summary>A server that has just started runs, too, before it is a member.</summary>
    private const int EnoughLooks = 3;

    protected override async Task<string?> FindProblemAsync()
    {
        var members = Cluster.UpServers().Select(m => m.Address).Except(directory.Outsiders).ToHashSet();
        if (members.Count >= majority())
            return null;

        // Akka drops all messages to servers that were removed from the cluster, so they cannot be asked.
        var listening = await Task.WhenAll(directory.Peers.Keys.Where(peer => !members.Contains(peer)).Select(DeadServerDetector.IsListeningAsync)).ConfigureAwait(false);
        var others = listening.Count(isListening => isListening);
        return members.Count + others >= majority() ? $"The cluster was split: {others} servers run outside of this server's cluster, which has only {members.Count}" : null;
    }
}
