using Actors.Contracts;
using Actors.Contracts.Queries;
using Actors.Sdk;

namespace Actors.Samples.DotnetService;

/// <summary>Runs the workers as a job and adapts their number to the length of the queue: one for every 10 items.</summary>
internal sealed class QueueScaler(IRegionClient region, WorkQueue queue, IConfiguration configuration, ILogger<QueueScaler> log) : BackgroundService
{
    private const string Group = "worker";
    private const int ItemsPerWorker = 10;
    private const int MaxWorkers = 5;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var job = await RunWorkersAsync(stoppingToken);
        log.LogInformation("Job {Job} is healthy with {Count} workers", job.Id, job.Groups[Group].Running);

        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await timer.WaitForNextTickAsync(stoppingToken))
            await ScaleAsync(job.Id, stoppingToken);
    }

    private async Task<JobReport> RunWorkersAsync(CancellationToken cancellationToken)
    {
        var source = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "worker.nomad.hcl"), cancellationToken);
        var options = new RunJobOptions { Variables = $"queue = \"{configuration["QueueUrl"]}\"", PreserveCounts = true };
        while (true)
        {
            try
            {
                return await region.RunJobAsync(source, options, cancellationToken);
            }
            catch (RegionException e) when (e.Kind is RefusalKind.Timeout or RefusalKind.Unavailable or RefusalKind.Overloaded)
            {
                // The servers may start later than this service. Running an unchanged job again changes nothing.
                log.LogWarning("Cannot run the workers yet: {Reason}", e.Message);
                await Task.Delay(TimeSpan.FromSeconds(1), cancellationToken);
            }
        }
    }

    private async Task ScaleAsync(JobId job, CancellationToken cancellationToken)
    {
        try
        {
            var length = queue.Length;
            var wanted = Math.Clamp((length + ItemsPerWorker - 1) / ItemsPerWorker, 1, MaxWorkers);
            var found = await region.ReadAsync(new FindJob(job), cancellationToken);

            // While a deployment is running, the region refuses to scale the job.
            if (found.Report is not { Health: JobHealth.Healthy } report || report.Groups[Group].Wanted == wanted)
                return;
            await region.ScaleJobAsync(job, Group, wanted, $"{length} items in the queue", cancellationToken);
            log.LogInformation("Scaled {Job} to {Count} workers for {Length} items", job, wanted, length);
        }
        catch (RegionException e)
        {
            // The next tick tries again with the queue as it is then.
            log.LogWarning("Cannot scale {Job}: {Reason}", job, e.Message);
        }
    }
}
