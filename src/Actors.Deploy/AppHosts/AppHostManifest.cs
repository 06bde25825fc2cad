using System.Text.Json;
using System.Text.Json.Serialization;

namespace Actors.Deploy.AppHosts;

/// <summary>The resources of an AppHost by name, in Aspire's manifest format.</summary>
internal sealed record AppHostManifest(Dictionary<string, ManifestResource> Resources)
{
    /// <param name="details">What the hook in the AppHost has written.</param>
    /// <param name="folder">The folder to which its paths are relative.</param>
    /// <exception cref="JsonException">A text is invalid.</exception>
    public static AppHostManifest Parse(string manifest, string details, string folder)
    {
        var written = JsonSerializer.Deserialize(manifest, ManifestJson.Default.AppHostManifest)!;
        var known = JsonSerializer.Deserialize(details, ManifestJson.Default.DictionaryStringResourceDetails)!;
        var resources = new Dictionary<string, ManifestResource>(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, resource) in written.Resources)
        {
            var context = resource.Build?.Context ?? resource.Context ?? resource.WorkingDirectory;
            var source = resource.IsProject ? resource.Path : context;
            resources[name] = resource with
            {
                Name = name,
                Details = known.GetValueOrDefault(name) ?? new ResourceDetails(),
                Source = source,
            };
        }

        return new AppHostManifest(resources).MapPaths(path => Path.GetFullPath(path, folder));
    }

    /// <summary>Changes the paths of sources and bind mounts.</summary>
    public AppHostManifest MapPaths(Func<string, string> change)
    {
        return new(Resources.ToDictionary(resource => resource.Key, resource => Change(resource.Value), StringComparer.OrdinalIgnoreCase));

        ManifestResource Change(ManifestResource resource) => resource with
        {
            Source = resource.Source is null ? null : change(resource.Source),
            Build = resource.Build is { Dockerfile: { } file } build ? build with { Dockerfile = change(file) } : resource.Build,
            BindMounts = resource.BindMounts.ConvertAll(mount => mount with { Source = change(mount.Source!) }),
        };
    }

    public IEnumerable<ManifestResource> DatabasesOf(ManifestResource server) =>
        Resources.Values.Where(resource => resource.Details.Parent == server.Name && resource.Details.DatabaseName is not null);

    /// <summary>The server of a database, or else the resource itself.</summary>
    public string RootOf(string name)
    {
        var resource = Resources.GetValueOrDefault(name);
        return resource is { Image: null, Source: null, Details.Parent: { } parent } ? RootOf(parent) : name;
    }
}

/// <summary>A resource of any type. Its texts have placeholders such as <c>{db.bindings.tcp.host}</c>.</summary>
internal sealed record ManifestResource
{
    public string Name { get; set; } = "";

    public string Type { get; set; } = "";

    public bool IsProject => Type.StartsWith("project.", StringComparison.Ordinal);

    public bool IsParameter => Type.StartsWith("parameter.", StringComparison.Ordinal);

    /// <summary>The full path of its project or of the folder that it is built from, or null.</summary>
    public string? Source { get; init; }

    public string? Path { get; init; }

    public string? Context { get; init; }

    public string? WorkingDirectory { get; init; }

    public ManifestBuild? Build { get; init; }

    public string? Image { get; init; }

    public string? Entrypoint { get; init; }

    public string? ConnectionString { get; init; }

    public string? Value { get; init; }

    /// <summary>The encoding of <see cref="Value"/>, such as <c>uri</c>, or null.</summary>
    public string? Filter { get; init; }

    public List<string> Args { get; set; } = [];

    public Dictionary<string, string> Env { get; set; } = [];

    public Dictionary<string, ManifestBinding> Bindings { get; set; } = [];

    public Dictionary<string, ManifestInput> Inputs { get; set; } = [];

    public List<ManifestMount> Volumes { get; set; } = [];

    public List<ManifestMount> BindMounts { get; set; } = [];

    public ResourceDetails Details { get; set; } = new();
}

/// <param name="Dockerfile">Its full path, once the manifest is read.</param>
/// <param name="Secrets">Only their names count.</param>
internal sealed record ManifestBuild(
    string? Context, string? Dockerfile, string? Stage, Dictionary<string, string?>? Args, Dictionary<string, ManifestSecret>? Secrets);

internal sealed record ManifestSecret(string? Type);

internal sealed record ManifestBinding(string Scheme, string Protocol, int? TargetPort, bool External)
{
    public bool IsHttp => Scheme is "http" or "https";
}

internal sealed record ManifestMount(string? Name, string? Source, string Target, bool ReadOnly);

internal sealed record ManifestInput(ManifestDefault? Default);

internal sealed record ManifestDefault(GeneratedValue? Generate);

internal sealed record GeneratedValue(int MinLength, bool Upper = true);

/// <summary>What the manifest does not say about a resource.</summary>
internal sealed record ResourceDetails
{
    public string Class { get; set; } = "";

    public string? Parent { get; init; }

    public int Replicas { get; set; } = 1;

    public List<string> Waits { get; set; } = [];

    /// <summary>Those of <see cref="Waits"/> that must have ended.</summary>
    public List<string> Completions { get; set; } = [];

    public string? DatabaseName { get; init; }

    public string? CreationScript { get; init; }

    public bool HasContainerFiles { get; init; }

    /// <summary>The value of a parameter that is no secret, or null.</summary>
    public string? Value { get; init; }
}

// Properties with a default have a setter, because the generated code overwrites absent init properties.
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(AppHostManifest))]
[JsonSerializable(typeof(Dictionary<string, ResourceDetails>))]
internal sealed partial class ManifestJson : JsonSerializerContext;
