using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Queries;

namespace Actors.Sdk;

/// <summary>Runs, scales, stops and waits for jobs, with one call for each.</summary>
public static class RegionClientExtensions
{
    /// <summary>Registers a job from the text of a job file, in the region that it names, and waits until it is healthy.</summary>
    /// <param name="client">The client.</param>
    /// <param name="source">The job file (HCL2).</param>
    /// <param name="options">Values of its variables, and how it replaces a running version; null: the defaults.</param>
    /// <param name="cancellationToken">Stops waiting; the job continues. A job that finds no node is waited for until then.</param>
    /// <returns>The healthy job.</returns>
    /// <exception cref="RegionException">The job is not valid, or the region did not answer in time.</exception>
    /// <exception cref="JobFailedException">The job failed or was stopped.</exception>
    public static async Task<JobReport> RunJobAsync(this IRegionClient client, string source, RunJobOptions? options = null, CancellationToken cancellationToken = default)
    {
        var (region, submitted) = await client.SubmitAsync(source, options, cancellationToken).ConfigureAwait(false);
        return await region.WaitUntilHealthyAsync(submitted.JobId, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Registers a job file in the region that it names.</summary>
    internal static async Task<(IRegionClient Region, JobSubmitted Submitted)> SubmitAsync(
        this IRegionClient client, string source, RunJobOptions? options, CancellationToken cancellationToken)
    {
        options ??= new RunJobOptions();
        var parsed = await client.ReadAsync(new ParseJob(source, options.Variables), cancellationToken).ConfigureAwait(false);
        (client, var job) = Route(client, parsed.Job);
        var submission = new JobSubmission { Source = source, Variables = options.Variables };
        var id = new JobId(job.Namespace, job.Id);
        var register = new RegisterJob(client.NewContext(), id, job, PreserveCounts: options.PreserveCounts, Submission: submission);
        return (client, new JobSubmitted(id, await client.SendAsync<JobChanged>(register, cancellationToken).ConfigureAwait(false)));
    }

    /// <summary>Registers a job in the region that it names, without waiting for its allocations.</summary>
    /// <param name="client">The client.</param>
    /// <param name="job">The job. Fields that are not set get their defaults.</param>
    /// <param name="cancellationToken">Stops waiting for the answer.</param>
    /// <exception cref="RegionException">The job is not valid (<see cref="RefusalKind.Invalid"/>), or the region did not answer in time.</exception>
    public static Task<JobChanged> RegisterJobAsync(this IRegionClient client, Job job, CancellationToken cancellationToken = default)
    {
        if (job.Namespace.Length == 0)
            job = job with { Namespace = JobId.DefaultNamespace };
        (client, job) = Route(client, job);
        return client.SendAsync<JobChanged>(new RegisterJob(client.NewContext(), new JobId(job.Namespace, job.Id), job), cancellationToken);
    }

    /// <summary>Waits until the latest version of a job is healthy: after <see cref="ScaleJobAsync"/> or <see cref="RegisterJobAsync"/>, that is the changed one.</summary>
    /// <param name="client">The client.</param>
    /// <param name="job">The job.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    /// <exception cref="JobFailedException">The job failed or was stopped.</exception>
    /// <exception cref="RegionException">There is no such job (<see cref="RefusalKind.NotFound"/>).</exception>
    public static async Task<JobReport> WaitUntilHealthyAsync(this IRegionClient client, JobId job, CancellationToken cancellationToken = default)
    {
        await foreach (var found in client.WatchAsync(new FindJob(job), cancellationToken).ConfigureAwait(false))
        {
            switch (found.Report)
            {
                case null:
                    throw new RegionException(RefusalKind.NotFound, $"There is no job \"{job.Id}\" in namespace \"{job.Namespace}\".");
                case { Health: JobHealth.Healthy } report:
                    return report;
                case { Health: JobHealth.Failed or JobHealth.Stopped } report:
                    throw new JobFailedException(report);
            }
        }

        throw new OperationCanceledException(cancellationToken);
    }

    /// <summary>Sets how many allocations of a task group run.</summary>
    /// <param name="client">The client.</param>
    /// <param name="job">The job.</param>
    /// <param name="group">The name of the task group.</param>
    /// <param name="count">The number of allocations, within the limits of the group's <c>scaling</c> block.</param>
    /// <param name="reason">Why, for people; it is kept with the job.</param>
    /// <param name="cancellationToken">Stops waiting for the answer.</param>
    /// <exception cref="RegionException">There is no such job or group, the count is outside the limits, or a deployment of the job is still running (<see cref="RefusalKind.Invalid"/>).</exception>
    public static Task<JobChanged> ScaleJobAsync(this IRegionClient client, JobId job, string group, int count, string reason = "", CancellationToken cancellationToken = default) =>
        client.SendAsync<JobChanged>(new ScaleJob(client.NewContext(), job, group, count, reason), cancellationToken);

    /// <summary>Stops a job.</summary>
    /// <param name="client">The client.</param>
    /// <param name="job">The job.</param>
    /// <param name="purge">Whether to delete the job and its history as well.</param>
    /// <param name="cancellationToken">Stops waiting for the answer.</param>
    /// <exception cref="RegionException">There is no such job (<see cref="RefusalKind.NotFound"/>), or the region did not answer in time.</exception>
    public static Task<JobChanged> StopJobAsync(this IRegionClient client, JobId job, bool purge = false, CancellationToken cancellationToken = default) =>
        client.SendAsync<JobChanged>(new DeregisterJob(client.NewContext(), job, purge), cancellationToken);

    // "global" is the default of job files and stands for the region that is asked.
    private static (IRegionClient Client, Job Job) Route(IRegionClient client, Job job) =>
        job.Region is "" or "global" ? (client, job with { Region = "" }) : (client.InRegion(job.Region), job);
}

/// <summary>How <see cref="RegionClientExtensions.RunJobAsync"/> runs a job.</summary>
public sealed record RunJobOptions
{
    /// <summary>Values of the job file's variables, one <c>name = "value"</c> per line.</summary>
    public string Variables { get; init; } = "";

    /// <summary>If the job runs already: whether its groups keep their number of allocations, as after scaling, instead of that in the job file.</summary>
    public bool PreserveCounts { get; init; }
}
