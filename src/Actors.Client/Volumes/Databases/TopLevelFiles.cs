using Actors.Contracts.Databases;
using Actors.Machine;

namespace Actors.Client.Volumes.Databases;

/// <summary>
/// The files beside the folders of a data directory, such as <c>pg_hba.conf</c>. The log lacks their changes, so a restore point needs them as its
/// backup has them. All methods block.
/// </summary>
/// <param name="lines">The name of each file, and after a slash what changes with it.</param>
internal sealed class TopLevelFiles(IReadOnlyList<string> lines)
{
    /// <summary>They are written anew when a server starts.</summary>
    private static readonly string[] StartFiles = ["postmaster.", "current_logfiles", PostgresTasks.SetupFile];

    public static TopLevelFiles Read(string volume)
    {
        using var folder = DatabaseFiles.FindPostgres(volume) is { } data ? HeldDirectory.Open(volume, data, out _) : null;
        if (folder is null) return new TopLevelFiles([]);
        var lines = new List<string>();
        foreach (var name in FileTrees.List(folder).Where(name => !StartFiles.Any(start => name.StartsWith(start, StringComparison.Ordinal))))
        {
            if (Inodes.Read(folder.At(name)) is { Type: not Inode.Directory } inode)
                lines.Add($"{FileNames.Display(name)}/{inode.Number} {inode.Size} {inode.Changed}");
        }

        return new TopLevelFiles(lines);
    }

    /// <summary>Records the files as those of a backup that began after they were read. The ID comes last, so a partial record is of no backup.</summary>
    public void Write(string record, string backupId)
    {
        PrivateFiles.CreateDirectory(Path.GetDirectoryName(record)!);
        File.WriteAllLines(record, [.. lines, backupId]);
    }

    /// <returns>Null if the backup has the files as they are. Otherwise a sentence.</returns>
    public string? FindDifference(string record, string backupId)
    {
        if (!File.Exists(record) || File.ReadAllLines(record) is not [.. var saved, var id] || id != backupId)
            return "The node does not know which files the last backup has";
        var changed = lines.Except(saved).Concat(saved.Except(lines)).FirstOrDefault();
        return changed is null ? null : $"The file {changed.Split('/')[0]} has changed since the last backup";
    }
}
