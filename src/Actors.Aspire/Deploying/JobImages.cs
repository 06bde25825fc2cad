using Actors.Aspire.Mapping;
using Actors.Deploy;
using Actors.Deploy.Building;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Images;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Pipelines;
using Aspire.Hosting.Publishing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Aspire.Deploying;

/// <summary>
/// Builds and uploads the images of a job. Projects are built as <c>pbm up</c> builds them: in one run, without a container engine, and independent of commit and folder.
/// Aspire's own steps build everything else, into the engine of this machine.
/// </summary>
internal static class JobImages
{
    private static readonly string[] RootMarkers = ["*.sln", "*.slnx", ".git"];

    /// <summary>Tells Aspire's build of a resource what the nodes need, and where the image is expected.</summary>
    public static void Prepare(IResource resource, JobSettings settings, NodeSummary nodes) => resource.Annotations.Add(new ContainerBuildOptionsCallbackAnnotation(options =>
    {
        (options.Destination, options.OutputPath, options.ImageFormat) = (null, null, null);
        (options.LocalImageName, options.LocalImageTag) = (settings.RepositoryOf(resource), ServiceJob.Tag);
        options.TargetPlatform = nodes.ArchitectureFor(settings.Driver) switch
        {
            "arm64" or "aarch64" => ContainerTargetPlatform.LinuxArm64,
            "arm" => ContainerTargetPlatform.LinuxArm,
            "386" => ContainerTargetPlatform.Linux386,
            _ => ContainerTargetPlatform.LinuxAmd64,
        };
    }));

    /// <returns>The job with the digests of the images.</returns>
    public static async Task<AppJob> UploadAsync(PipelineStepContext context, RegionApi api, AppJob app, NodeSummary nodes, AppReport report)
    {
        var cancellation = context.CancellationToken;
        var folder = Directory.CreateTempSubdirectory("actors-aspire-").FullName;
        try
        {
            var projects = await BuildProjectsAsync(context, app, nodes, folder).ConfigureAwait(false);
            var store = new ImageUploader(api.SendAsync, folder);
            var (images, programs) = (new List<(IResource, StoredImage)>(), new List<(IResource, DotnetProgram?)>());
            var volumes = await FindVolumesAsync(app, folder, cancellation).ConfigureAwait(false);
            foreach (var resource in app.Built)
            {
                var repository = app.Settings.RepositoryOf(resource);
                var stored = await context.ReportAsync(
                    $"Uploading {resource.Name}",
                    async () =>
                    {
                        var project = AppJob.ProjectOf(resource) is { } path ? projects[path] : null;
                        var image = project?.Image ?? await ExportAsync(context, resource, repository, folder).ConfigureAwait(false);
                        volumes[App.NameOf(resource.Name)] = image.Volumes;
                        programs.Add((resource, await DotnetImage.ReadAsync(image, project?.CompiledAssembly, cancellation).ConfigureAwait(false)));
                        return await store.PushAsync(repository, ServiceJob.Tag, image, cancellation).ConfigureAwait(false);
                    },
                    image => image.UploadedBytes == 0 ? $"The image of {resource.Name} is unchanged" : $"Uploaded {resource.Name}: {(image.UploadedBytes + 999) / 1000} KB").ConfigureAwait(false);
                images.Add((resource, stored));
            }

            app = app.WithPrograms(programs).Map(volumes, report);
            foreach (var (resource, stored) in images)
                app = app.WithTasksOf(resource, task => ServiceJob.WithImage(task, stored, program: null));
            return app;
        }
        catch (HttpRequestException e)
        {
            throw new DeployException($"Cannot upload to {api.Address}: {e.GetBaseException().Message.TrimEnd('.')}. Deploy again: layers that have arrived are kept.", e);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>The folder whose path must not get into the programs: that of the solution or repository with all projects.</summary>
    public static string RootOf(IReadOnlyCollection<string> folders)
    {
        var common = new DirectoryInfo(folders.First());
        while (common.Parent is not null && folders.Any(folder => Path.GetRelativePath(common.FullName, folder).Split(Path.DirectorySeparatorChar)[0] == ".."))
            common = common.Parent;
        for (var folder = common; folder is not null; folder = folder.Parent)
        {
            if (RootMarkers.Any(marker => folder.EnumerateFileSystemInfos(marker, new EnumerationOptions { AttributesToSkip = FileAttributes.None }).Any()))
                return Path.TrimEndingDirectorySeparator(folder.FullName);
        }

        return Path.TrimEndingDirectorySeparator(common.FullName);
    }

    /// <summary>The <c>VOLUME</c> paths of the images that are not built, if the engine of this machine has them.</summary>
    private static async Task<Dictionary<string, IReadOnlyList<string>>> FindVolumesAsync(AppJob app, string folder, CancellationToken cancellation)
    {
        var found = new Dictionary<string, IReadOnlyList<string>>();
        foreach (var service in app.Model.Services.ExceptBy(app.Built.Select(resource => App.NameOf(resource.Name)), service => service.Name))
        {
            var image = service.Main.Task.Config["image"].AsString()!;
            if (await EngineImage.FindVolumesAsync(app.Settings.Driver, image, folder, cancellation).ConfigureAwait(false) is { } declared)
                found[service.Name] = declared;
        }

        return found;
    }

    private static async Task<Dictionary<string, LocalService>> BuildProjectsAsync(PipelineStepContext context, AppJob app, NodeSummary nodes, string folder)
    {
        var projects = app.Built.Select(AppJob.ProjectOf).OfType<string>().Distinct().ToList();
        if (projects.Count == 0)
            return [];
        var root = RootOf([context.Services.GetRequiredService<IConfiguration>()["AppHost:Directory"]!, .. projects.Select(project => Path.GetDirectoryName(project)!)]);
        var names = string.Join(", ", projects.Select(Path.GetFileNameWithoutExtension));
        var built = await context.ReportAsync($"Building {names}", () => new AppBuilder(nodes, app.Settings.Driver, folder).BuildAsync(root, projects, context.CancellationToken), _ => $"Built {names}").ConfigureAwait(false);
        return built.Services.ToDictionary(service => service.Source, StringComparer.Ordinal);
    }

    private static async Task<LocalImage> ExportAsync(PipelineStepContext context, IResource resource, string repository, string folder)
    {
        var engine = await context.Services.GetRequiredService<IContainerRuntimeResolver>().ResolveAsync(context.CancellationToken).ConfigureAwait(false);
        var image = resource.TryGetContainerImageName(out var ofDockerfile) ? ofDockerfile : $"{repository}:{ServiceJob.Tag}";
        return await EngineImage.ExportAsync(engine.Name.ToLowerInvariant(), image, folder, context.CancellationToken).ConfigureAwait(false);
    }
}
