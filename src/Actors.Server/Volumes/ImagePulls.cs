using System.Text;
using System.Text.Json;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Databases;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Serialization;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Server.Volumes;

/// <summary>A group that writes to a volume stops before its successor starts. So nodes pull its images while it still serves.</summary>
public static class ImagePulls
{
    /// <summary>Waits until a node has the images for the successor of an allocation. A failure or a cancellation ends only the wait.</summary>
    /// <param name="next">The job that the successor will run; null: the same.</param>
    public static Task PullImagesAsync(this IRegion region, NodeId node, Allocation allocation, Job? next, CancellationToken cancellationToken)
    {
        if (region.State.FindJobVersion(allocation.JobId, allocation.JobVersion) is not { } job) return Task.CompletedTask;
        var pulls =
            from task in (next ?? job).GroupNamed(allocation.TaskGroup)?.Tasks ?? []
            join before in job.GroupNamed(allocation.TaskGroup)?.Tasks ?? [] on (task.Name, task.Driver) equals (before.Name, before.Driver)
            where ImageOf(task).Length > 0 && (node != allocation.NodeId || ImageOf(task) != ImageOf(before))
            select region.PullImageAsync(node, region.DescribeTask(job, allocation.TaskGroup, task), cancellationToken);
        return Task.WhenAll(pulls);
    }

    internal static string ImageOf(JobTask task) => task.Config.GetValueOrDefault("image")?.AsString() ?? "";

    internal static PullArguments DescribeTask(this IRegion region, VolumeServer server) => region.DescribeTask(server.Job, server.Group, server.Task);

    internal static PullArguments DescribeTask(this IRegion region, Job job, string group, JobTask task) =>
        new(JsonSerializer.Serialize(job, ContractsJson.Default.Job), group, JsonSerializer.Serialize(task, JobJson.Default.JobTask), region.Name);

    /// <returns>The database that the image has; null: none, or the node has not pulled it.</returns>
    internal static async Task<DatabaseVersion?> PullImageAsync(this IRegion region, NodeId node, PullArguments pull, CancellationToken cancellationToken)
    {
        try
        {
            var arguments = JsonSerializer.SerializeToUtf8Bytes(pull, StreamJson.Default.PullArguments);
            await using var call = await region.CallClientAsync(node, StreamMethods.PullImage, arguments, cancellationToken).ConfigureAwait(false);
            return DatabaseVersion.Parse(Encoding.UTF8.GetString(await call.FinishAsync(cancellationToken).ConfigureAwait(false)));
        }
        catch (Exception e) when (e is ClientCallException or ClientUnreachableException or OperationCanceledException)
        {
            // The start of the task pulls again, and reports what is wrong.
            return null;
        }
    }
}
