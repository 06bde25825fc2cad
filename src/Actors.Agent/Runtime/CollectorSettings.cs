using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Text;

namespace Actors.Agent.Runtime;

/// <summary>
/// How a server's memory is collected. By itself the runtime collects each time as much was allocated as the processor's cache holds. A server with a large region then does so several times a
/// second, each time walking what the region's old state points to: 200,000 allocations placed and run take a fifth less time with 128 MB between two collections. And it collects with one
/// thread while all others wait: with all processors, a million allocations run after 62 s, not 70 s, and a small region takes no more memory. The runtime reads all of these from its environment as it
/// starts and from nowhere else, so the agent becomes the same program once more with these variables set: same process, same arguments, before anything was opened.
/// </summary>
internal static partial class CollectorSettings
{
    /// <summary>The runtime's variable for what may be allocated between two collections: bytes, in hexadecimal.</summary>
    public const string YoungSize = "DOTNET_GCgen0size";

    /// <summary>The runtime's variable for how much memory may survive one collection before it is collected again. By default, it can be a gigabyte, and collecting that stops a server for up to 2 s.</summary>
    private const string SurvivorSize = "DOTNET_GCGen1MaxBudget";

    /// <summary>The runtime's variable for collecting with all processors.</summary>
    public const string AllProcessors = "DOTNET_gcServer";

    /// <summary>The runtime's variable for collecting old memory while the program runs.</summary>
    private const string InBackground = "DOTNET_gcConcurrent";

    private const long MostBytes = 128L << 20;

    private const int ShareOfMemory = 32;

    private const string Self = "/proc/self/exe";

    /// <summary>For agents and proxies on small machines. They collect often, with one thread, and return free memory at once.</summary>
    public static IReadOnlyDictionary<string, string> ForSmallMachine { get; } = new Dictionary<string, string>
    {
        // 4 MiB, in hexadecimal. A native program ignores a value that begins with 0x.
        [YoungSize] = "400000",
        ["DOTNET_GCgen0MaxBudget"] = "400000",
        ["DOTNET_GCRetainVM"] = "0",
        ["DOTNET_GCConserveMemory"] = "7",

        // By default, glibc has up to eight heaps per core, and each keeps what was freed in it.
        ["MALLOC_ARENA_MAX"] = "1",
        ["MALLOC_TRIM_THRESHOLD_"] = "131072",
    };

    /// <summary>
    /// Begins the process anew with the right settings, and does not return then. Returns when it has them already, when whoever started it has said another size, when it is
    /// not the program's own process, and where it can't be done: the agent works with any.
    /// </summary>
    /// <param name="program">The program that asks; null: <c>pbm</c>.</param>
    /// <param name="inBackground">Old memory is collected while the program runs. That takes more processor time, but pauses are shorter.</param>
    public static void Ensure(Assembly program, bool inBackground = true)
    {
        var wanted = Choose(MachineSize.Current, inBackground);
        switch (Environment.GetEnvironmentVariable(YoungSize))
        {
            case null when OperatingSystem.IsLinux() && Assembly.GetEntryAssembly() == program:
                BecomeAgain(wanted);
                break;
            case var found when found == wanted[YoungSize]:
                // They were for this process, and are none of the business of those that it starts.
                foreach (var variable in wanted.Keys)
                    Environment.SetEnvironmentVariable(variable, null);
                break;
        }
    }

    internal static IReadOnlyDictionary<string, string> Choose(MachineSize machine, bool inBackground = true)
    {
        // Code that is compiled a second time is private memory, and so are the types that the compiler loads for it.
        if (machine.IsSmall) return new Dictionary<string, string>(ForSmallMachine) { ["DOTNET_TieredCompilation"] = "0" };

        var size = "0x" + Math.Min(MostBytes, machine.Bytes / ShareOfMemory).ToString("x", CultureInfo.InvariantCulture);
        return new Dictionary<string, string> { [YoungSize] = size, [SurvivorSize] = size, [AllProcessors] = "1", [InBackground] = inBackground ? "1" : "0" };
    }

    private static void BecomeAgain(IReadOnlyDictionary<string, string> wanted)
    {
        var arguments = Encoding.UTF8.GetString(File.ReadAllBytes("/proc/self/cmdline"))[..^1].Split('\0');
        var added = wanted.Where(variable => Environment.GetEnvironmentVariable(variable.Key) is null).Select(variable => $"{variable.Key}={variable.Value}");
        var environment = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().Select(e => $"{e.Key}={e.Value}").Concat(added);

        // The runtime's port for tools such as dotnet-trace has the process's id and start time in its name: the next runtime could not open its own beside it.
        foreach (var port in Directory.EnumerateFiles(Path.GetTempPath(), $"dotnet-diagnostic-{Environment.ProcessId}-*-socket"))
            File.Delete(port);

        // A refusal leaves this process as it is.
        _ = Execute(Self, [.. arguments, null], [.. environment, null]);
    }

    [LibraryImport("libc", EntryPoint = "execve", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string path, string?[] arguments, string?[] environment);
}
