using Actors.Client.Artifacts;
using Actors.Contracts.Allocations;
using Actors.Drivers;
using Actors.Machine;

namespace Actors.Client.Tasks.Hooks;

internal static class TaskFile
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode Readable = OwnerOnly | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private static readonly Lock Remembering = new();

    /// <summary>Writes a file at once or not at all: no reader sees half of it.</summary>
    /// <param name="path">The file on the host, inside the allocation's directory.</param>
    /// <param name="user">Its owner; null with <paramref name="group"/>: the task's user.</param>
    /// <exception cref="IOException">It cannot be written.</exception>
    /// <exception cref="ArtifactException">Something is in the way.</exception>
    /// <exception cref="TaskHookException">It cannot be given to its owner.</exception>
    public static void Write(TaskStart start, string path, ReadOnlySpan<byte> content, UnixFileMode mode, int? user = null, int? group = null)
    {
        // Beside its place, which may be on a file system of its own. The mode is set through the open file, so that a link that the task puts in the way is never followed.
        using var folder = SafePaths.MakeDirectory(start.Paths.Allocation, Path.GetDirectoryName(path)!);
        var name = Path.GetFileName(path);
        var prepared = folder.At(name + ".rendering");
        File.Delete(prepared);
        using (var file = ThisMachine.Files.Open(prepared, new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write }, OwnerOnly))
        {
            file.Write(content);
            file.Flush();
            if (user is not null || group is not null) TaskOwner.Give(prepared, user, group);
            else TaskOwner.GiveFile(start, prepared);
            ThisMachine.Files.SetMode(file.SafeFileHandle, mode);
        }

        SafePaths.Move(prepared, folder, name);
    }

    /// <summary>Changes the content of a file and keeps its inode, owner and mode. Follows no link.</summary>
    /// <exception cref="IOException">It cannot be written.</exception>
    /// <exception cref="ArtifactException">Something is in the way.</exception>
    public static void Overwrite(TaskStart start, string path, ReadOnlySpan<byte> content)
    {
        using var folder = SafePaths.MakeDirectory(start.Paths.Allocation, Path.GetDirectoryName(path)!);
        using var file = ThisMachine.Files.OpenPlain(folder.At(Path.GetFileName(path)), FileAccess.Write);
        RandomAccess.Write(file, content, 0);
        RandomAccess.SetLength(file, content.Length);
    }

    /// <summary>Writes a file that only the task can read.</summary>
    /// <exception cref="TaskHookException">It cannot be written.</exception>
    public static void WriteSecret(TaskStart start, string path, ReadOnlySpan<byte> content)
    {
        try
        {
            // The users of an image are unknown here. Other users of the machine do not get through the directory above.
            if (start.Driver.Capabilities.Isolation == FileSystemIsolation.Image) Write(start, path, content, Readable, TaskOwner.Unchanged);
            else Write(start, path, content, OwnerOnly);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArtifactException)
        {
            throw new TaskHookException(TaskEventTypes.SetupFailure, $"Cannot write {Path.GetFileName(path)}: {e.Message}", recoverable: e is IOException, e);
        }
    }

    /// <summary>Keeps something for an agent that is restarted while the task runs.</summary>
    /// <param name="name">The name of a file in the directory that only the agent can enter.</param>
    /// <exception cref="IOException">It cannot be written.</exception>
    public static void Remember(TaskStart start, string name, ReadOnlySpan<byte> content)
    {
        ThisMachine.Files.CreateDirectory(start.Paths.Control, OwnerOnly | UnixFileMode.UserExecute);

        // Identities and leases are renewed in parallel.
        lock (Remembering) AtomicFile.Write(Path.Combine(start.Paths.Control, name), content, AtomicFileOptions.OwnerOnly | AtomicFileOptions.NoFlush);
    }
}
