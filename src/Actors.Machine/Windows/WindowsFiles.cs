using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;
using Actors.Machine.Portable;
using Microsoft.Win32.SafeHandles;

namespace Actors.Machine.Windows;

/// <summary>What neither the group nor others may read gets a list of its own: the agent's user, the system and administrators. All else inherits.</summary>
[SupportedOSPlatform("windows")]
internal sealed class WindowsFiles : PortableFiles
{
    private const uint SetSparse = 0x900C4;
    private const uint SetZeroData = 0x980C8;

    private static readonly string[] ProgramExtensions = [".com", ".exe", ".bat", ".cmd"];

    public override UnixFileMode GetMode(string path) => (UnixFileMode)(Directory.Exists(path) || IsProgram(path) ? 0b111_101_101 : 0b110_100_100);

    public override void SetMode(string path, UnixFileMode mode)
    {
        if ((mode & (UnixFileMode.GroupRead | UnixFileMode.OtherRead)) != 0) return;
        if (Directory.Exists(path))
            new DirectoryInfo(path).SetAccessControl(Private<DirectorySecurity>(InheritanceFlags.ContainerInherit | InheritanceFlags.ObjectInherit));
        else new FileInfo(path).SetAccessControl(Private<FileSecurity>(InheritanceFlags.None));
    }

    /// <summary>The file keeps what it got from <see cref="Open"/>.</summary>
    public override void SetMode(SafeFileHandle file, UnixFileMode mode)
    {
    }

    public override FileStream Open(string path, FileStreamOptions options, UnixFileMode mode)
    {
        var file = new FileStream(path, options);
        try
        {
            SetMode(path, mode);
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    public override void CreateDirectory(string path, UnixFileMode mode)
    {
        if (!Directory.Exists(path)) SetMode(Directory.CreateDirectory(path).FullName, mode);
    }

    /// <summary>Wine reports success without making a link. The task would then write beside its volume.</summary>
    public override void CreateDirectoryLink(string path, string target)
    {
        base.CreateDirectoryLink(path, target);
        if (!Directory.Exists(path)) throw new IOException($"This system made no link at {path}");
    }

    public override unsafe bool Release(SafeFileHandle file, long offset, long length)
    {
        var range = stackalloc long[] { offset, offset + length };
        return Kernel32.DeviceIoControl(file, SetSparse, null, 0, 0, 0, out _, 0) && Kernel32.DeviceIoControl(file, SetZeroData, range, 2 * sizeof(long), 0, 0, out _, 0);
    }

    public override long DiskUseOf(string path) =>
        Kernel32.GetCompressedFileSizeW(path, out var high) is not uint.MaxValue and var low ? ((long)high << 32) | low : base.DiskUseOf(path);

    public override IEnumerable<string> ProgramsAt(string path) => IsProgram(path) ? [path] : [.. ProgramExtensions.Select(extension => path + extension), path];

    private static bool IsProgram(string path) => ProgramExtensions.Contains(Path.GetExtension(path), StringComparer.OrdinalIgnoreCase);

    private static T Private<T>(InheritanceFlags inheritance) where T : FileSystemSecurity, new()
    {
        using var identity = WindowsIdentity.GetCurrent();
        SecurityIdentifier[] owners = [identity.User!, new(WellKnownSidType.LocalSystemSid, null), new(WellKnownSidType.BuiltinAdministratorsSid, null)];
        var security = new T();
        security.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        foreach (var owner in owners)
            security.AddAccessRule(new FileSystemAccessRule(owner, FileSystemRights.FullControl, inheritance, PropagationFlags.None, AccessControlType.Allow));
        return security;
    }
}
