using Actors.Commands.CommandLine;
using Actors.Commands.Deploy;
using Actors.Commands.Http;
using Actors.Commands.Jobs;
using Actors.Commands.Volumes;

namespace Actors.Commands.Releases;

internal static class RemoveCommand
{
    public static Command Make() => new(
        "remove",
        "[job]",
        "Remove an application: its job, and the volumes, variables, images and certificates that no other job uses. It lists them first. "
        + "Without a job, it is that of the current folder.\n\nThe volumes get a last backup. For 7 days, -restore brings them and the variables back.",
        [
            Flag.Switch("restore", "Restore the volumes and variables of a job that was removed. Then deploy it again."),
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
        using var job = await ProjectJob.FindAsync(invocation).ConfigureAwait(false);
        var (api, cancellation) = (job.Api, invocation.Cancellation);
        var parts = await ListAsync(invocation, job).ConfigureAwait(false);
        Confirmation.Demand(invocation, "Remove all of this?");

        await api.Jobs.StopAsync(job.Id, new StopRequest(), job.Namespace, cancellation).ConfigureAwait(false);
        if (!await JobStopCommand.WaitForTasksAsync(invocation, api, job.Id, job.Namespace).ConfigureAwait(false))
            throw new CommandFailedException("The job is stopped, and nothing was deleted. Repeat the command when its tasks have ended.");
        foreach (var volume in parts.Volumes.Where(volume => volume.CanBackUp))
            await new VolumeSession(invocation, api, volume).RunAsync(VolumeDataRequest.Backup).ConfigureAwait(false);

        // The job goes last, so that a removal that breaks off can be repeated.
        await api.Releases.RetireAsync(job.Id, job.Namespace, cancellation).ConfigureAwait(false);
        foreach (var volume in parts.Volumes)
            await api.Volumes.DeleteAsync(volume, force: true, cancellation).ConfigureAwait(false);
        await api.Jobs.StopAsync(job.Id, new StopRequest { Purge = true }, job.Namespace, cancellation).ConfigureAwait(false);
        var lost = parts.Volumes.Where(volume => volume is { CanBackUp: false, HasBackup: false }).Select(volume => volume.Name).ToList();
        var restorable = lost.Count == 0 ? "its data" : $"its data, except for {string.Join(", ", lost)},";
        invocation.Cli.Out.WriteLine(
            invocation.Cli.QualifyHints($"Removed {job.Id}. For 7 days, this brings {restorable} back: pbm remove -restore {job.Argument}"));
        return 0;
    }

    private static async Task<ApiAppParts> ListAsync(Invocation invocation, ProjectJob job)
    {
        var output = invocation.Cli.Out;
        if (await job.Api.Releases.FindAsync(job.Id, job.Namespace, invocation.Cancellation).ConfigureAwait(false) is null)
            throw new CommandFailedException($"The servers cannot remove applications. Upgrade them, or use: pbm stop -purge {job.Argument}");
        var parts = await job.Api.Releases.ListPartsAsync(job.Id, job.Namespace, invocation.Cancellation).ConfigureAwait(false);
        output.WriteLine($"Job          {job.Id}, in the namespace {job.Namespace}");
        foreach (var volume in parts.Volumes)
            output.WriteLine($"Volume       {volume.Name} on {volume.NodeName}: {FateOf(volume)}");
        foreach (var path in parts.Variables)
            output.WriteLine($"Variable     {path}");
        foreach (var image in parts.Images)
            output.WriteLine($"Image        {image}: the region deletes it within a day");
        foreach (var host in parts.Certificates)
            output.WriteLine($"Certificate  {host}");
        return parts;
    }

    private static string FateOf(ApiAppVolume volume)
    {
        if (volume.CanBackUp) return "it gets a last backup";
        return volume.HasBackup ? "no backup can be made now, so the changes since its last one are lost" : "it has no backup, so its data is lost for good";
    }

    private static async Task<int> RestoreAsync(Invocation invocation)
    {
        var id = invocation.Arguments[0];
        using var api = new ApiClient(invocation);
        var parts = await api.Releases.RestorePartsAsync(id, null, invocation.Cancellation).ConfigureAwait(false);
        foreach (var path in parts.Variables)
            invocation.Cli.Out.WriteLine($"Restored variable {path}");
        foreach (var volume in parts.Volumes.Where(volume => volume.OperationId.Length > 0))
            await new VolumeSession(invocation, api, volume) { IsNew = true }.FollowAsync(volume.OperationId).ConfigureAwait(false);
        invocation.Cli.Out.WriteLine($"The variables of {id} and its volumes that had a backup are back. Deploy the application again.");
        return 0;
    }
}
