namespace Actors.Contracts.Volumes;

/// <summary>What the running PostgreSQL of a volume has said about itself. Its data directory, and so each backup, has the whole answer.</summary>
/// <param name="Superuser">The role as which commands work.</param>
/// <param name="Port">The port inside its container.</param>
/// <param name="SettingsHash">Changes with its settings, wherever they are written.</param>
public sealed record DatabaseSetup(string Superuser, int Port, string SettingsHash)
{
    /// <summary>When the region last saw other settings, or null.</summary>
    public DateTimeOffset? ChangedAt { get; init; }

    /// <summary>How its indexes sort text, such as <c>glibc 2.36, order 1a2b3c</c>; null if all images sort it alike.</summary>
    public string? SortOrder { get; init; }

    /// <summary>The other order of the job's image, because of which the node runs the earlier image; or null.</summary>
    public string? RefusedSortOrder { get; init; }

    /// <summary>It has run with another sort order than its indexes have.</summary>
    public bool HasStaleIndexes { get; init; }

    /// <summary>Its settings send its log to an archive of the user.</summary>
    public bool HasOwnArchive { get; init; }

    /// <summary>It sends its log to the region.</summary>
    public bool ArchivesToRegion { get; init; }
}
