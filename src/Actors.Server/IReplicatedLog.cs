namespace Actors.Server;

/// <summary>How a server stands in the log that the servers replicate.</summary>
/// <param name="Address">For the other servers, <c>host:port</c>.</param>
/// <param name="IsVoter">It counts for the majority.</param>
/// <param name="LastEntry">The last entry that it has stored.</param>
/// <param name="Voters">The addresses of those that vote, as it knows them.</param>
public sealed record ServerLog(string Address, bool IsVoter, long Term, long LastEntry, IReadOnlyList<string> Voters)
{
    /// <summary>Why the server cannot store entries, or null.</summary>
    public string? Fault { get; init; }

    /// <summary>The voters that are not among the members, because they have not run since the answering server started.</summary>
    public IReadOnlyList<string> FindUnlistedVoters(IReadOnlyList<ServerMember> members) =>
        [.. Voters.Except(members.Select(member => member.Log?.Address).OfType<string>())];
}

/// <summary>What operators may change about the log that the servers replicate. Where it is in a database, everything here is refused.</summary>
public interface IReplicatedLog
{
    /// <summary>Removes a server that has failed for good.</summary>
    /// <param name="named">Its name, or its address in the replicated log.</param>
    /// <exception cref="ArgumentException">There is no such server, or it is alive.</exception>
    /// <exception cref="RegionUnavailableException">No leader did it in time.</exception>
    /// <exception cref="NotSupportedException">The log is in a database.</exception>
    Task RemoveServerAsync(string named, CancellationToken cancellationToken);

    /// <summary>Has another server lead.</summary>
    /// <param name="to">Its name, or its address in the replicated log; null: any.</param>
    /// <returns>The name of the new leader.</returns>
    /// <exception cref="ArgumentException">There is no such server, or it can't lead.</exception>
    /// <exception cref="RegionUnavailableException">No other server took over in time.</exception>
    /// <exception cref="NotSupportedException">The log is in a database.</exception>
    Task<string> TransferLeadershipAsync(string? to, CancellationToken cancellationToken);
}
