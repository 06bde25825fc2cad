using Actors.Commands.CommandLine;
using Actors.Commands.Http;

namespace Actors.Commands.Deployments;

/// <summary><c>pbm deployment status</c>.</summary>
internal static class DeploymentStatusCommand
{
    public static Command Make() => new(
        "deployment status",
        "[deployment]",
        "List deployments, or show the progress of one.",
        [Output.Verbose, Output.Json, Output.Template, Flag.Switch("monitor", "Monitor the deployment until it ends.")],
        0,
        1,
        RunAsync);

    public static async Task<int> RunAsync(Invocation invocation)
    {
        if (invocation.Arguments.Count == 0)
            return await DeploymentListCommand.RunAsync(invocation).ConfigureAwait(false);
        using var api = new ApiClient(invocation);
        var id = await Lookup.IdAsync(api, ThingKind.Deployment, invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        var whole = invocation.Flags.IsOn("verbose");
        if (invocation.Flags.IsOn("monitor"))
            return await new DeploymentMonitor(api, invocation.Cli, whole).FollowAsync(id, invocation.Cancellation).ConfigureAwait(false) == "failed" ? 1 : 0;
        var deployment = await api.Deployments.GetAsync(id, invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, deployment))
            return 0;
        foreach (var line in DeploymentView.Lines(deployment, whole, invocation.Cli.Time))
            await invocation.Cli.Out.WriteLineAsync(line).ConfigureAwait(false);
        return 0;
    }
}
