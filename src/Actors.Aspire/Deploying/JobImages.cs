using Actors.Aspire.Mapping;
using Actors.Deploy;
using Actors.Deploy.Building;
using Actors.Deploy.Images;
using Actors.Deploy.Jobs;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Pipelines;
using Aspire.Hosting.Publishing;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Aspire.Deploying;

/// <summary>
/// Projects are built as <c>pbm up</c> builds them: in one run, without a container engine, and independent of commit and folder.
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

    public static async Task<LocalImage> ExportAsync(PipelineStepContext context, IResource resource, string repository, string folder)
    {
        var engine = await context.Services.GetRequiredService<IContainerRuntimeResolver>().ResolveAsync(context.CancellationToken).ConfigureAwait(false);
        var image = resource.TryGetContainerImageName(out var ofDockerfile) ? ofDockerfile : $"{repository}:{ServiceJob.Tag}";
        return await EngineImage.ExportAsync(engine.Name.ToLowerInvariant(), image, folder, context.CancellationToken).ConfigureAwait(false);
    }
}
