using Actors.Contracts.Images;
using Actors.Contracts.Jobs;

namespace Actors.State.Images;

/// <summary>Which images of the region jobs need, to run them or to fetch their layers as artifacts.</summary>
public static class ImageUse
{
    /// <summary>Begins the tags of the records that <c>pbm up</c> attaches to images. Users do not see them as images.</summary>
    public const string BuildRecordTag = "actors-build-";

    private const string Reference = "${";
    private const string DigestMark = "@sha256:";
    private const int ShortDigest = 12;

    /// <summary>The images that a job runs, of any registry, as people read them: with the first characters of a digest.</summary>
    public static IReadOnlyList<string> ShownImagesOf(Job job) =>
        [.. job.TaskGroups.SelectMany(group => group.Tasks).Select(task => task.Config.GetValueOrDefault("image")?.AsString()).OfType<string>().Where(image => image.Length > 0).Distinct().Select(Shorten)];

    /// <summary>The names of the region's images that a job runs, as it writes them.</summary>
    public static IEnumerable<string> ImagesOf(Job job) => job.TaskGroups.SelectMany(group => group.Tasks).Select(ImageOf).OfType<string>();

    /// <summary>The name of the region's image that a task runs, as its job writes it; null: it runs none.</summary>
    public static string? ImageOf(JobTask task) =>
        task.Config.GetValueOrDefault("image")?.AsString() is { } image && RegionImage.IsOfRegion(image) ? image : null;

    /// <summary>The blobs of the region's images that a job fetches as artifacts.</summary>
    public static IEnumerable<(string Repository, string Digest)> BlobsOf(Job job) => job.TaskGroups.SelectMany(group => group.Tasks).SelectMany(BlobsOf);

    /// <summary>Whether a task gets anything from the region's images.</summary>
    public static bool IsUser(JobTask task) => ImageOf(task) is not null || BlobsOf(task).Any();

    /// <summary>The <c>image</c> of a task's configuration, from any registry, or "".</summary>
    public static string ConfiguredImage(this JobTask task) => task.Config.GetValueOrDefault("image")?.AsString() ?? "";

    private static IEnumerable<(string Repository, string Digest)> BlobsOf(JobTask task) => task.Artifacts.Select(artifact => RegionImage.ParseBlob(artifact.Source)).OfType<(string, string)>();

    /// <summary>Whether a job fetches anything that has the name of an image.</summary>
    public static bool NeedsRepository(Job job, string repository) =>
        ImagesOf(job).Any(name => RegionImage.Parse(name) is { } image ? image.Repository == repository : IsPossible(name, repository))
        || BlobsOf(job).Any(blob => blob.Repository == repository);

    // What a reference stands for is known only on the node. The namespace must be written out, so that it is clear who may use the image.
    internal static bool IsPossible(string name, string repository)
    {
        var reference = name.IndexOf(Reference, StringComparison.Ordinal);
        if (reference < 0)
            return false;
        var (known, full) = (name[(RegionImage.Host.Length + 1)..reference].Replace('@', ':'), repository + ":");
        return known.Contains('/', StringComparison.Ordinal) && (full.StartsWith(known, StringComparison.Ordinal) || known.StartsWith(full, StringComparison.Ordinal));
    }

    /// <summary>The name of an image with the first characters of its digest, which identify it already.</summary>
    public static string Shorten(string image)
    {
        var digest = image.IndexOf(DigestMark, StringComparison.Ordinal);
        return digest < 0 || image.Length < digest + DigestMark.Length + ShortDigest ? image : image[..(digest + DigestMark.Length + ShortDigest)];
    }
}
