using System.Globalization;
using Actors.Testing;

namespace Actors.Benchmarks;

/// <summary>What a process has used so far, without the processes that it started.</summary>
/// <param name="WakeUps">How often each of its threads went to sleep, by the thread's folder in <c>/proc</c>.</param>
/// <param name="AnonymousBytes">Its resident memory that the machine cannot take back.</param>
internal sealed record ProcessUsage(TimeSpan Processor, IReadOnlyDictionary<string, long> WakeUps, long AnonymousBytes)
{
    public static ProcessUsage Of(PbmProcess process) => new(
        process.ProcessorTime,
        Directory.GetDirectories($"/proc/{process.Id}/task").ToDictionary(thread => thread, thread => Read(thread, "voluntary_ctxt_switches:")),
        Read($"/proc/{process.Id}", "RssAnon:") * 1024);

    /// <summary>Threads that have ended meanwhile do not count.</summary>
    public long WakeUpsSince(ProcessUsage earlier) => WakeUps.Sum(thread => Math.Max(0, thread.Value - earlier.WakeUps.GetValueOrDefault(thread.Key)));

    private static long Read(string folder, string name)
    {
        try
        {
            var line = File.ReadLines(Path.Combine(folder, "status")).First(line => line.StartsWith(name, StringComparison.Ordinal));
            return long.Parse(line[name.Length..].Replace("kB", "", StringComparison.Ordinal), CultureInfo.InvariantCulture);
        }
        catch (IOException)
        {
            // The thread has just ended.
            return 0;
        }
    }
}
