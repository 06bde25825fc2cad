namespace Actors.Testing.Load;

/// <summary>Processor times from Linux's <c>/proc</c>.</summary>
internal static class ProcessorTimes
{
    private const double TicksPerSecond = 100;

    /// <summary>The time of this process and its descendants, including ended ones. Containers, and processes that outlive their parent, are missing.</summary>
    public static TimeSpan OfProcessTree()
    {
        var processes = Directory.EnumerateDirectories("/proc").Select(TryRead).OfType<ProcessTime>().ToList();
        var children = processes.ToLookup(process => process.ParentId);
        return TimeSpan.FromSeconds(Sum(processes.Single(process => process.Id == Environment.ProcessId)) / TicksPerSecond);

        long Sum(ProcessTime process) => process.Ticks + children[process.Id].Sum(Sum);
    }

    /// <returns>The share of all cores' time that was unused, from 0 to 1.</returns>
    public static async Task<double> MeasureIdleShareAsync(TimeSpan length)
    {
        var before = ReadMachine();
        await Task.Delay(length);
        var after = ReadMachine();
        return (double)(after.Idle - before.Idle) / (after.Total - before.Total);
    }

    private static (long Idle, long Total) ReadMachine()
    {
        // The fields are user, nice, system, idle, iowait, irq, softirq and steal.
        var ticks = File.ReadLines("/proc/stat").First().Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..9].Select(long.Parse).ToList();
        return (ticks[3], ticks.Sum());
    }

    private static ProcessTime? TryRead(string folder)
    {
        if (!int.TryParse(Path.GetFileName(folder), out var id)) return null;
        try
        {
            // After the name come the state and the parent. Fields 11 to 14 are the user and system time of the process and of its ended children.
            var text = File.ReadAllText(Path.Combine(folder, "stat"));
            var fields = text[(text.LastIndexOf(')') + 2)..].Split(' ');
            return new ProcessTime(id, int.Parse(fields[1]), fields[11..15].Sum(long.Parse));
        }
        catch (IOException)
        {
            // The process has ended.
            return null;
        }
    }

    private sealed record ProcessTime(int Id, int ParentId, long Ticks);
}
