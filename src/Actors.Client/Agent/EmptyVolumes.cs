using Actors.Client.Volumes;

namespace Actors.Client.Agent;

/// <summary>Finds the volumes of this node in which nothing is stored. The servers know whether a database should have written there.</summary>
internal sealed class EmptyVolumes(NodeVolumes volumes)
{
    public IReadOnlyList<string> Ids { get; private set; } = [];

    /// <summary>Renews <see cref="Ids"/> by reading the disk on the calling thread.</summary>
    public void Find() => Ids =
    [
        .. volumes.Shown.Values.Where(volume => volume.Id is not null && IsEmpty(volume.Path)).Select(volume => volume.Id!).Order(StringComparer.Ordinal),
    ];

    private static bool IsEmpty(string path)
    {
        try
        {
            return Directory.EnumerateFileSystemEntries(path).All(entry => Path.GetFileName(entry) == "lost+found");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A missing directory is reported as such.
            return false;
        }
    }
}
