using Actors.Contracts.Collections;
using Actors.Deploy.Compose;
using Actors.Deploy.Images;

namespace Actors.Deploy.Building;

/// <summary>A Dockerfile and how it is built.</summary>
/// <param name="Path">The full path of the Dockerfile.</param>
/// <param name="Context">The full path of the folder from which it copies.</param>
public sealed record DockerfileSource(string Path, string Context)
{
    /// <summary>The stage to build; "": the last one.</summary>
    public string Target { get; init; } = "";

    public EquatableMap<string> Arguments { get; init; } = EquatableMap<string>.Empty;
}

/// <summary>Builds a Dockerfile with the container engine of this machine.</summary>
/// <param name="folder">An existing folder for the archive. The image refers to it.</param>
public sealed class DockerfileBuild(string folder)
{
    private const int ShownLines = 15;
    private static readonly string[] Engines = ["docker", "podman"];

    /// <param name="path">The Dockerfile. Its folder is the build's context.</param>
    /// <param name="architecture">That of the nodes, such as <c>amd64</c>.</param>
    /// <param name="cancellation">Ends the build.</param>
    /// <exception cref="DeployException">There is no engine, or the build failed.</exception>
    public Task<LocalImage> BuildAsync(string path, string architecture, CancellationToken cancellation) =>
        BuildAsync(new DockerfileSource(Path.GetFullPath(path), Path.GetDirectoryName(Path.GetFullPath(path))!), architecture, cancellation);

    /// <exception cref="DeployException">There is no engine, or the build failed.</exception>
    public async Task<LocalImage> BuildAsync(DockerfileSource source, string architecture, CancellationToken cancellation)
    {
        var (path, context) = source;

        // Other users see the arguments of a process. For a name without a value, the engine looks in its environment.
        var secrets = source.Arguments.Where(argument => SecretRules.IsSecret(argument.Key, argument.Value)).ToDictionary();
        string[] options =
        [
            .. source.Arguments.Select(argument => secrets.ContainsKey(argument.Key) ? $"--build-arg={argument.Key}" : $"--build-arg={argument.Key}={argument.Value}"),
            .. source.Target.Length > 0 ? (string[])["--target", source.Target] : [],
        ];
        var engine = await FindEngineAsync(context, cancellation).ConfigureAwait(false);
        var identifier = Path.Combine(folder, Path.GetRandomFileName());
        var (code, log) = await BuildProcess.RunAsync(engine, ["build", "--platform", $"linux/{architecture}", "--iidfile", identifier, .. options, "--file", path, context], context, null, cancellation, secrets).ConfigureAwait(false);
        if (code != 0)
            throw new DeployException($"Cannot build {Path.GetFileName(path)} with {engine}:\n{string.Join('\n', log.TrimEnd().Split('\n').TakeLast(ShownLines).Select(line => "  " + line))}");
        var image = (await File.ReadAllTextAsync(identifier, cancellation).ConfigureAwait(false)).Trim();
        return await EngineImage.ExportAsync(engine, image, folder, cancellation).ConfigureAwait(false);
    }

    private static async Task<string> FindEngineAsync(string folder, CancellationToken cancellation)
    {
        var problems = new List<string>();
        foreach (var engine in Engines)
        {
            try
            {
                var (code, log) = await BuildProcess.RunAsync(engine, ["version"], folder, null, cancellation).ConfigureAwait(false);
                if (code == 0)
                    return engine;
                problems.Add($"{engine}: {log.Trim().Split('\n')[^1]}");
            }
            catch (DeployException)
            {
                problems.Add($"{engine} is not installed");
            }
        }

        throw new DeployException($"A Dockerfile needs Docker or Podman on this machine. {string.Join(". ", problems)}.");
    }
}
