using Actors.Api.Http;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Server.Volumes;
using Actors.State.Jobs;

namespace Actors.Api.Releases;

/// <summary>Lets the nodes with a job's volumes pull the images of its next version.</summary>
internal static class ImagePrefetch
{
    /// <summary>Shorter than the deadline of callers. The nodes go on pulling.</summary>
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(20);

    public static async Task RunAsync(ApiRequest request)
    {
        var next = (await ReleaseEndpoints.ReadBodyAsync(request)).Job!;
        var state = await request.ReadOnceAsync();
        using var deadline = Limit(request);
        var pulls =
            from allocation in state.AllocationsOfJob(request.JobId)
            where allocation is { ServerTerminal: false, ClientStatus: AllocationClientStatus.Running }
            let running = state.FindJobVersion(allocation.JobId, allocation.JobVersion)?.GroupNamed(allocation.TaskGroup)
            where running?.VolumesWrittenBy(allocation.NameIndex).Any() == true
            select request.Region.PullImagesAsync(allocation.NodeId, allocation, next, deadline.Token);
        await Task.WhenAll(pulls);
        await request.WriteJsonAsync(new PrefetchModel(IsComplete: !deadline.IsCancellationRequested));
    }

    public static async Task CheckDatabasesAsync(ApiRequest request)
    {
        var next = (await ReleaseEndpoints.ReadBodyAsync(request)).Job!;
        await request.ReadOnceAsync();
        using var deadline = Limit(request);
        var databases = await DatabaseCheck.RunAsync(request.Region, request.JobId, next, deadline.Token);
        await request.WriteJsonAsync(new DatabaseCheckModel(IsComplete: !deadline.IsCancellationRequested, databases));
    }

    private static CancellationTokenSource Limit(ApiRequest request)
    {
        var deadline = CancellationTokenSource.CreateLinkedTokenSource(request.Aborted);
        deadline.CancelAfter(AnswerWithin);
        return deadline;
    }
}
