using System.Net;
using Actors.Client.Artifacts;
using Actors.Client.Hosting;
using Actors.Client.Tasks;
using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Images;
using Actors.Drivers;

namespace Actors.Client.Images;

/// <summary>Where this node gets the region's images: from its own agent, which asks a server. Container engines accept plain HTTP only from addresses of their own machine.</summary>
/// <param name="options">How the client is set up, with the agent's HTTP API as others reach it.</param>
/// <param name="secret">The secret of the node.</param>
internal sealed class ImageSource(ClientOptions options, NodeId node, string secret, TimeProvider time)
{
    /// <summary>How long a program may take to begin with a layer.</summary>
    private static readonly TimeSpan PassLife = TimeSpan.FromHours(1);

    private readonly string _address = AddressOn(options.HttpAddress);

    /// <summary>With an operator's own certificates, an agent takes no plain HTTP, and its certificate names another host.</summary>
    private readonly bool _usesTls = options.Tls is { Options: { Http: true, AllowsLocalHttp: false } };

    /// <summary>The agent's HTTP API, for programs of this machine.</summary>
    public string Root => $"{(_usesTls ? Uri.UriSchemeHttps : Uri.UriSchemeHttp)}://{_address}/";

    /// <summary>Which of the region's images a task may run, whatever name its engine knows them by.</summary>
    public RegionImageAccess AccessOf(TaskOrigin origin) => new(Root, NamespacesOf(origin));

    /// <summary>Refuses an image of a namespace that only a reference names.</summary>
    /// <inheritdoc cref="Resolve(EquatableMap{ConfigValue})" path="/param"/>
    /// <exception cref="InvalidTaskException">The job may not use the image.</exception>
    public static void ThrowIfForeign(EquatableMap<ConfigValue> config, TaskOrigin origin)
    {
        if (RegionImage.Parse(config.GetValueOrDefault("image")?.AsString() ?? "") is { } image)
            ThrowIfForeign("image", image.Repository, origin);
    }

    /// <summary>Replaces the name of an image of the region by one that an engine of this node can pull.</summary>
    /// <param name="config">The configuration of a task, with nothing left to interpolate.</param>
    /// <exception cref="InvalidTaskException">The name is invalid.</exception>
    public (EquatableMap<ConfigValue> Config, ImageRegistry? Registry) Resolve(EquatableMap<ConfigValue> config)
    {
        if (config.GetValueOrDefault("image")?.AsString() is not { } name || !RegionImage.IsOfRegion(name))
            return (config, null);
        var image = RegionImage.Parse(name) ?? throw new InvalidTaskException($"image: \"{name}\" is invalid. Images of the region are named {RegionImage.Host}/<namespace>/<name>:<tag>");
        var there = $"{_address}/{image.Repository}{(image.Digest.Length > 0 ? $"@{image.Digest}" : $":{image.Tag}")}";
        var pass = NewPass();
        return (config.SetItem("image", ConfigValue.Of(there)), new ImageRegistry(_address, pass.User, pass.Password));
    }

    /// <summary>Replaces the address of a layer of the region's images, and adds the node's credentials. Other artifacts stay as they are.</summary>
    /// <exception cref="InvalidTaskException">The job may not use the layer.</exception>
    public ArtifactRequest Resolve(ArtifactRequest request, TaskOrigin origin)
    {
        if (RegionImage.ParseBlob(request.Source) is not { } blob)
            return request;
        ThrowIfForeign("artifact.source", blob.Repository, origin);
        return request with
        {
            Source = request.Source.Replace($"http://{RegionImage.Host}/", Root, StringComparison.Ordinal),
            Insecure = request.Insecure || _usesTls,
            Options = [.. request.Options, KeyValuePair.Create("checksum", blob.Digest)],
            Headers = new Dictionary<string, string>(request.Headers, StringComparer.OrdinalIgnoreCase) { ["Authorization"] = NewPass().ToHeader() },
        };
    }

    // The servers checked the rights of whoever registered the job on the namespaces that it writes out. The node's pass opens those of all its jobs.
    private static EquatableList<string> NamespacesOf(TaskOrigin origin) => RegionImage.NamespacesOf(origin.Job).Prepend(origin.Allocation.JobId.Namespace).ToEquatableList();

    private static void ThrowIfForeign(string place, string repository, TaskOrigin origin)
    {
        var home = repository.Split('/')[0];
        if (!NamespacesOf(origin).Contains(home))
            throw new InvalidTaskException($"{place}: a reference leads to {repository}, an image of another namespace. {RegionImageAccess.Advice(home)}");
    }

    private static string AddressOn(string httpAddress)
    {
        var colon = httpAddress.LastIndexOf(':');
        var host = colon > 0 && IPAddress.TryParse(httpAddress[..colon], out var address) && IPAddress.IsLoopback(address) ? httpAddress[..colon] : "127.0.0.1";
        return $"{host}:{httpAddress[(colon + 1)..]}";
    }

    private ImagePass NewPass() => ImagePass.OfNode(node, secret, time.GetUtcNow() + PassLife);
}
