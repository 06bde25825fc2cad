namespace Actors.Contracts.Link;

/// <summary>What <see cref="VolumeMethods.CollectWal"/> needs beside its volume.</summary>
/// <param name="Stored">The file of the last answer, which the target has now; or null.</param>
/// <param name="Flushes">First close the segment that is being written.</param>
public sealed record WalCollection(string? Stored, bool Flushes);

/// <summary>The first line of the answer to <see cref="VolumeMethods.CollectWal"/>. The gzipped segment follows it.</summary>
public sealed record WalReport
{
    /// <summary>The largest gzipped segment. Those of the usual 16 MiB never reach it.</summary>
    public const int MaxBytes = 80 << 20;

    /// <summary>The database hands its segments to the node.</summary>
    public bool IsOn { get; init; }

    /// <summary>Why it does not hand them over in time, or null.</summary>
    public string? Problem { get; init; }

    /// <summary>The oldest file that waits; null: none does.</summary>
    public string? File { get; init; }

    /// <summary>See <see cref="Volumes.WalSpan.Line"/>.</summary>
    public string Line { get; init; } = "";

    /// <summary>The position of that segment in its line.</summary>
    public long Number { get; init; }

    /// <summary>When PostgreSQL closed that segment. No commit in it is later.</summary>
    public DateTimeOffset ClosedAt { get; init; }
}

/// <summary>What <see cref="VolumeMethods.Replay"/> needs beside its volume.</summary>
/// <param name="Image">The task of the database.</param>
/// <param name="Folder">Where that task mounts the volume.</param>
/// <param name="Segments">How many the caller sends.</param>
public sealed record WalDelivery(PullArguments Image, string Folder, int Segments)
{
    /// <summary>How many of the last segments the caller also sends before the first one, so that the node can find where to stop.</summary>
    public int Previews { get; init; }

    /// <summary>The first segment was closed after a move or a takeover that followed the backup.</summary>
    public bool IsOfLaterGeneration { get; init; }
}
