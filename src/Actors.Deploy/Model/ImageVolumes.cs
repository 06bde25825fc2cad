using Actors.Contracts.Collections;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Deploy.Compose;

namespace Actors.Deploy.Model;

/// <summary>How a kind of input names the volumes that it does not ask for.</summary>
/// <param name="RequestFor">Names the new volume of a folder.</param>
/// <param name="RemedyFor">Says how the input gives a folder a volume, such as <c>add WithVolume("/data")</c>.</param>
public sealed record ImageVolumeNaming(Func<AppService, string, VolumeRequest> RequestFor, Func<string, string> RemedyFor);

/// <summary>Gives a service a volume for each folder that it keeps, and for each other one in which its image keeps data.</summary>
internal sealed class ImageVolumes(RunningJob running, ImageVolumeNaming naming, AppReport report)
{
    /// <summary>The key in the metadata of a task that lists these folders, so that later deployments keep their volumes.</summary>
    public static TypedKey<IReadOnlyList<string>> Folders { get; } = TypedKey.List(MetaKeys.ImageVolumes, ':');

    /// <exception cref="DeployException">The input separates one of these volumes from its folder, or a new one would hide data.</exception>
    public AppService Add(AppService service)
    {
        service = KeptFolders.Add(service, naming.RequestFor);
        if (service.RunsOnce || !NodeSummary.IsContainerDriver(service.Main.Task.Driver) || service.Main.Executable is not null)
            return service;
        foreach (var (folder, request) in running.ImageVolumesOf(service))
            service = Keep(service, folder, request);

        var image = service.Main.Task.Config.GetValueOrDefault("image")?.AsString();
        var disposable = TaskMeta.Disposable.Read(service.Main.Task.Meta);
        foreach (var folder in FindUncovered(service, image).Except(disposable))
        {
            if (service.Count > 1 || service.Settings.Scale?.Max > 1)
            {
                report.AddNote(service.Name, $"Each instance of {service.Name} has its own {folder}, which is lost when the instance is replaced.");
                continue;
            }

            running.Review(job => RefuseLoss(job, service, image, folder));
            service = Mount(service, folder, naming.RequestFor(service, folder));
        }

        return service;
    }

    private void RefuseLoss(Job? job, AppService service, string? image, string folder)
    {
        var before = RunningJob.FindMain(job, service);
        if (!ImageFolders.IsRunning(job, before, image) || before!.VolumeMounts.Any(mount => mount.Destination == folder))
            return;
        var syntax = report.Input == ApplicationKinds.Aspire ? FolderSyntax.Aspire : FolderSyntax.Source;
        throw new DeployException($"{ImageFolders.DescribeUnkept(service.Name, folder)}. Nothing was changed.\n"
            + $"Save the data, and then stop the job, or {naming.RemedyFor(folder)}\n"
            + $"To go on without a volume, and lose the data now and with each update, add to {syntax.Place}: "
            + syntax.DisposableLine(service.Main.Task, [folder]));
    }

    private static IEnumerable<string> FindUncovered(AppService service, string? image)
    {
        var task = service.Main.Task;
        var mounted = task.VolumeMounts.Select(mount => mount.Destination.TrimEnd('/')).ToList();
        var folders = ImageFolders.Of(image, service.Main.ImageVolumes, [], mounted);
        var data = task.Env.GetValueOrDefault("PGDATA", KnownImage.PostgresData);
        if (mounted.Where(mount => MountSyntax.IsWithin(data, mount)).MaxBy(mount => mount.Length) is not { } volume)
            return folders;

        // The files of PostgreSQL are in that volume, unless a VOLUME lies between them.
        bool IsBetween(string folder) => MountSyntax.IsWithin(data, folder) && MountSyntax.IsWithin(folder, volume);
        return folders.Where(folder => IsBetween(folder) || !MountSyntax.IsWithin(folder, KnownImage.PostgresHome));
    }

    private static AppService Keep(AppService service, string folder, VolumeRequest request)
    {
        bool IsAtFolder(VolumeMount mount) => mount.Destination.TrimEnd('/') == folder;
        if (service.Main.Task.VolumeMounts.FirstOrDefault(mount => IsAtFolder(mount) || mount.Volume == request.Name) is not { } own)
            return Mount(service, folder, request);
        if (IsAtFolder(own) && own.Volume == request.Name)
            return service;
        var change = IsAtFolder(own) ? "the folder would get another volume" : $"that volume would be mounted at {own.Destination}";
        throw new DeployException($"The data in {folder} of {service.Name} is in the volume {request.Source}, and {change}. Nothing was started. "
            + "Undo that change. Or export the volume, purge the job, deploy it again, and import the data.");
    }

    private static AppService Mount(AppService service, string folder, VolumeRequest request)
    {
        var task = service.Main.Task;
        task = task with
        {
            Meta = TaskMeta.Seed(task.VolumeMounts.Count).With(Folders.With(task.Meta, [.. Folders.Read(task.Meta), folder]), TaskMeta.FromImage),
            VolumeMounts = [.. task.VolumeMounts, new VolumeMount { Volume = request.Name, Destination = folder }],
        };
        return service.WithMain(main => main with { Task = task }) with { Volumes = [.. service.Volumes, request] };
    }
}
