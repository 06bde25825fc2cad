using System.Globalization;
using Actors.Contracts.Volumes;
using Actors.Machine;

namespace Actors.Client.Volumes;

/// <summary>The folder with data that volumes had before. An entry is deleted 7 days after its last change, unless it is marked as kept.</summary>
internal sealed class ReplacedData(string root, TimeProvider time)
{
    private const string KeptMark = "kept";

    /// <summary>An empty file with the time of the data.</summary>
    private const string TimeMark = "time";

    /// <summary>A file with the size of a restore point in bytes.</summary>
    private const string PointMark = "restore-point";

    private static readonly TimeSpan KeptFor = TimeSpan.FromDays(UnsavedFiles.KeptDays);

    private static readonly EnumerationOptions WithoutLinks = new() { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint };

    private DateTime Now => time.GetUtcNow().UtcDateTime;

    public string[] Folders() => VolumeDirectories.Folders(root);

    public string ContentOf(string name) => Path.Combine(root, name, VolumeDirectories.Content);

    /// <summary>Moves a directory here. The marks are stored first, so that a crash cannot leave kept data without them.</summary>
    /// <param name="at">The time of its data, or null for the last change of its files.</param>
    public void Add(string name, string directory, bool isKept, DateTime? at = null)
    {
        var folder = Path.Combine(root, name);
        PrivateFiles.CreateDirectory(folder);
        if (isKept) File.WriteAllBytes(Path.Combine(folder, KeptMark), []);
        File.WriteAllBytes(Path.Combine(folder, TimeMark), []);
        File.SetLastWriteTimeUtc(Path.Combine(folder, TimeMark), at ?? FindLastChange(directory));
        ThisMachine.Files.FlushDirectory(folder);
        Directory.Move(directory, ContentOf(name));
        ThisMachine.Files.FlushDirectory(folder);
        ThisMachine.Files.FlushDirectory(root);
    }

    public void MarkAsRestorePoint(string name)
    {
        var bytes = new DirectoryInfo(ContentOf(name)).EnumerateFiles("*", WithoutLinks).Sum(file => file.Length);
        AtomicFile.Write(Path.Combine(root, name, PointMark), bytes.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>The size of an entry in bytes, or null if it is no restore point.</summary>
    public static long? FindSizeOfRestorePoint(string folder)
    {
        var mark = Path.Combine(folder, PointMark);
        return File.Exists(mark) ? long.Parse(File.ReadAllText(mark), CultureInfo.InvariantCulture) : null;
    }

    public void Release(string name)
    {
        if (File.Exists(Path.Combine(root, name, KeptMark))) File.Delete(Path.Combine(root, name, KeptMark));
    }

    public void Renew(string name)
    {
        if (Directory.Exists(Path.Combine(root, name))) Directory.SetLastWriteTimeUtc(Path.Combine(root, name), Now);
    }

    /// <summary>Removes an entry whose data was moved back.</summary>
    public void Remove(string name)
    {
        if (!Directory.Exists(ContentOf(name))) VolumeDirectories.Remove(Path.Combine(root, name));
    }

    public bool IsExpired(string folder) => Directory.GetLastWriteTimeUtc(folder) < Now - KeptFor && !File.Exists(Path.Combine(folder, KeptMark));

    public static VolumeCopy Describe(string folder, VolumeCopy copy)
    {
        var mark = new FileInfo(Path.Combine(folder, TimeMark));
        var at = mark.Exists ? mark.LastWriteTimeUtc : Directory.GetLastWriteTimeUtc(folder);
        return copy with { IsKept = File.Exists(Path.Combine(folder, KeptMark)), At = at };
    }

    // Tasks choose the times of their files, so those in the future say nothing.
    private DateTime FindLastChange(string directory)
    {
        var now = Now;
        var top = new DirectoryInfo(directory);
        var times = top.EnumerateFileSystemInfos("*", WithoutLinks).Append(top).Select(entry => entry.LastWriteTimeUtc);
        return times.Where(at => at <= now).DefaultIfEmpty(now).Max();
    }
}
