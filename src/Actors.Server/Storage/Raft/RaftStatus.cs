using Actors.Contracts.Operators;

namespace Actors.Server.Storage.Raft;

/// <summary>What a server is for the replicated log.</summary>
internal enum RaftRole
{
    /// <summary>It has nothing stored and takes no part.</summary>
    New,

    /// <summary>It takes entries, and waits for the leader to add it.</summary>
    Joining,

    Follower,

    Leader,

    /// <summary>It has the log, but takes no part now: it is starting, or cannot use its disk.</summary>
    Away,
}

/// <summary>How a server stands in the replicated log.</summary>
/// <param name="Address">For the other servers, <c>host:port</c>.</param>
internal sealed record RaftStatus(string Address, RaftRole Role)
{
    public long Term { get; init; }

    /// <summary>The last entry that it has stored.</summary>
    public long LastRow { get; init; }

    /// <summary>The last entry that it knows to be on a majority.</summary>
    public long CommittedRow { get; init; }

    /// <summary>The last entry that it has applied: <see cref="Members"/> are as of this one.</summary>
    public long AppliedRow { get; init; }

    /// <summary>The address of the leader, as it knows it.</summary>
    public string? Leader { get; init; }

    /// <summary>The addresses of those that vote, as it knows them.</summary>
    public IReadOnlyList<string> Members { get; init; } = [];

    /// <summary>The latest terms in its state, which identify its history. Null if it does not tell them.</summary>
    public IReadOnlyList<LogPoint>? TermStarts { get; init; }

    /// <summary>Of its data folder: a server that lost its disk is another one.</summary>
    public string Id { get; init; } = "";

    /// <summary>Why it has recently failed to store the log, such as a full disk, or null.</summary>
    public string? Fault { get; init; }

    /// <summary>It had a log, which was damaged.</summary>
    public bool HasLostLog { get; init; }

    /// <summary>The first members that it has agreed to, as <see cref="RaftRules"/> names them; null: none.</summary>
    public string? Proposal { get; init; }
}
