using System.Globalization;

namespace Actors.Drivers.Memory;

/// <summary>A task's <c>oom_score_adj</c>, which decides what the kernel kills first when the machine has no memory left.</summary>
/// <param name="IsFixed">The task's configuration cannot change it.</param>
internal sealed record OomScore(int Value, bool IsFixed = false)
{
    private const int Highest = 1000;
    private const int LowestPriority = 1;
    private const int ScoreWithoutPriority = 750;
    private const int PointsPerPriority = 5;

    public static OomScore OfPreview { get; } = new(Highest, IsFixed: true);

    /// <summary>That of the agent, which its children inherit. A lower one needs a capability that the agent may lack.</summary>
    public static int Inherited { get; } = ReadOwn() ?? 0;

    /// <summary>
    /// The kernel adds a point for each thousandth of the machine's memory that a process uses, and kills the highest sum.
    /// Subtracting the reservation in the same unit, as Kubernetes does, ranks tasks by how far they exceed it.
    /// </summary>
    public static int Calculate(int priority, long reservedMb, long machineMb)
    {
        if (priority <= LowestPriority) return Highest;
        var reservedPoints = machineMb > 0 ? Highest * reservedMb / machineMb : 0;
        var score = ScoreWithoutPriority - (PointsPerPriority * priority) - reservedPoints;

        // The agent, the engine and SSH have 0 or less, and must outlive the tasks.
        return (int)Math.Max(score, 1);
    }

    /// <summary>The score to start a task with, or null to leave it as it is.</summary>
    /// <param name="configured">What the job or the driver's options ask for.</param>
    public static long? Choose(TaskConfig task, long? configured) =>
        task.OomScore is { IsFixed: true } score ? score.Value : configured ?? task.OomScore?.Value;

    private static int? ReadOwn()
    {
        try
        {
            return int.Parse(File.ReadAllText("/proc/self/oom_score_adj"), CultureInfo.InvariantCulture);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
