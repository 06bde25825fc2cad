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

    /// <summary>A small machine's memory is not spent on it.</summary>
    private const int ShareOfMemory = 32;

    private const string Self = "/proc/self/exe";

    /// <summary>
    /// Begins the process anew with the right settings, and does not return then. Returns when it has them already, when whoever started it has said another size, when it is
    /// not the program's own process, and where it can't be done: the agent works with any.
    /// </summary>
    /// <param name="program">The program that asks; null: <c>pbm</c>.</param>
    /// <param name="inBackground">Old memory is collected while the program runs. That takes more processor time, but pauses are shorter.</param>
    public static void Ensure(Assembly program, bool inBackground = true)
    {
        var wanted = Wanted(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);
        switch (Environment.GetEnvironmentVariable(YoungSize))
        {
            case null when OperatingSystem.IsLinux() && Assembly.GetEntryAssembly() == program:
                BecomeAgain(wanted, inBackground);
                break;
            case var found when found == wanted:
                // They were for this process, and are none of the business of those that it starts.
                foreach (var variable in (string[])[YoungSize, SurvivorSize, AllProcessors, InBackground])
                    Environment.SetEnvironmentVariable(variable, null);
                break;
        }
    }

    /// <summary>The value of <see cref="YoungSize"/> on a machine (or in a container) that has so much memory.</summary>
    /// <param name="memory">In bytes.</param>
    internal static string Wanted(long memory) => "0x" + Math.Min(MostBytes, memory / ShareOfMemory).ToString("x", CultureInfo.InvariantCulture);

    private static void BecomeAgain(string size, bool inBackground)
    {
        var arguments = Encoding.UTF8.GetString(File.ReadAllBytes("/proc/self/cmdline"))[..^1].Split('\0');
        var environment = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().Select(e => $"{e.Key}={e.Value}").Append($"{YoungSize}={size}").Append($"{SurvivorSize}={size}");
        if (Environment.GetEnvironmentVariable(AllProcessors) is null)
            environment = environment.Append($"{AllProcessors}=1");
        if (!inBackground && Environment.GetEnvironmentVariable(InBackground) is null)
            environment = environment.Append($"{InBackground}=0");

        // The runtime's port for tools such as dotnet-trace has the process's id and start time in its name: the next runtime could not open its own beside it.
        foreach (var port in Directory.EnumerateFiles(Path.GetTempPath(), $"dotnet-diagnostic-{Environment.ProcessId}-*-socket"))
            File.Delete(port);

        // A refusal leaves this process as it is.
        _ = Execute(Self, [.. arguments, null], [.. environment, null]);
    }

    [LibraryImport("libc", EntryPoint = "execve", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string path, string?[] arguments, string?[] environment);
}
