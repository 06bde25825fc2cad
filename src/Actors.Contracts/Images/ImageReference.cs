namespace Actors.Contracts.Images;

/// <summary>An image's name, taken apart.</summary>
/// <param name="Registry">The registry's host, with port; <c>docker.io</c> when none is named.</param>
/// <param name="Repository">The name to ask the engine for, without tag.</param>
/// <param name="Tag">The tag, or the digest (<c>sha256:…</c>); <c>latest</c> when none is named.</param>
public sealed record ImageReference(string Registry, string Repository, string Tag)
{
    /// <summary>The registry of names without one.</summary>
    public const string DockerHub = "docker.io";

    /// <summary>Takes a name apart: <c>[registry[:port]/]name[:tag|@digest]</c>.</summary>
    public static ImageReference Parse(string image)
    {
        var name = image.Replace("https://", "", StringComparison.Ordinal);
        var tag = "latest";
        if (name.IndexOf('@', StringComparison.Ordinal) is > 0 and var at) (name, tag) = (name[..at], name[(at + 1)..]);
        // Beside a digest, a tag means nothing, and not all engines accept both.
        if (name.LastIndexOf(':') is > 0 and var colon && colon > name.LastIndexOf('/'))
            (name, tag) = (name[..colon], tag.Contains(':', StringComparison.Ordinal) ? tag : name[(colon + 1)..]);
        var slash = name.IndexOf('/', StringComparison.Ordinal);
        var first = slash > 0 ? name[..slash] : "";
        return new ImageReference(IsHost(first) ? first : DockerHub, name, tag);
    }

    /// <summary>Whether the first part of a name is a registry. Only a host may have capitals.</summary>
    public static bool IsHost(string part) => part == "localhost" || part.Any(letter => letter is '.' or ':' || char.IsAsciiLetterUpper(letter));

    /// <summary>Whether a host is its registry, in any spelling.</summary>
    public bool IsAt(string host) => Registry.Equals(host, StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether the name itself says which registry it is of.</summary>
    public bool NamesRegistry => Registry != DockerHub || Repository.StartsWith(DockerHub + "/", StringComparison.Ordinal);

    /// <summary>The repository as engines list it: Docker's own registry is left out.</summary>
    public string FamiliarName =>
        Repository.StartsWith(DockerHub + "/", StringComparison.Ordinal) ? Familiar(Repository[(DockerHub.Length + 1)..]) : Familiar(Repository);

    /// <summary>The host that answers requests for its registry.</summary>
    public string ApiHost => Registry == DockerHub ? "registry-1.docker.io" : Registry;

    /// <summary>The same image of another registry.</summary>
    public ImageReference At(string registry) => this with { Registry = registry, Repository = $"{registry}/{Repository}" };

    /// <summary>The host of a registry's address, such as <c>https://index.docker.io/v1/</c>.</summary>
    public static string HostOf(string address)
    {
        var start = address.IndexOf("://", StringComparison.Ordinal);
        var host = (start < 0 ? address : address[(start + 3)..]).Split('/')[0];
        return host is "index.docker.io" or "registry-1.docker.io" or "hub.docker.com" or "registry.hub.docker.com" ? DockerHub : host;
    }

    private static string Familiar(string repository) =>
        repository.StartsWith("library/", StringComparison.Ordinal) ? repository["library/".Length..] : repository;

    /// <summary>The whole name, as the engine takes it.</summary>
    public override string ToString() => Tag.StartsWith("sha256:", StringComparison.Ordinal) ? $"{Repository}@{Tag}" : $"{Repository}:{Tag}";
}
