using Actors.Commands.CommandLine;
using Actors.Commands.Http;

namespace Actors.Commands.Deployments;

/// <summary><c>pbm deployment promote</c>.</summary>
internal static class DeploymentPromoteCommand
{
    public static Command Make() => new(
        "deployment promote",
        "<deployment>",
        "Promote the canaries of a deployment. The other allocations are then updated, too.",
        [Output.Verbose, DeploymentChange.Detach, Flag.List("group", "name", "Group. Can be repeated. Default: all groups.")],
        1,
        1,
        invocation => DeploymentChange.RunAsync(
            invocation, (deployments, id) => deployments.PromoteAsync(id, invocation.Flags.List("group"), invocation.Cancellation)));
}

/// <summary><c>pbm deployment fail</c>.</summary>
internal static class DeploymentFailCommand
{
    public static Command Make() => new(
        "deployment fail",
        "<deployment>",
        "Mark a deployment as failed. A job with auto_revert returns to its latest stable version.",
        [Output.Verbose, DeploymentChange.Detach],
        1,
        1,
        invocation => DeploymentChange.RunAsync(invocation, (deployments, id) => deployments.FailAsync(id, invocation.Cancellation)));
}

/// <summary><c>pbm deployment pause</c>.</summary>
internal static class DeploymentPauseCommand
{
    public static Command Make() => new(
        "deployment pause",
        "<deployment>",
        "Pause a deployment. No more allocations are placed until it is resumed.",
        [Output.Verbose],
        1,
        1,
        invocation => DeploymentChange.RunAsync(invocation, (deployments, id) => deployments.PauseAsync(id, invocation.Cancellation)));
}

/// <summary><c>pbm deployment resume</c>.</summary>
internal static class DeploymentResumeCommand
{
    public static Command Make() => new(
        "deployment resume",
        "<deployment>",
        "Resume a paused deployment.",
        [Output.Verbose, DeploymentChange.Detach],
        1,
        1,
        invocation => DeploymentChange.RunAsync(invocation, (deployments, id) => deployments.ResumeAsync(id, invocation.Cancellation)));
}

/// <summary><c>pbm deployment unblock</c>.</summary>
internal static class DeploymentUnblockCommand
{
    public static Command Make() => new(
        "deployment unblock",
        "<deployment>",
        "Unblock a deployment that is waiting for other regions of the job.",
        [Output.Verbose, DeploymentChange.Detach],
        1,
        1,
        invocation => DeploymentChange.RunAsync(invocation, (deployments, id) => deployments.UnblockAsync(id, invocation.Cancellation)));
}

/// <summary>What the commands that change a deployment do alike.</summary>
internal static class DeploymentChange
{
    /// <summary>Don't follow the evaluation.</summary>
    public static Flag Detach { get; } = Flag.Switch("detach", "Print the evaluation ID and exit, without waiting for the result.");

    /// <summary>Asks for the change and follows the evaluation that comes of it.</summary>
    public static async Task<int> RunAsync(Invocation invocation, Func<DeploymentOperations, string, Task<ApiChange>> send)
    {
        using var api = new ApiClient(invocation);
        var id = await Lookup.IdAsync(api, ThingKind.Deployment, invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        var change = await send(api.Deployments, id).ConfigureAwait(false);
        if (change.RevertedJobVersion is { } reverted)
            await invocation.Cli.Out.WriteLineAsync($"Job reverted to version {reverted}").ConfigureAwait(false);
        return await FollowUp.RunAsync(invocation, api, change,
            $"Deployment \"{Output.Id(id, invocation.Flags.IsOn("verbose"))}\": {invocation.Command.Name.Split(' ')[1]} accepted").ConfigureAwait(false);
    }
}
