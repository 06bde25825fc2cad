using System.Globalization;
using Microsoft.Extensions.Logging;

namespace Actors.Agent.Runtime;

/// <summary>What the process had used at a moment.</summary>
/// <param name="Collecting">How long garbage collections paused it, since its start.</param>
/// <param name="Processor">The processor time of all its threads.</param>
internal readonly record struct UsedTime(TimeSpan Collecting, TimeSpan Processor)
{
    public static UsedTime Take() => new(GC.GetTotalPauseDuration(), Environment.CpuUsage.TotalTime);
}

/// <summary>Logs when the agent did nothing for seconds, and why: its callers see only that it does not answer.</summary>
internal static partial class Standstills
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan Least = TimeSpan.FromSeconds(2);

    public static async Task WatchAsync(TimeProvider time, ILogger log, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(LookEvery, time);
        var (at, before) = (time.GetTimestamp(), UsedTime.Take());
        while (await timer.WaitForNextTickAsync(stop).ConfigureAwait(false))
        {
            var (late, now) = (time.GetElapsedTime(at) - LookEvery, UsedTime.Take());
            var used = new UsedTime(now.Collecting - before.Collecting, now.Processor - before.Processor);
            if (late >= Least) LogStandstill(log, Math.Round(late.TotalSeconds, 1), Explain(late, used));
            (at, before) = (time.GetTimestamp(), now);
        }
    }

    /// <param name="length">How long the agent stood still.</param>
    /// <param name="used">What it used in that time.</param>
    internal static string Explain(TimeSpan length, UsedTime used) =>
        used.Collecting > length / 2 ? string.Create(CultureInfo.InvariantCulture, $"garbage collection took {used.Collecting.TotalSeconds:0.0} s of it")
        : used.Processor < length / 10 ? "it used almost no processor time. It was suspended, other processes used all processors, or its threads waited for a disk"
        : string.Create(CultureInfo.InvariantCulture, $"its threads were busy and used {used.Processor.TotalSeconds:0.0} s of processor time");

    [LoggerMessage(LogLevel.Warning, "The agent did not respond for {Seconds} s: {Reason}")]
    private static partial void LogStandstill(ILogger logger, double seconds, string reason);
}
