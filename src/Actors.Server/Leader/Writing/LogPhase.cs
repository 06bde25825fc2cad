namespace Actors.Server.Leader.Writing;

/// <summary>Whether the region's log accepts changes.</summary>
internal abstract record LogPhase
{
    /// <summary>The first term has not begun, and nothing has failed yet.</summary>
    public sealed record Starting : LogPhase;

    /// <summary>The storage works, but the lease of an earlier leader may not have ended. Requests wait for that.</summary>
    public sealed record Opening : LogPhase;

    public sealed record Open : LogPhase;

    /// <param name="Refusal">The answer to all requests.</param>
    public sealed record Closed(string Refusal, CloseCause Cause) : LogPhase;
}

internal enum CloseCause
{
    /// <summary>The storage failed. A new writer reads the log again.</summary>
    Failed,

    /// <summary>A write takes too long. The writer continues, because its row may still be stored.</summary>
    Stalled,

    /// <summary>Another server or a restore ended the term. Replicas are not told, because the region may work.</summary>
    Overtaken,
}
