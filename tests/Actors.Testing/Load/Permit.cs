namespace Actors.Testing.Load;

/// <summary>
/// Admits tests by the load of the machine, across all test processes. One test for each core always runs, and more start only while
/// the processor has time to spare. So a slow or busy machine runs fewer agents at once, and they keep their deadlines.
/// </summary>
internal static class Permit
{
    private const double MinIdleShare = 0.25;

    private static readonly int Guaranteed = Environment.ProcessorCount;
    private static readonly int Limit = 3 * Environment.ProcessorCount;
    private static readonly TimeSpan SampleLength = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    /// <param name="folder">The folder of the lock files, which all processes share.</param>
    public static async Task<IDisposable> TakeAsync(string folder)
    {
        // Tests are admitted one at a time, so that each sample includes the load of the one before.
        using var turn = await WaitForLockAsync(Path.Combine(folder, "turn"));
        var files = Enumerable.Range(0, Limit).Select(number => Path.Combine(folder, $"permit-{number}")).ToList();
        var hasSpareTime = false;
        while (true)
        {
            var free = files.Where(IsFree).ToList();
            var running = Limit - free.Count;
            if (running < Guaranteed || (running < Limit && hasSpareTime))
                return await WaitForLockAsync(free[0]);

            hasSpareTime = await ProcessorTimes.MeasureIdleShareAsync(SampleLength) >= MinIdleShare;
        }
    }

    private static bool IsFree(string file)
    {
        using var held = TryLock(file);
        return held is not null;
    }

    private static async Task<FileStream> WaitForLockAsync(string file)
    {
        while (true)
        {
            if (TryLock(file) is { } held) return held;
            await Task.Delay(PollInterval);
        }
    }

    private static FileStream? TryLock(string file)
    {
        try
        {
            return new FileStream(file, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException e) when (e is not DirectoryNotFoundException)
        {
            return null;
        }
    }
}
