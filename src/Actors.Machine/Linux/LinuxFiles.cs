using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Actors.Machine.Portable;
using Microsoft.Win32.SafeHandles;

namespace Actors.Machine.Linux;

[SupportedOSPlatform("linux")]
internal sealed partial class LinuxFiles : UnixFiles
{
    private const int NotFound = 2;
    private const UnixFileMode NewMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    public override (int User, int Group)? OwnersOf(string path) => Libc.OwnersOf(path);

    public override string? TrySetOwner(string path, int user, int group) => ChangeOwner(path, user, group) == 0 ? null : Marshal.GetLastPInvokeErrorMessage();

    public override bool IsPlain(string path) => Libc.IsRegularFile(path);

    public override SafeFileHandle OpenPlain(string path, FileAccess access)
    {
        var file = Libc.OpenPlain(path, access, NewMode, out var error) ?? throw new IOException($"could not open {path}: {Marshal.GetPInvokeErrorMessage(error)}");
        if (Libc.IsRegularFile(file)) return file;
        file.Dispose();
        throw new IOException($"could not open {path}: it is not a file with content");
    }

    public override HeldDirectory? OpenDirectory(string path, out bool isMissing)
    {
        var handle = Libc.OpenDirectory(path, out var error);
        isMissing = error == NotFound;
        return handle is null ? null : new HeldDirectory($"/proc/self/fd/{handle.DangerousGetHandle()}", handle);
    }

    public override void FlushDirectory(string path) => Inodes.FlushDirectory(path);

    public override bool Release(SafeFileHandle file, long offset, long length) => Libc.Release(file, offset, length);

    public override long DiskUseOf(string path) => Libc.DiskUseOf(path);

    [LibraryImport("libc", EntryPoint = "lchown", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int ChangeOwner(string path, int user, int group);
}
