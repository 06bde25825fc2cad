using System.Text;
using System.Text.RegularExpressions;
using Actors.Contracts.Collections;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;

namespace Actors.Server.Images;

/// <summary>A tag in a registry other than the region, which the servers replace by its digest.</summary>
/// <param name="Written">The name in the job.</param>
/// <param name="Login">The task's user name and password in Base64; null: it has none for this registry.</param>
internal sealed partial record RegistryImage(string Written, Uri ManifestAddress, string Repository, string? Login)
{
    private const string DockerHub = ImageReference.DockerHub;
    private const string PodmanPrefix = "docker://";

    /// <summary>The image of a task; null: its name stays as it is.</summary>
    /// <remarks>
    /// A name without a registry may mean an image that was built on the node, and Docker Hub may have a stranger's image of that name.
    /// With <c>latest</c> and <c>force_pull</c>, the author asks for the newest image at each start.
    /// </remarks>
    public static RegistryImage? Of(JobTask task)
    {
        var config = task.Config;
        if (task.Driver is not ("docker" or "podman") || config.ContainsKey("load") || config.GetValueOrDefault("force_pull")?.AsBool() == true
            || config.GetValueOrDefault("image")?.AsString() is not { } written || RegionImage.IsOfRegion(written))
            return null;
        var text = written.StartsWith(PodmanPrefix, StringComparison.Ordinal) ? written[PodmanPrefix.Length..] : written;
        var name = ImageReference.Parse(text);
        if (!name.NamesRegistry || name.ToString() != text || text.Any(char.IsControl))
            return null;
        var (host, repository, tag) = (name.Registry, name.Repository[(name.Registry.Length + 1)..], name.Tag);
        var isValid = Host().IsMatch(host) && host.AsSpan().ContainsAny('.', ':') && RegionImage.IsName(repository) && RegionImage.IsTag(tag);
        if (!isValid || tag == "latest" || !Uri.TryCreate($"https://{name.ApiHost}", UriKind.Absolute, out var registry))
            return null;
        if (host == DockerHub && !repository.Contains('/'))
            repository = $"library/{repository}";

        // Container engines use HTTP for their own machine, too.
        var address = registry.IsLoopback ? new Uri($"http://{host}") : registry;
        return new RegistryImage(written, new Uri(address, $"/v2/{repository}/manifests/{tag}"), repository, LoginOf(task, host));
    }

    private static string? LoginOf(JobTask task, string host)
    {
        var block = task.Config.GetValueOrDefault("auth");
        var auth = (block is { Kind: ConfigValueKind.List } ? block.AsList().FirstOrDefault() : block)?.AsMap();
        var server = auth?.GetValueOrDefault("server_address")?.AsString()?.Split("://")[^1].Split('/')[0];
        var isForHost = string.IsNullOrEmpty(server) || server.Equals(host, StringComparison.OrdinalIgnoreCase)
            || (host == DockerHub && server.EndsWith($".{DockerHub}", StringComparison.Ordinal));
        var login = auth?.GetValueOrDefault("username")?.AsString() is { Length: > 0 } user ? $"{user}:{auth.GetValueOrDefault("password")?.AsString()}" : null;

        // Only the node knows what a reference stands for.
        return isForHost && login?.Contains("${", StringComparison.Ordinal) == false ? Convert.ToBase64String(Encoding.UTF8.GetBytes(login)) : null;
    }

    [GeneratedRegex(@"^[A-Za-z0-9.-]+(?::[0-9]{1,5})?\z", RegexOptions.NonBacktracking)]
    private static partial Regex Host();
}
