using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace Actors.Machine.Windows;

/// <summary>The calls to 64-bit Windows that .NET has nothing for.</summary>
[SupportedOSPlatform("windows")]
internal static unsafe partial class Kernel32
{
    /// <exception cref="Win32Exception">The last call failed.</exception>
    public static void Check(bool succeeded)
    {
        if (!succeeded) throw new Win32Exception();
    }

    [LibraryImport("kernel32", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    public static partial SafeWaitHandle CreateJobObjectW(nint security, string? name);

    [LibraryImport("kernel32", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    public static partial SafeWaitHandle OpenJobObjectW(uint access, int inherit, string name);

    [LibraryImport("kernel32", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool SetInformationJobObject(SafeHandle job, int kind, void* information, int size);

    [LibraryImport("kernel32", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool QueryInformationJobObject(SafeHandle job, int kind, void* information, int size, int* written);

    [LibraryImport("kernel32", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool AssignProcessToJobObject(SafeHandle job, SafeHandle process);

    [LibraryImport("kernel32", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool TerminateJobObject(SafeHandle job, int exitCode);

    [LibraryImport("kernel32", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool CreateProcessW(
        string? program, char* commandLine, nint processSecurity, nint threadSecurity, int inherit, uint flags, char* environment, string directory,
        in StartupInfo startup, out ProcessInformation started);

    [LibraryImport("kernel32", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool InitializeProcThreadAttributeList(byte* list, int count, int flags, ref nint size);

    [LibraryImport("kernel32", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool UpdateProcThreadAttribute(byte* list, int flags, nint attribute, void* value, nint size, nint previous, nint written);

    [LibraryImport("kernel32", SetLastError = true)]
    public static partial void DeleteProcThreadAttributeList(byte* list);

    [LibraryImport("kernel32", SetLastError = true)]
    public static partial int ResumeThread(SafeHandle thread);

    [LibraryImport("kernel32", SetLastError = true)]
    public static partial SafeProcessHandle OpenProcess(uint access, int inherit, int pid);

    [LibraryImport("kernel32", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool K32GetProcessMemoryInfo(SafeHandle process, out MemoryCounters counters, int size);

    [LibraryImport("kernel32", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool SetHandleInformation(SafeHandle handle, int mask, int flags);

    [LibraryImport("kernel32", SetLastError = true)]
    public static partial int CreatePseudoConsole(int size, SafeHandle input, SafeHandle output, int flags, out nint console);

    [LibraryImport("kernel32", SetLastError = true)]
    public static partial int ResizePseudoConsole(nint console, int size);

    [LibraryImport("kernel32", SetLastError = true)]
    public static partial void ClosePseudoConsole(nint console);

    [LibraryImport("kernel32", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool GenerateConsoleCtrlEvent(int kind, int group);

    [LibraryImport("kernel32", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool SetConsoleCtrlHandler(nint handler, int add);

    [LibraryImport("kernel32", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool DeviceIoControl(SafeHandle file, uint code, void* input, int size, nint output, int room, out int written, nint overlapped);

    [LibraryImport("kernel32", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    public static partial uint GetCompressedFileSizeW(string path, out uint high);

    [LibraryImport("kernel32", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool GlobalMemoryStatusEx(ref MemoryStatus status);

    [LibraryImport("kernel32", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool GetSystemTimes(out long idle, out long kernel, out long user);

    /// <summary>STARTUPINFOEXW.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 112)]
    public struct StartupInfo
    {
        [FieldOffset(0)] public int Size;
        [FieldOffset(60)] public int Flags;
        [FieldOffset(80)] public nint Input;
        [FieldOffset(88)] public nint Output;
        [FieldOffset(96)] public nint Error;
        [FieldOffset(104)] public byte* Attributes;
    }

    public readonly record struct ProcessInformation(nint Process, nint Thread, int ProcessId, int ThreadId);

    /// <summary>PROCESS_MEMORY_COUNTERS.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 72)]
    public struct MemoryCounters
    {
        [FieldOffset(16)] public long WorkingSet;
        [FieldOffset(56)] public long Committed;
    }

    /// <summary>MEMORYSTATUSEX.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 64)]
    public struct MemoryStatus
    {
        [FieldOffset(0)] public int Size;
        [FieldOffset(8)] public long Total;
        [FieldOffset(16)] public long Available;
    }
}
