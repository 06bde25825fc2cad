namespace Actors.Contracts.Volumes;

/// <summary>The PostgreSQL into whose format an operation converts the files of a volume.</summary>
/// <param name="Image">Its image.</param>
/// <param name="Folder">Where its task mounts the volume.</param>
public sealed record DatabaseUpgrade(string Image, string Folder)
{
    /// <summary>The <c>PGDATA</c> of its task; null: that of the image.</summary>
    public string? DataFolder { get; init; }

    /// <summary>
    /// The volume gets the converted files when its job has a migration with this ID. Null: it is a rehearsal, which stops nothing and keeps nothing.
    /// </summary>
    public string? Migration { get; init; }
}
