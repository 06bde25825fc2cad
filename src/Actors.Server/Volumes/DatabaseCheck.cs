using System.Text;
using System.Text.Json;
using Actors.Contracts;
using Actors.Contracts.Databases;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Server.Volumes;

/// <summary>What a database would find in its volume.</summary>
/// <param name="Files">Such as <c>PostgreSQL 16</c>.</param>
/// <param name="Program">What the image has, likewise.</param>
/// <param name="IsPinned">The name of the image says which format it has.</param>
public sealed record DatabaseFit(string Task, string Volume, string Files, string Image, string Program, bool Opens, bool IsPinned)
{
    /// <summary>The major version is the same, but the indexes have another sort order than the image. If it still opens them, that is known already.</summary>
    public bool SortsDifferently { get; init; }
}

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

    /// <summary>Stores what the database of a volume has last told its node.</summary>
    internal static async Task RecordAsync(VolumeServices services, HostVolume volume, CancellationToken cancellationToken)
    {
        var answer = await TryAskAsync(services.Region, VolumeMethods.DescribeSetup, new VolumeWork([volume]), cancellationToken).ConfigureAwait(false);
        if (answer.Length == 0 || JsonSerializer.Deserialize(answer, StreamJson.Default.DatabaseSetup) is not { } setup) return;
        await services.Records.UpdateAsync(volume, known => SetupRules.With(known, setup, services.Time.GetUtcNow()), cancellationToken).ConfigureAwait(false);
    }

    private static bool UpgradesItself(JobTask task) => ImagePulls.ImageOf(task).Contains("pgautoupgrade", StringComparison.Ordinal);

    private static async Task<DatabaseFit?> CheckAsync(
        IRegion region, JobId id, string group, JobTask task, HostVolume volume, CancellationToken cancellationToken)
    {
        if (!NodeId.TryParse(volume.NodeId, out var node)) return null;
        var described = await TryAskAsync(region, VolumeMethods.Describe, new VolumeWork([volume]), cancellationToken).ConfigureAwait(false);
        var files = described.Split('\n').Select(DatabaseVersion.Parse).OfType<DatabaseVersion>().ToList();
        if (files.Count == 0) return null;

        var image = ImagePulls.ImageOf(task);
        var named = DatabaseVersion.OfTag(image);
        var job = region.State.FindJob(id)?.Job;
        var present = job?.GroupNamed(group)?.Tasks.FirstOrDefault(other => other.Name == task.Name);
        var next = present is null ? null : region.DescribeTask(job!, group, task);
        var program = named ?? (next is null ? null : await region.PullImageAsync(node, next, cancellationToken).ConfigureAwait(false));
        if (program is null) return null;

        // After an upgrade by hand, the files of the version before may still be there.
        var opened = files.Find(program.Opens);
        var isPinned = named is not null || image.Contains('@', StringComparison.Ordinal);
        var fit = new DatabaseFit(task.Name, volume.Name, $"{opened ?? files[0]}", image, $"{program}", opened is not null, isPinned);
        if (fit.Opens && next is not null) fit = await CompareOrdersAsync(region, volume, next, fit, cancellationToken).ConfigureAwait(false);

        // A name such as postgres:17 keeps its format, so the deployment changes nothing about that.
        var isUnchanged = named is not null && present is not null && ImagePulls.ImageOf(present) == image;
        return isUnchanged && !fit.SortsDifferently ? null : fit;
    }

    private static async Task<DatabaseFit> CompareOrdersAsync(
        IRegion region, HostVolume volume, PullArguments next, DatabaseFit fit, CancellationToken cancellationToken)
    {
        if (!region.State.NodeOf(volume).AsksDatabases()) return fit;
        var work = new VolumeWork([volume]) { Server = next };
        var answer = await TryAskAsync(region, VolumeMethods.CompareSortOrder, work, cancellationToken).ConfigureAwait(false);
        var setup = volume.Data?.Setup;
        if (answer.Split('\n') is not [var own, var other]) return fit with { SortsDifferently = setup?.HasStaleIndexes == true };
        var runsEarlierImage = setup?.RefusedSortOrder == other;
        return fit with { Files = $"{fit.Files} ({own})", Program = $"{fit.Program} ({other})", Opens = runsEarlierImage, SortsDifferently = true };
    }

    /// <returns>The answer of the volume's node, or "" if that is away or fails.</returns>
    private static async Task<string> TryAskAsync(IRegion region, string method, VolumeWork work, CancellationToken cancellationToken)
    {
        try
        {
            return Encoding.UTF8.GetString(await region.AskAsync(NodeId.Parse(work.Volumes[0].NodeId), method, work, cancellationToken).ConfigureAwait(false));
        }
        catch (Exception e) when (e is ClientCallException or ClientUnreachableException or OperationCanceledException)
        {
            return "";
        }
    }
}
