namespace Actors.Server.Images;

/// <summary>
/// Remembers since when no image has a part, as the time of an empty file. The part's own age says nothing about that: a restored or a new state lacks
/// images that were pushed long ago, and a later snapshot may bring them back.
/// </summary>
internal sealed class UnusedParts(string folder, TimeProvider time)
{
    /// <summary>Notes which parts are unused now.</summary>
    /// <returns>Those that have been unused for <see cref="ImageStore.KeptWithoutImage"/>.</returns>
    public HashSet<string> FindExpired(IReadOnlySet<string> unused)
    {
        var now = time.GetUtcNow().UtcDateTime;
        var marks = unused.ToDictionary(digest => digest, PathOf);
        Directory.CreateDirectory(folder);
        foreach (var outdated in Directory.GetFiles(folder).Except(marks.Values))
            File.Delete(outdated);
        foreach (var mark in marks.Values.Where(mark => !File.Exists(mark)))
        {
            File.Create(mark).Dispose();
            File.SetLastWriteTimeUtc(mark, now);
        }

        return [.. marks.Keys.Where(digest => File.GetLastWriteTimeUtc(marks[digest]) < now - ImageStore.KeptWithoutImage)];
    }

    /// <summary>Forgets the parts that images have again.</summary>
    public void Forget(IEnumerable<string> needed)
    {
        if (!Directory.Exists(folder))
            return;
        foreach (var mark in Directory.GetFiles(folder).Intersect(needed.Select(PathOf)))
            File.Delete(mark);
    }

    private string PathOf(string digest) => Path.Combine(folder, ImageStore.HexOf(digest));
}
