using Actors.Commands.Changes;
using Actors.Commands.CommandLine;
using Actors.Commands.Deploy;
using Actors.Commands.Http;
using Actors.Commands.Volumes;
using Actors.Contracts.Jobs;
using Actors.Deploy.Deploying;

namespace Actors.Commands.Releases;

internal static class RemoveCommand
{
    public static Command Make() => new(
        "remove",
        "[job]",
        "Remove an application: its job, and the volumes, variables, images and certificates that no other job uses. It lists them first. "
        + "The job defaults to the application in the current folder.\n\nIf backups are configured, a final one is taken first. "
        + "For 7 days, -restore can recover the variables and the volumes. Volumes that a Compose file names itself stay. A preview is deleted permanently. "
        + ChangeSession.Help,
        [
            Flag.Switch("restore", "Restore the volumes and variables of a job that was removed. Then deploy it again."),
            ChangeSession.Detach,
            Confirmation.Yes,
        ],
        0,
        1,
        invocation => invocation.Flags.IsOn("restore") ? RestoreAsync(invocation) : RemoveAsync(invocation))
    {
        JobArgument = JobArgument.WholeId,
        DefaultsToFolderJob = true,
    };

    private static async Task<int> RemoveAsync(Invocation invocation)
    {
        if (await IsInPreviewNamespaceAsync(invocation))
            return await RemovePreviewAsync(invocation);
        using var job = await ProjectJob.FindAsync(invocation).ConfigureAwait(false);
        await ServerRelease.RequireAsync(job.Api, invocation.Cancellation);
        if (!await new ChangeSession(invocation, job).RunAsync(new AppChangeRequest(AppChangeKind.Remove), "Remove all of this?"))
            return 0;
        invocation.Cli.Out.WriteLine(
            invocation.Cli.QualifyHints($"Removed {job.Id}. For 7 days, this brings its data back: pbm remove -restore {job.Argument}"));
        return 0;
    }

    private static async Task<bool> IsInPreviewNamespaceAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        if (api.Namespace is null or "*") return false;
        var found = await api.Namespaces.FindAsync(api.Namespace, invocation.Cancellation);
        return found is null ? invocation.Folder?.Settings.Preview is not null : found.Previews is not null;
    }

    // The expiry may have come first, and a pipeline must not fail because of that.
    private static async Task<int> RemovePreviewAsync(Invocation invocation)
    {
        var api = new ApiClient(invocation);
        using var job = new ProjectJob(invocation, api, invocation.Arguments[0], api.Namespace!);
        var session = new ChangeSession(invocation, job);
        try
        {
            if ((await session.ListAsync()).FirstOrDefault(change => change.IsRunning) is { } running)
                await api.Changes.FollowAsync(job.Id, running.Id, job.Namespace, line => Output.Say(invocation.Cli, line), invocation.Cancellation);
            if (await session.RunAsync(new AppChangeRequest(AppChangeKind.Remove), "Remove all of this?"))
                invocation.Cli.Out.WriteLine($"Removed preview {job.Id}.");
        }
        catch (ApiException e) when (e.IsNotFound)
        {
            invocation.Cli.Out.WriteLine($"Preview {job.Id} does not exist, so nothing is left to remove.");
        }

        return 0;
    }

    private static async Task<int> RestoreAsync(Invocation invocation)
    {
        var id = invocation.Arguments[0];
        using var api = new ApiClient(invocation);
        var parts = await api.Releases.RestorePartsAsync(id, null, invocation.Cancellation).ConfigureAwait(false);
        foreach (var path in parts.Variables)
            invocation.Cli.Out.WriteLine($"Restored variable {path}");
        foreach (var volume in parts.Volumes)
        {
            if (volume.OperationId.Length > 0)
                await new VolumeSession(invocation, api, volume) { IsNew = true }.FollowAsync(volume.OperationId).ConfigureAwait(false);
            else
                await api.Volumes.WaitAsync(await api.Volumes.GetAsync(volume.Id, volume.Namespace, invocation.Cancellation), invocation.Cancellation);
            invocation.Cli.Out.WriteLine($"Restored volume {volume.Name}");
        }

        invocation.Cli.Out.WriteLine($"Deploy {id} again to use this data.");
        return 0;
    }
}
