using System.Text.RegularExpressions;
using Actors.Contracts.Jobs;

namespace Actors.Contracts.Images;

/// <summary>
/// The name of an image that the region stores, as it is written in job files: <c>localhost:4646/namespace/name:tag</c>. The client of a node inserts the address of its own agent.
/// </summary>
/// <param name="Namespace">Its namespace.</param>
/// <param name="Name">Its name, which may contain slashes.</param>
/// <param name="Tag">Its tag; <c>latest</c> when neither a tag nor a digest is written, "" beside a digest.</param>
/// <param name="Digest">Its digest, <c>sha256:…</c>, or "".</param>
public sealed partial record RegionImage(string Namespace, string Name, string Tag, string Digest = "")
{
    /// <summary>Stands for the region in the names of images and in the addresses of their blobs.</summary>
    public const string Host = "localhost:4646";

    private const string NamePattern = @"[a-z0-9]+(?:(?:\.|_|__|-+|/)[a-z0-9]+)*";

    private const string DigestPattern = "sha256:[0-9a-f]{64}";

    private const string TagPattern = "[A-Za-z0-9_][A-Za-z0-9._-]{0,127}";

    private const string NamespacePattern = "[a-zA-Z0-9_-]{1,128}";

    private const string BlobAddress = $"http://{Host}/v2/";

    /// <summary>The name without tag and digest.</summary>
    public string Repository => $"{Namespace}/{Name}";

    /// <summary>Reads the name of an image.</summary>
    /// <returns>Null: the image is of another registry, or the name is invalid.</returns>
    public static RegionImage? Parse(string image)
    {
        if (!image.StartsWith(Host + "/", StringComparison.Ordinal) || Written().Match(image[(Host.Length + 1)..]) is not { Success: true } match)
            return null;
        var (tag, digest) = (match.Groups["tag"].Value, match.Groups["digest"].Value);
        return new RegionImage(match.Groups["namespace"].Value, match.Groups["name"].Value, tag.Length > 0 || digest.Length > 0 ? tag : "latest", digest);
    }

    /// <summary>Whether a text names an image of the region, valid or not.</summary>
    public static bool IsOfRegion(string image) => image.StartsWith(Host + "/", StringComparison.Ordinal);

    /// <summary>Finds the blob that the source of an artifact names.</summary>
    /// <returns>Null: the source is something else.</returns>
    public static (string Repository, string Digest)? ParseBlob(string source) =>
        source.StartsWith(BlobAddress, StringComparison.Ordinal) && Blob().Match(source[BlobAddress.Length..].Split('?')[0]) is { Success: true } match
            ? (match.Groups["repository"].Value, match.Groups["digest"].Value)
            : null;

    /// <summary>The namespaces that a job writes out in the names of its images and layers. Servers check the rights for these, and nodes give the job no others.</summary>
    public static IEnumerable<string> NamespacesOf(Job job)
    {
        var tasks = job.TaskGroups.SelectMany(group => group.Tasks).ToList();
        var images = tasks.Select(task => task.Config.GetValueOrDefault("image")?.AsString() ?? "").Where(IsOfRegion).Select(image => image[(Host.Length + 1)..]);
        var layers = tasks.SelectMany(task => task.Artifacts).Select(artifact => ParseBlob(artifact.Source)?.Repository).OfType<string>();
        return images.Concat(layers).Select(name => name.Split('/')[0]).Distinct();
    }

    /// <summary>Whether a text is the digest of a blob.</summary>
    public static bool IsDigest(string text) => DigestText().IsMatch(text);

    /// <summary>Whether a text is the name of an image within its namespace.</summary>
    public static bool IsName(string text) => text.Length <= 255 && NameText().IsMatch(text);

    /// <summary>Whether a text is a tag.</summary>
    public static bool IsTag(string text) => TagText().IsMatch(text);

    /// <summary>The name as it is written in job files.</summary>
    public override string ToString() => $"{Host}/{Repository}{(Tag.Length > 0 ? $":{Tag}" : "")}{(Digest.Length > 0 ? $"@{Digest}" : "")}";

    [GeneratedRegex($"^(?<namespace>{NamespacePattern})/(?<name>{NamePattern})(?::(?<tag>{TagPattern}))?(?:@(?<digest>{DigestPattern}))?$", RegexOptions.NonBacktracking)]
    private static partial Regex Written();

    [GeneratedRegex($"^(?<repository>{NamespacePattern}/{NamePattern})/blobs/(?<digest>{DigestPattern})$", RegexOptions.NonBacktracking)]
    private static partial Regex Blob();

    [GeneratedRegex($"^{DigestPattern}$", RegexOptions.NonBacktracking)]
    private static partial Regex DigestText();

    [GeneratedRegex($"^{NamePattern}$", RegexOptions.NonBacktracking)]
    private static partial Regex NameText();

    [GeneratedRegex($"^{TagPattern}$", RegexOptions.NonBacktracking)]
    private static partial Regex TagText();
}
