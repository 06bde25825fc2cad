using System.Text.RegularExpressions;
using Actors.Contracts.Images;
using Actors.Server.Images;
using Actors.State.Operators;

namespace Actors.Api.Images;

/// <summary>What a path below <c>/v2/</c> names.</summary>
/// <param name="Kind">The part after the name of the image: <c>manifests</c>, <c>blobs</c>, <c>uploads</c>, <c>tags</c>, <c>referrers</c>, or <c>copies</c> for servers.</param>
/// <param name="Item">The tag, digest or upload, or "".</param>
internal sealed partial record RegistryPath(string Namespace, string Name, string Kind, string Item)
{
    public string Repository => $"{Namespace}/{Name}";

    /// <summary>Reads a path.</summary>
    /// <param name="rest">What follows after <c>/v2/</c>.</param>
    /// <exception cref="RegistryException">It names nothing.</exception>
    public static RegistryPath Parse(string rest)
    {
        if (Form().Match(rest) is not { Success: true } match)
            throw new RegistryException(404, "NAME_UNKNOWN", $"There is no /v2/{rest}. Images are named <namespace>/<name>");
        var (repository, kind, item) = (match.Groups["repository"].Value, match.Groups["kind"].Value, match.Groups["item"].Value);
        var slash = repository.IndexOf('/', StringComparison.Ordinal);
        if (slash < 0)
            throw new RegistryException(400, "NAME_INVALID", $"The image \"{repository}\" has no namespace. Name it <namespace>/{repository}, such as default/{repository}");
        var path = new RegistryPath(repository[..slash], repository[(slash + 1)..], kind == "blobs/uploads" ? "uploads" : kind == "tags/list" ? "tags" : kind, item);
        if (!OperatorDecisions.IsName(path.Namespace))
            throw new RegistryException(400, "NAME_INVALID", $"The namespace \"{path.Namespace}\" is invalid. Expected 1 to 128 letters, digits, - and _");
        if (!RegionImage.IsName(path.Name))
            throw new RegistryException(400, "NAME_INVALID", $"The image name \"{path.Name}\" is invalid. Expected lower-case letters, digits and single separators");
        if (path.Kind is "blobs" or "referrers" or FileTransfers.CopyPath && !RegionImage.IsDigest(item))
            throw new RegistryException(400, "DIGEST_INVALID", $"\"{item}\" is no digest. Expected sha256: and 64 hexadecimal digits");
        return path.Kind == "manifests" && !RegionImage.IsDigest(item) && !RegionImage.IsTag(item)
            ? throw new RegistryException(400, "TAG_INVALID", $"\"{item}\" is neither a tag nor a digest")
            : path;
    }

    [GeneratedRegex("^(?<repository>[^?]+?)/(?<kind>blobs/uploads|tags/list|manifests|blobs|referrers|copies)(?:/(?<item>[^/]*))?$")]
    private static partial Regex Form();
}
