using Actors.Deploy.Images;

namespace Actors.Deploy.Building;

/// <summary>Reads images from the container engine of this machine.</summary>
public static class EngineImage
{
    /// <param name="engine"><c>docker</c> or <c>podman</c>.</param>
    /// <param name="image">Its name or ID.</param>
    /// <param name="folder">An existing folder for the archive. The image refers to it.</param>
    /// <exception cref="DeployException">The engine does not have the image.</exception>
    public static async Task<LocalImage> ExportAsync(string engine, string image, string folder, CancellationToken cancellation)
    {
        var archive = Path.Combine(folder, Path.GetRandomFileName());
        var (code, log) = await BuildProcess.RunAsync(engine, ["save", "--output", archive, image], folder, null, cancellation).ConfigureAwait(false);
        return code == 0 ? await ImageArchive.ReadAsync(archive, cancellation).ConfigureAwait(false) : throw new DeployException($"Cannot save the image with {engine}: {log.Trim()}");
    }
}
