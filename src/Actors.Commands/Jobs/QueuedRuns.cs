using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Contracts;
using Actors.Contracts.Jobs;

namespace Actors.Commands.Jobs;

/// <summary>The runs of a periodic or parameterized job that have not started. As in Nomad, they outlive their job.</summary>
internal static class QueuedRuns
{
    public static Flag Flag { get; } = Flag.Switch("queued", "Stop only the runs of a periodic or parameterized job that have not started. Takes a full ID.");

    // The job may be purged already, so its ID is not looked up.
    public static async Task<int> StopAsync(Invocation invocation, ApiClient api, StopRequest request)
    {
        foreach (var parent in invocation.Arguments)
        {
            var runs = await ListAsync(api, parent, jobNamespace: null, invocation.Cancellation);

            // The newest first, so that none moves up and starts meanwhile.
            foreach (var run in runs.OrderByDescending(run => run.CreateIndex)) await api.Jobs.StopAsync(run.Id, request, run.Namespace, invocation.Cancellation);
            invocation.Cli.Out.WriteLine($"Stopped {Count(runs.Count)} of job \"{parent}\"");
        }

        return 0;
    }

    public static async Task MentionAsync(Invocation invocation, ApiClient api, JobId parent)
    {
        try
        {
            var runs = await ListAsync(api, parent.Id, parent.Namespace, invocation.Cancellation);
            var command = $"pbm job stop -queued {Output.JobArgument(parent.Namespace, parent.Id)}";
            if (runs.Count > 0) invocation.Cli.Error.WriteLine($"It has {Count(runs.Count)}, which will still start. To prevent that: {command}");
        }
        catch (ApiException e) when (e.IsForbidden || e.IsNotFound)
        {
            // A token may stop jobs without listing them.
        }
    }

    private static async Task<List<ApiJob>> ListAsync(ApiClient api, string parent, string? jobNamespace, CancellationToken cancellation)
    {
        var children = await api.Jobs.ListChildrenAsync(parent, jobNamespace, cancellation);
        return [.. children.Where(run => run is { Status: JobStatuses.Pending, Stop: false } && !HasStarted(run))];
    }

    private static bool HasStarted(ApiJob run) =>
        (run.JobSummary ?? new()).Summary.Any(group => group.Value.Complete + group.Value.Failed + group.Value.Lost > 0);

    private static string Count(int runs) => runs == 1 ? "1 queued run" : $"{runs} queued runs";
}
