using Actors.Cli.CommandLine;
using Actors.Cli.Commands.Allocations;
using Actors.Cli.Commands.Deployments;
using Actors.Cli.Commands.Evaluations;
using Actors.Cli.Commands.Jobs;
using Actors.Cli.Commands.Nodes;
using Actors.Cli.Commands.Regions;
using Actors.Cli.Http;

namespace Actors.Cli.Commands;

/// <summary><c>pbm status</c>: jobs, or whatever has the id.</summary>
internal static class StatusCommand
{
    public static Command Make() => JobStatusCommand.Make() with
    {
        Name = "status",
        ArgumentNames = "[id]",
        Help = "List jobs, or show the job, allocation, evaluation, deployment or node with the given ID or ID prefix. To list the jobs of all regions, use -region '*'.",
        RunAsync = RunAsync,
    };

    private static async Task<int> RunAsync(Invocation invocation)
    {
        if (invocation.Arguments.Count == 0 || invocation.Setting("region") == RegionOverview.All)
            return await JobStatusCommand.RunAsync(invocation).ConfigureAwait(false);
        using var api = new ApiClient(invocation);
        var prefix = invocation.Arguments[0];
        if (await Lookup.FindJobAsync(api, prefix, invocation.Cancellation).ConfigureAwait(false) is var (job, home))
            return await JobStatusCommand.ShowAsync(invocation, api, job, home).ConfigureAwait(false);
        (ThingKind Kind, Func<Invocation, Task<int>> RunAsync)[] others =
        [
            (ThingKind.Allocation, AllocStatusCommand.RunAsync),
            (ThingKind.Evaluation, EvalStatusCommand.RunAsync),
            (ThingKind.Deployment, DeploymentStatusCommand.RunAsync),
            (ThingKind.Node, NodeStatusCommand.RunAsync),
        ];
        foreach (var (kind, run) in others)
        {
            if ((await Lookup.MatchesAsync(api, kind, prefix, invocation.Cancellation).ConfigureAwait(false)).Count > 0)
                return await run(invocation).ConfigureAwait(false);
        }

        throw new CommandFailedException($"no job, allocation, evaluation, deployment or node has the ID or prefix \"{prefix}\"{await OtherNamespaces.SuggestAsync(api, prefix, invocation.Cancellation).ConfigureAwait(false)}");
    }
}
