using System.Runtime.InteropServices;

namespace Actors.Native;

/// <summary>The <c>pbm</c> with the agent, which the packages have beside the native one.</summary>
internal static partial class ManagedProgram
{
    /// <summary>Replaces this process, which keeps its ID, its streams and its environment.</summary>
    /// <returns>Null: it is not installed. Otherwise, why it did not start.</returns>
    public static string? BecomeIfInstalled(string[] args)
    {
        var program = Path.Combine(AppContext.BaseDirectory, "pbm");
        if (program == Environment.ProcessPath || !File.Exists($"{program}.dll"))
            return null;
        _ = Execute(program, [program, .. args, null]);
        return $"Cannot start {program}: {Marshal.GetLastPInvokeErrorMessage()}";
    }

    [LibraryImport("libc", EntryPoint = "execv", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int Execute(string path, string?[] arguments);
}
