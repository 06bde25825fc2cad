using Actors.Deploy;
using Actors.Deploy.Jobs;
using Aspire.Hosting.ApplicationModel;

namespace Actors.Aspire.Mapping;

/// <summary>Reads the bind mounts and <c>WithContainerFiles</c> of a resource.</summary>
internal static class ContainerFiles
{
    /// <exception cref="DeployException">The files are missing, too large or not text.</exception>
    public static async Task<JobFiles> ReadAsync(IResource resource, IServiceProvider services, CancellationToken cancellation)
    {
        var files = new JobFiles();
        foreach (var mount in resource.Annotations.OfType<ContainerMountAnnotation>().Where(mount => mount.Type == ContainerMountType.BindMount))
            files.AddMount(mount.Source!, mount.Target, mount.IsReadOnly);
        foreach (var annotation in resource.Annotations.OfType<ContainerFileSystemCallbackAnnotation>())
        {
            var items = await annotation.Callback(new ContainerFileSystemCallbackContext { Services = services, Model = resource }, cancellation).ConfigureAwait(false);
            AddItems(files, items, annotation.DestinationPath, annotation.DefaultOwner, annotation.DefaultGroup);
        }

        return files;
    }

    private static void AddItems(JobFiles files, IEnumerable<ContainerFileSystemItem> items, string folder, int? owner, int? group)
    {
        foreach (var item in items.OrderBy(item => item.Name, StringComparer.Ordinal))
        {
            var target = $"{folder.TrimEnd('/')}/{item.Name}";
            if (item is ContainerDirectory directory)
            {
                AddItems(files, directory.Entries, target, item.Owner ?? owner, item.Group ?? group);
            }
            else if (item is ContainerFileBase file)
            {
                files.AddFile(target, file.SourcePath, file.Contents ?? "", file.Mode, item.Owner ?? owner, item.Group ?? group);
            }
        }
    }
}
