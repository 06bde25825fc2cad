using System.Text.Json;
using System.Text.Json.Nodes;
using Actors.Deploy.Images;

namespace Actors.Deploy.Building;

/// <summary>Reads images from the container engine of this machine.</summary>
public static class EngineImage
{
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(20);

    /// <summary>The <c>VOLUME</c> paths of an image; null: this machine has no such engine or image. Nothing is pulled.</summary>
    public static async Task<IReadOnlyList<string>?> FindVolumesAsync(string engine, string image, string folder, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(AnswerLimit);
        try
        {
            string[] arguments = ["image", "inspect", "--format", "{{json .Config}}", "--", image];
            var (code, output) = await BuildProcess.RunAsync(engine, arguments, folder, null, deadline.Token).ConfigureAwait(false);
            return code == 0 && JsonNode.Parse(output) is JsonObject config ? new LocalImage(new JsonObject { ["config"] = config }, []).Volumes : null;
        }
        catch (Exception e) when (e is DeployException or JsonException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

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
