using System.Runtime.InteropServices;

namespace Actors.Agent.Runtime;

/// <summary>Memory that the compiler and native libraries have freed. glibc keeps it for the next time: 6 to 9 MB after a start.</summary>
internal static unsafe class NativeHeap
{
    // malloc_trim(3). Other C libraries than glibc don't have it.
    private static readonly delegate* unmanaged<nuint, int> Trim =
        OperatingSystem.IsLinux() && NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "malloc_trim", out var address) ? (delegate* unmanaged<nuint, int>)address : null;

    public static void GiveBack()
    {
        if (Trim is not null)
            _ = Trim(0);
    }
}
