using System.Text.Json.Serialization;
using Actors.Contracts.Collections;

namespace Actors.Contracts.Volumes;

/// <summary>What the region knows about the archived write-ahead log (WAL) of the PostgreSQL in a volume. The target itself has the last word.</summary>
public sealed record WalArchive
{
    /// <summary>The stored segments, in the order of their times.</summary>
    public EquatableList<WalSpan> Spans { get; init => field = value ?? []; } = [];

    /// <summary>Why segments do not reach the target, or null.</summary>
    public string? Problem { get; init; }

    /// <summary>Since when they do not, or null.</summary>
    public DateTimeOffset? FailingSince { get; init; }

    /// <summary>When it was last found that segments after a backup are missing, or null.</summary>
    public DateTimeOffset? GapFoundAt { get; init; }

    /// <summary>The moves and takeovers through which the log continues, the oldest first; or null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public EquatableList<WalLink>? Links { get; init; }
}

/// <summary>Says that one generation of a volume continues the log of another.</summary>
/// <param name="From">The earlier generation.</param>
/// <param name="To">The later one.</param>
/// <param name="At">When it took over.</param>
public sealed record WalLink(long From, long To, DateTimeOffset At);

/// <summary>Segments that follow each other without a gap.</summary>
/// <param name="Line">Names one history: the volume's generation, the database system and its timeline, with dashes between them.</param>
/// <param name="First">The number of the first segment.</param>
/// <param name="Last">The number of the last one.</param>
/// <param name="Since">When the first one was closed.</param>
/// <param name="Until">When the last one was closed. Earlier commits are in it, or in those before it.</param>
public sealed record WalSpan(string Line, long First, long Last, DateTimeOffset Since, DateTimeOffset Until);

/// <summary>Where the archive continues a backup.</summary>
/// <param name="Line">See <see cref="WalSpan.Line"/>.</param>
/// <param name="Segment">The number of the segment that was being written.</param>
/// <param name="ThawedAt">The backup has no commit that is later.</param>
public sealed record WalBase(string Line, long Segment, DateTimeOffset ThawedAt);

/// <summary>Asks a restore or a verification to apply the archive to its backup.</summary>
/// <param name="To">The last moment whose commits count; null: all that the archive has.</param>
public sealed record WalReplay(DateTimeOffset? To)
{
    /// <summary>Where the replay ends instead, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public RestorePoint? Point { get; init; }
}

/// <summary>The end of an archived segment, which was closed before the migrations of a release. It does not depend on any clock.</summary>
/// <param name="ChangeId">The ID of the change that it was made for.</param>
/// <param name="Line">See <see cref="WalSpan.Line"/>.</param>
/// <param name="Segment">The number of that segment.</param>
/// <param name="At">When it was requested. It has all earlier commits.</param>
public sealed record RestorePoint([property: JsonPropertyName("ChangeID")] string ChangeId, string Line, long Segment, DateTimeOffset At);
