using Actors.Commands.Allocations;
using Actors.Commands.CommandLine;
using Actors.Commands.Deployments;
using Actors.Commands.Evaluations;
using Actors.Commands.Http;
using Actors.Commands.Jobs;
using Actors.Commands.Nodes;
using Actors.Commands.Previews;
using Actors.Commands.Regions;

namespace Actors.Commands;

/// <summary><c>pbm status</c>: jobs, or whatever has the id.</summary>
internal static class StatusCommand
{
    public static Command Make() => JobStatusCommand.Make() with
    {
        Name = "status",
        ArgumentNames = "[id]",
        Help = "List jobs, or show the job, allocation, evaluation, deployment or node with the given ID or ID prefix. To list the jobs of all regions, use -region '*'.",
        JobArgument = JobArgument.AnyId,
        TakesService = true,
        WorksWithoutLeader = true,
        RunAsync = RunAsync,
    };

    private static async Task<int> RunAsync(Invocation invocation)
    {
        if (invocation.Arguments.Count == 0 && invocation.Folder?.Settings.Preview is { } previews)
            return await PreviewList.ShowAsync(invocation, previews);
        if (invocation.Arguments.Count == 0 || invocation.Setting("region") == RegionOverview.All)
            return await JobStatusCommand.RunAsync(invocation).ConfigureAwait(false);
        using var api = new ApiClient(invocation);
        var prefix = invocation.Arguments[0];
        if (await Lookup.FindJobAsync(api, prefix, invocation.Cancellation).ConfigureAwait(false) is var (job, home))
            return await JobStatusCommand.ShowAsync(invocation, api, job, home).ConfigureAwait(false);
        ThingKind[] kinds = [ThingKind.Allocation, ThingKind.Evaluation, ThingKind.Deployment, ThingKind.Node];
        return await Lookup.KindAsync(api, kinds, prefix, invocation.Cancellation).ConfigureAwait(false) switch
        {
            ThingKind.Allocation => await AllocStatusCommand.RunAsync(invocation).ConfigureAwait(false),
            ThingKind.Evaluation => await EvalStatusCommand.RunAsync(invocation).ConfigureAwait(false),
            ThingKind.Deployment => await DeploymentStatusCommand.RunAsync(invocation).ConfigureAwait(false),
            _ => await NodeStatusCommand.RunAsync(invocation).ConfigureAwait(false),
        };
    }
}
