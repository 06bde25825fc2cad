using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Actors.Deploy.Images;

namespace Actors.Deploy.Building;

/// <summary>An image of the container engine of this machine.</summary>
/// <param name="Volumes">The paths of its <c>VOLUME</c> instructions.</param>
/// <param name="Digests">Its names in registries, such as <c>redis@sha256:…</c>.</param>
public sealed record EngineImage(IReadOnlyList<string> Volumes, DateTimeOffset? CreatedAt, IReadOnlyList<string> Digests)
{
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(20);

    /// <returns>Null: this machine has no such engine or image. Nothing is pulled.</returns>
    public static async Task<EngineImage?> FindAsync(string engine, string image, string folder, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(AnswerLimit);
        try
        {
            var (code, output) = await BuildProcess.RunAsync(engine, ["image", "inspect", "--", image], folder, null, deadline.Token).ConfigureAwait(false);
            if (code != 0 || JsonNode.Parse(output) is not JsonArray { Count: > 0 } found || found[0]?["Config"] is not JsonObject config)
                return null;
            return new EngineImage(
                new LocalImage(new JsonObject { ["config"] = config.DeepClone() }, []).Volumes,
                DateTimeOffset.TryParse($"{found[0]!["Created"]}", CultureInfo.InvariantCulture, out var created) ? created : null,
                [.. (found[0]!["RepoDigests"] as JsonArray ?? []).Select(digest => $"{digest}")]);
        }
        catch (Exception e) when (e is DeployException or JsonException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <param name="architecture">That of the nodes.</param>
    /// <returns>Why it failed, or null.</returns>
    public static async Task<string?> PullAsync(string engine, string image, string architecture, string folder, CancellationToken cancellation)
    {
        try
        {
            string[] arguments = ["pull", "--quiet", "--platform", $"linux/{architecture}", "--", image];
            var (code, output) = await BuildProcess.RunAsync(engine, arguments, folder, null, cancellation).ConfigureAwait(false);
            return code == 0 ? null : output.Trim().Split('\n')[^1];
        }
        catch (DeployException e)
        {
            return e.Message;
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
