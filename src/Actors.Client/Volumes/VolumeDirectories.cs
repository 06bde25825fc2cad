using System.Globalization;
using Actors.Contracts.Volumes;
using Actors.Machine;

namespace Actors.Client.Volumes;

/// <summary>Where a node keeps volumes, their next and their earlier data. All are on one file system, so a switch is a rename.</summary>
internal sealed class VolumeDirectories(string root, TimeProvider time)
{
    /// <summary>The folder with the volume's files in a stage, a capture and a backup. It has the owner and the permissions of the volume.</summary>
    public const string Content = "data";

    private const UnixFileMode Passable =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    private static readonly TimeSpan KeptFor = TimeSpan.FromDays(7);

    public string Root => root;

    public string Captures => Path.Combine(root, "captures");

    private string Stages => Path.Combine(root, "staged");

    private string Replaced => Path.Combine(root, "replaced");

    public string PathOf(HostVolume volume) => volume.HostPath.Length > 0 ? volume.HostPath : Path.Combine(root, NameOf(volume, volume.Generation));

    public string StageOf(HostVolume volume, long generation) => Path.Combine(Stages, NameOf(volume, generation));

    public void CreateRoot()
    {
        if (Directory.Exists(root)) return;
        Directory.CreateDirectory(root);

        // Tasks of other users pass through it to volumes of theirs, whatever the agent's umask is.
        ThisMachine.Files.SetMode(root, Passable);
    }

    /// <summary>Creates an empty directory that only the agent can enter.</summary>
    public string CreatePrivate(string path)
    {
        CreateRoot();
        Remove(path);
        PrivateFiles.CreateDirectory(path);
        return path;
    }

    /// <summary>Moves a volume's staged generation to its place. It may be there already.</summary>
    public void Install(HostVolume volume)
    {
        var (path, stage) = (PathOf(volume), StageOf(volume, volume.Generation));
        if (!Directory.Exists(path)) Directory.Move(Path.Combine(stage, Content), path);
        ThisMachine.Files.FlushDirectory(root);
        Remove(stage);
    }

    /// <summary>Moves data that is no longer the volume's to where it is kept for some days.</summary>
    public void SetAside(HostVolume volume)
    {
        if (!Directory.Exists(PathOf(volume))) return;
        var kept = Path.Combine(Replaced, NameOf(volume, volume.Generation));
        PrivateFiles.CreateDirectory(kept);
        Directory.Move(PathOf(volume), Path.Combine(kept, Content));
    }

    /// <summary>Deletes replaced data and abandoned stages after their time.</summary>
    public void RemoveExpired()
    {
        var all = ((string[])[Replaced, Stages]).Where(Directory.Exists).SelectMany(Directory.GetDirectories);
        foreach (var path in all.Where(path => Directory.GetLastWriteTimeUtc(path) < time.GetUtcNow() - KeptFor)) Remove(path);
    }

    // What a task mounted in it is let go of, so that nothing of that is removed.
    public static void Remove(string path)
    {
        Mounts.UnmountAll(path);
        if (Directory.Exists(path)) Directory.Delete(path, recursive: true);
    }

    private static string NameOf(HostVolume volume, long generation) =>
        generation == 0 ? volume.Id : string.Create(CultureInfo.InvariantCulture, $"{volume.Id}.{generation}");
}
