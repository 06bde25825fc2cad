using Actors.Contracts.Collections;
using Actors.Deploy.Building;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>Reads <c>build</c> of a service.</summary>
internal static class ServiceBuild
{
    private static readonly string[] Supported = ["context", "dockerfile", "args", "target", "dockerfile_inline", "secrets", "ssh", "additional_contexts"];

    private static readonly string[] Ignored =
    [
        "cache_from", "cache_to", "labels", "tags", "platforms", "pull", "no_cache", "network", "shm_size", "extra_hosts", "ulimits", "isolation",
        "provenance", "sbom", "privileged", "entitlements", "no_cache_filter",
    ];

    /// <summary>The builds by service. A service whose image another one builds has that one's build.</summary>
    public static Dictionary<string, DockerfileSource> ReadAll(ComposeReader reader, List<ComposeService> services)
    {
        var builders = services.FindAll(service => service["build"] is not null);
        var builds = builders.ToDictionary(service => service.Name, service => Read(reader, service["build"]!), StringComparer.Ordinal);
        var project = reader.File.Variables.Find("COMPOSE_PROJECT_NAME")?.Text;
        var byImage = builders.ToLookup(service => ImageName.Of(reader.Expand(service["image"])?.Text ?? $"{project}-{service.Name}"));
        foreach (var service in services.Except(builders))
        {
            if (reader.Expand(service["image"]) is { } image && byImage[ImageName.Of(image.Text)].FirstOrDefault() is { } builder)
                builds[service.Name] = builds[builder.Name];
        }

        return builds;
    }

    private static DockerfileSource Read(ComposeReader reader, YamlValue build)
    {
        if (build.Entries is not null)
            reader.Map(build, Supported, Ignored);
        var arguments = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value, place) in reader.Pairs(build["args"]))
        {
            if ((value ?? place.Source.Variables.Find(name)) is { } found)
                arguments[name] = reader.Plain(place, found);
        }

        var source = Locate(reader, build) with
        {
            Target = reader.Text(build["target"]) ?? "",
            Arguments = arguments.ToEquatableMap(),
            Inline = reader.Text(build["dockerfile_inline"]),
            Options = [.. Options(reader, build)],
        };
        return reader.Items(build["secrets"]).Aggregate(source, (all, item) => ComposeBuildSecrets.Add(all, item, reader));
    }

    private static DockerfileSource Locate(ComposeReader reader, YamlValue build)
    {
        var (place, name) = (build["context"] ?? build, reader.Text(build["dockerfile"]) is { Length: > 0 } given ? given : "Dockerfile");
        var written = reader.Text(build.Entries is null ? build : build["context"]) ?? ".";
        if (DockerfileSource.IsAddress(written))
            return new DockerfileSource(name, written);

        var context = place.FullPath(written);
        var dockerfile = ComposeSource.FullPath(name, context);
        if (!Directory.Exists(context))
        {
            reader.Error(place, $"there is no folder {written}", "name a folder of this machine, or a git repository", DiagnosticCodes.DanglingReference);
        }
        else if (!File.Exists(dockerfile) && build["dockerfile_inline"] is null)
        {
            var problem = $"there is no file {Path.GetRelativePath(reader.File.Folder, dockerfile)}";
            reader.Error(build["dockerfile"] ?? build, problem, "name it under \"dockerfile\", relative to the context", DiagnosticCodes.DanglingReference);
        }

        return new DockerfileSource(dockerfile, context);
    }

    private static IEnumerable<string> Options(ComposeReader reader, YamlValue build)
    {
        foreach (var (name, key, place) in reader.Pairs(build["ssh"]))
            yield return key is null ? $"--ssh={name}" : $"--ssh={name}={place.FullPath(reader.Plain(place, key))}";
        foreach (var (name, value, place) in reader.Pairs(build["additional_contexts"]))
        {
            var context = value is null ? "" : reader.Plain(place, value);
            if (context.StartsWith("service:", StringComparison.Ordinal))
                reader.Error(place, "another service cannot be a context", "build both from stages of one Dockerfile", DiagnosticCodes.NotSupported);
            yield return $"--build-context={name}={(DockerfileSource.IsAddress(context) ? context : place.FullPath(context))}";
        }
    }
}
