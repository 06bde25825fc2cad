using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Actors.Machine.Windows;

/// <summary>A tree of processes that none of them can leave. Windows ends them all when the last handle is closed, also if its owner was killed.</summary>
[SupportedOSPlatform("windows")]
internal sealed unsafe class JobObject(SafeHandle handle) : IDisposable
{
    // As for a process that SIGKILL has ended.
    private const int KilledCode = 137;
    private const int MaxListed = 1024;
    private const int AccountingKind = 1;
    private const int ProcessListKind = 3;
    private const int LimitsKind = 9;
    private const uint LimitMemory = 0x200;
    private const uint NoCrashDialog = 0x400;
    private const uint KillOnClose = 0x2000;
    private const uint QueryAndTerminate = 0x4 | 0x8;
    private const uint QueryProcess = 0x1000 | 0x10;

    /// <param name="memoryLimit">Committed bytes of all processes together; 0: no limit.</param>
    public static JobObject Create(string? name = null, long memoryLimit = 0)
    {
        var handle = Kernel32.CreateJobObjectW(0, name);
        var limits = new Limits { Flags = KillOnClose | NoCrashDialog | (memoryLimit > 0 ? LimitMemory : 0), JobMemory = memoryLimit };
        Kernel32.Check(!handle.IsInvalid && Kernel32.SetInformationJobObject(handle, LimitsKind, &limits, sizeof(Limits)));
        return new JobObject(handle);
    }

    public static JobObject? Open(string name) => Kernel32.OpenJobObjectW(QueryAndTerminate, 0, name) is { IsInvalid: false } found ? new JobObject(found) : null;

    public bool TryAdd(SafeHandle process) => Kernel32.AssignProcessToJobObject(handle, process);

    /// <summary>True when it had processes.</summary>
    public bool Kill() => ReadAccounting().ActiveProcesses > 0 && Kernel32.TerminateJobObject(handle, KilledCode);

    public Measurement Measure()
    {
        // JOBOBJECT_BASIC_PROCESS_ID_LIST: two counts of four bytes, then the IDs. Of a longer list, the call fills what fits.
        var list = stackalloc long[1 + MaxListed];
        list[0] = 0;
        Kernel32.QueryInformationJobObject(handle, ProcessListKind, list, (1 + MaxListed) * sizeof(long), null);
        var (resident, committed) = (0L, 0L);
        foreach (var pid in new Span<long>(list + 1, (int)(list[0] >> 32)))
        {
            using var process = Kernel32.OpenProcess(QueryProcess, 0, (int)pid);
            if (Kernel32.K32GetProcessMemoryInfo(process, out var memory, sizeof(Kernel32.MemoryCounters)))
                (resident, committed) = (resident + memory.WorkingSet, committed + memory.Committed);
        }

        var used = ReadAccounting();
        var (user, kernel) = (TimeSpan.FromTicks(used.UserTicks), TimeSpan.FromTicks(used.KernelTicks));
        return new Measurement(user.TotalSeconds, kernel.TotalSeconds, resident, 0, committed, used.ActiveProcesses);
    }

    public void Dispose() => handle.Dispose();

    private Accounting ReadAccounting()
    {
        var accounting = default(Accounting);
        Kernel32.QueryInformationJobObject(handle, AccountingKind, &accounting, sizeof(Accounting), null);
        return accounting;
    }

    /// <summary>JOBOBJECT_EXTENDED_LIMIT_INFORMATION.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 144)]
    private struct Limits
    {
        [FieldOffset(16)] public uint Flags;
        [FieldOffset(120)] public long JobMemory;
    }

    /// <summary>JOBOBJECT_BASIC_ACCOUNTING_INFORMATION.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 48)]
    private struct Accounting
    {
        [FieldOffset(0)] public long UserTicks;
        [FieldOffset(8)] public long KernelTicks;
        [FieldOffset(40)] public int ActiveProcesses;
    }
}
