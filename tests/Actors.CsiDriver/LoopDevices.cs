using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Actors.CsiDriver;

/// <summary>The devices through which nodes use a disk image.</summary>
internal static class LoopDevices
{
    private const nuint SetStatus = 0x4C04;
    private const nuint GetStatus = 0x4C05;

    // The layout of struct loop_info64.
    private const int StatusBytes = 232;
    private const int SizeLimitOffset = 32;

    public static string[] Of(string image) =>
        StorageProvider.Run("losetup", "--noheadings", "--output", "NAME", "--associated", image).Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    /// <summary>Shrinks a device to one sector, so that whoever still uses it gets I/O errors.</summary>
    public static void Fence(string device)
    {
        using var handle = File.OpenHandle(device, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var status = new byte[StatusBytes];
        Control(handle, GetStatus, status);
        BitConverter.TryWriteBytes(status.AsSpan(SizeLimitOffset), 512L);
        Control(handle, SetStatus, status);
    }

    private static void Control(SafeFileHandle device, nuint request, byte[] status)
    {
        if (IoControl(device, request, status) != 0) throw new IOException($"Cannot fence a loop device: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    [DllImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static extern int IoControl(SafeFileHandle device, nuint request, [In, Out] byte[] status);
}
