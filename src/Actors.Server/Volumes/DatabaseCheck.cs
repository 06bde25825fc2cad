using System.Text;
using Actors.Contracts;
using Actors.Contracts.Databases;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.State.Jobs;

namespace Actors.Server.Volumes;

/// <summary>What a database would find in its volume.</summary>
/// <param name="Files">Such as <c>PostgreSQL 16</c>.</param>
/// <param name="Program">What the image has, likewise.</param>
/// <param name="IsPinned">The name of the image says which format it has.</param>
public sealed record DatabaseFit(string Task, string Volume, string Files, string Image, string Program, bool Opens, bool IsPinned);

/// <summary>Asks the nodes whether the databases of a job's next version can open the files that their volumes have.</summary>
public static class DatabaseCheck
{
    /// <returns>Nothing for a database that is new or unchanged, or whose node or image does not tell its version.</returns>
    public static async Task<IReadOnlyList<DatabaseFit>> RunAsync(IRegion region, JobId id, Job next, CancellationToken cancellationToken)
    {
        var checks =
            from taskGroup in next.TaskGroups
            from write in VolumeWriters.WritesOf(taskGroup)
            where write.Writer == ImageKind.Database && !UpgradesItself(write.Task)
            from volume in region.State.Operator.HostVolumes.Values
            where volume.Namespace == id.Namespace && volume.Name == write.Request.Source
            select CheckAsync(region, id, taskGroup.Name, write.Task, volume, cancellationToken);
        return [.. (await Task.WhenAll(checks).ConfigureAwait(false)).OfType<DatabaseFit>()];
    }

    private static bool UpgradesItself(JobTask task) => ImagePulls.ImageOf(task).Contains("pgautoupgrade", StringComparison.Ordinal);

    private static async Task<DatabaseFit?> CheckAsync(
        IRegion region, JobId id, string group, JobTask task, HostVolume volume, CancellationToken cancellationToken)
    {
        if (!NodeId.TryParse(volume.NodeId, out var node)) return null;
        var files = await DescribeAsync(region, node, volume, cancellationToken).ConfigureAwait(false);
        if (files.Count == 0) return null;

        var image = ImagePulls.ImageOf(task);
        var named = DatabaseVersion.OfTag(image);

        // A name such as postgres:17 keeps its format, so the deployment changes nothing about this.
        var job = region.State.FindJob(id)?.Job;
        var present = job?.GroupNamed(group)?.Tasks.FirstOrDefault(other => other.Name == task.Name);
        if (named is not null && present is not null && ImagePulls.ImageOf(present) == image) return null;
        var program = named;
        if (program is null && present is not null)
            program = await region.PullImageAsync(node, region.DescribeTask(job!, group, task), cancellationToken).ConfigureAwait(false);
        if (program is null) return null;

        // After an upgrade by hand, the files of the version before may still be there.
        var opened = files.Find(program.Opens);
        var isPinned = named is not null || image.Contains('@', StringComparison.Ordinal);
        return new DatabaseFit(task.Name, volume.Name, $"{opened ?? files[0]}", image, $"{program}", opened is not null, isPinned);
    }

    private static async Task<List<DatabaseVersion>> DescribeAsync(IRegion region, NodeId node, HostVolume volume, CancellationToken cancellationToken)
    {
        try
        {
            var answer = await region.AskAsync(node, VolumeMethods.Describe, new VolumeWork([volume]), cancellationToken).ConfigureAwait(false);
            return [.. Encoding.UTF8.GetString(answer).Split('\n').Select(DatabaseVersion.Parse).OfType<DatabaseVersion>()];
        }
        catch (Exception e) when (e is ClientCallException or ClientUnreachableException or OperationCanceledException)
        {
            // The node is away, or of an earlier release.
            return [];
        }
    }
}
