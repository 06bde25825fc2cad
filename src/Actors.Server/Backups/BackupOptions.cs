using Actors.ObjectStore;

namespace Actors.Server.Backups;

/// <summary>When and where the region's state is saved by itself.</summary>
public sealed record BackupOptions
{
    /// <summary>A directory, or <c>s3://bucket/prefix</c>; null: no backups are made.</summary>
    public string? Target { get; init; }

    public TimeSpan Interval { get; init; } = TimeSpan.FromHours(6);

    /// <summary>How many backups are kept. The oldest are deleted.</summary>
    public int Keep { get; init; } = 28;

    public S3Options S3 { get; init; } = new();
}
