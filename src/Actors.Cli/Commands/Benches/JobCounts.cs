namespace Actors.Cli.Commands.Benches;

/// <summary>What has become of the jobs of a bench, as the API counts it.</summary>
/// <param name="Placed">Allocations that have a node.</param>
/// <param name="Started">Allocations that run, or did.</param>
/// <param name="Bad">Allocations that failed, or whose node was lost.</param>
internal readonly record struct JobCounts(int Placed, int Started, int Bad)
{
    public static JobCounts Of(ApiList<ApiJob> jobs)
    {
        var counts = default(JobCounts);
        foreach (var job in jobs)
        {
            foreach (var group in (job.JobSummary ?? new()).Summary)
                counts = counts.With(group.Value);
        }

        return counts;
    }

    private JobCounts With(ApiGroupSummary group)
    {
        var started = (int)(group.Running + group.Complete);
        var bad = (int)(group.Failed + group.Lost);
        return new JobCounts(Placed + started + bad + (int)(group.Starting + group.Unknown), Started + started, Bad + bad);
    }
}
