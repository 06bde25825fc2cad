using Actors.Machine;

namespace Actors.Client.Volumes.Backups;

/// <summary>
/// Lets restic read a volume in place while its tasks write. The draft has no consistent state. It only brings chunks to the target, and the leader
/// deletes it after the backup.
/// </summary>
/// <param name="folder">Gets the mount of the volume. Nothing ever deletes its content.</param>
internal sealed class DraftSnapshot(Restic restic, string folder)
{
    private const string Top = $"/{VolumeDirectories.Content}/";

    /// <summary>Removes the mount, also one that a killed agent has left.</summary>
    public static void Unmount(string folder)
    {
        if (Directory.Exists(folder + Top) && Mounts.IsMounted(folder + Top)) Mounts.Unmount(folder + Top);
    }

    /// <param name="excluded">Paths in the volume.</param>
    /// <returns>The ID of the snapshot, or null if this agent cannot mount the volume safely.</returns>
    public async Task<string?> TrySaveAsync(string volume, string? parent, IEnumerable<string> excluded, CancellationToken cancellationToken)
    {
        PrivateFiles.CreateDirectory(folder);
        Unmount(folder);

        // Otherwise a task could replace a directory by a link at the right moment, and get the files of the machine with its next restore.
        if (!Mounts.TryBindWithoutLinks(volume, Directory.CreateDirectory(folder + Top).FullName)) return null;
        try
        {
            var filters = excluded.Where(FileNames.IsUtf8).Select(path => Restic.Exclude(Path.GetFileName(folder) + Top + path));
            return await restic.SaveDraftAsync(folder, parent, [.. filters, VolumeDirectories.Content], cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            Unmount(folder);
        }
    }

    /// <param name="visit">Gets the path of each file in the volume, and its size and time as restic has read it.</param>
    public Task ListAsync(string snapshot, Action<string, Inode> visit, CancellationToken cancellationToken) =>
        restic.ListFilesAsync(snapshot, (path, inode) => visit(path[Top.Length..], inode), cancellationToken);
}
