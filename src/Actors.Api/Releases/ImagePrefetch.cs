using System.Text.Json;
using Actors.Api.Http;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Server;
using Actors.Server.Volumes;
using Actors.State;

namespace Actors.Api.Releases;

/// <summary>A group that writes to a volume stops before its next version starts. So its node pulls the new images while the old version serves.</summary>
internal static class ImagePrefetch
{
    /// <summary>Shorter than the deadline of callers. The nodes go on pulling.</summary>
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(20);

    public static async Task RunAsync(ApiRequest request)
    {
        var next = (await ReleaseEndpoints.ReadBodyAsync(request)).Job!;
        var state = await request.ReadOnceAsync();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(request.Aborted);
        deadline.CancelAfter(AnswerWithin);
        var pulls =
            from allocation in state.AllocationsOfJob(request.JobId)
            where allocation is { ServerTerminal: false, ClientStatus: AllocationClientStatus.Running }
            from task in ChangedTasks(state, allocation, next)
            select PullAsync(request.Region, allocation, task, deadline.Token);
        await Task.WhenAll(pulls);
        await request.WriteJsonAsync(new PrefetchModel(IsComplete: !deadline.IsCancellationRequested));
    }

    private static IEnumerable<JobTask> ChangedTasks(RegionState state, Allocation allocation, Job next)
    {
        var running = state.FindJobVersion(allocation.JobId, allocation.JobVersion)?.TaskGroups.FirstOrDefault(group => group.Name == allocation.TaskGroup);
        if (running is null || !running.VolumesWrittenBy(allocation.NameIndex).Any()) return [];
        return from task in next.TaskGroups.Where(candidate => candidate.Name == running.Name).SelectMany(candidate => candidate.Tasks)
               join before in running.Tasks on (task.Name, task.Driver) equals (before.Name, before.Driver)
               where task.Config.GetValueOrDefault("image") is { } image && image != before.Config.GetValueOrDefault("image")
               select task;
    }

    private static async Task PullAsync(IRegion region, Allocation allocation, JobTask task, CancellationToken cancellationToken)
    {
        try
        {
            var pull = new PullArguments(allocation.Id, JsonSerializer.Serialize(task, JobJson.Default.JobTask));
            var arguments = JsonSerializer.SerializeToUtf8Bytes(pull, StreamJson.Default.PullArguments);
            await using var call = await region.CallClientAsync(allocation.NodeId, StreamMethods.PullImage, arguments, cancellationToken);
            await call.FinishAsync(cancellationToken);
        }
        catch (Exception e) when (e is ClientCallException or ClientUnreachableException or OperationCanceledException)
        {
            // The start of the new version pulls again, and reports what is wrong. Nodes of earlier releases lack the method.
        }
    }
}
