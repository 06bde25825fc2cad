using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Deploy.Compose;

namespace Actors.Deploy.Model;

/// <summary>Finds the folders in which an image keeps data.</summary>
internal static class ImageFolders
{
    /// <summary>Its <c>VOLUME</c> paths, and the folders of the catalogue that no volume covers.</summary>
    /// <param name="image">Null: it is built.</param>
    /// <param name="declared">Its <c>VOLUME</c> paths; null: they are unknown.</param>
    /// <param name="kept">The folders that an earlier deployment has given a volume. What one machine knows about an image, the next one may not.</param>
    /// <param name="mounted">The folders that the user has given a volume.</param>
    public static List<string> Of(string? image, IReadOnlyList<string>? declared, IReadOnlyList<string> kept, IReadOnlyList<string> mounted)
    {
        var certain = declared?.Select(path => $"/{path.Trim('/')}").ToList() ?? kept;
        var isOfficial = declared is null && !ImageName.Of(image ?? "").Repository.Contains('/');
        var guessed = KnownImage.Of(image ?? "").Folders.Where(path => !certain.Concat(mounted).Any(other => Covers(other, path)));
        return [.. certain.Concat(guessed).Where(IsData).Except(mounted).Order(StringComparer.Ordinal)];

        // The VOLUME of PostgreSQL hides a mount of its parent folder. Other folders of the catalogue may be no VOLUME, and must not hide one.
        bool Covers(string volume, string path) => MountSyntax.IsWithin(volume, $"{path}/data") || volume == path
            || (MountSyntax.IsWithin(path, volume) && !(isOfficial && path is KnownImage.PostgresData or "/data/db"));
    }

    /// <summary>Whether a container runs an image now. A new volume would replace that container, and delete what it has written.</summary>
    /// <param name="image">Null: it is built, and may be unchanged.</param>
    public static bool IsRunning(Job? job, JobTask? task, string? image)
    {
        if (job?.Stop == true || task?.Config.GetValueOrDefault("image")?.AsString() is not { } running)
            return false;
        return image is null || ImageName.Of(running) == ImageName.Of(image);
    }

    /// <summary>Why a deployment is refused, without the final full stop.</summary>
    public static string DescribeUnkept(string service, string folder) =>
        $"{service} runs without a volume at {folder}, and a new one would not get the data that is there";

    private static bool IsData(string path) => path.Length > 1 && !path.Contains(':') && !PathRules.Scratch().IsMatch(path);
}
