using Actors.Machine;

namespace Actors.Client.Volumes.Copying;

/// <summary>The metadata of a file in a volume.</summary>
/// <param name="IsSettled">See <see cref="CopiedEntry.IsSettled"/>.</param>
/// <param name="Holes">See <see cref="TreeLayout.CountHoles"/>.</param>
internal sealed record FileOutline(string Path, Inode Inode, bool IsSettled, IReadOnlyDictionary<string, byte[]> Attributes, long Holes)
{
    /// <summary>Lists the files that a copy would read, in the same order, while tasks write. It blocks.</summary>
    public static List<FileOutline> List(TreeCopy copy, CancellationToken cancellationToken)
    {
        var files = new List<FileOutline>();
        Visit(copy.Root, copy.Root, "");
        return files;

        void Visit(string parent, string folder, string folderPath)
        {
            using var directory = HeldDirectory.Open(parent, folder, out _);
            if (directory is null || TreeCopy.IsTooDeep(folderPath)) return;
            foreach (var name in FileTrees.List(directory))
            {
                cancellationToken.ThrowIfCancellationRequested();
                var path = System.IO.Path.Join(folderPath, name);
                var place = directory.At(name);
                if (copy.Skips(path) || Inodes.Read(place) is not { } inode) continue;
                if (inode.Type == Inode.Directory) Visit(directory.Path, place, path);
                if (inode.Type == Inode.File)
                    files.Add(new FileOutline(path, inode, copy.IsSettled(inode), Inodes.ReadAttributes(place), TreeLayout.CountHoles(place, inode)));
            }
        }
    }
}
