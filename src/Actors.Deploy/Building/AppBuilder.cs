using Actors.Deploy.Building.Sites;
using Actors.JobSpec;

namespace Actors.Deploy.Building;

/// <summary>Builds applications on this machine, for the nodes of a region.</summary>
/// <param name="nodes">The nodes.</param>
/// <param name="driver">The driver that was asked for, or null.</param>
/// <param name="folder">An existing folder for the results. The caller deletes it when they are uploaded.</param>
public sealed class AppBuilder(NodeSummary nodes, string? driver, string folder)
{
    private const int AspNetPort = 8080;

    /// <summary>What the settings file says about Dockerfiles, or null.</summary>
    public BuildSettings? Settings { get; init; }

    /// <summary>The service that is built from a source, by the full path of its file. Null: no source has settings.</summary>
    public Func<string, BuildTarget>? TargetOf { get; init; }

    /// <summary>Adds what an AppHost says about a Dockerfile.</summary>
    public Func<DockerfileSource, DockerfileSource> Adjust { get; init; } = source => source;

    /// <inheritdoc cref="DotnetBuild.OmitsRuntime"/>
    public bool OmitsRuntime { get; init; }

    private string Engine => driver ?? nodes.ContainerDriver ?? throw new DeployException(nodes.DescribeMissingEngine("A Dockerfile"));

    /// <summary>Builds what was found.</summary>
    /// <param name="root">The folder of the settings.</param>
    /// <exception cref="DeployException">It cannot be built, or no node could run it.</exception>
    public Task<BuiltApp> BuildAsync(App app, string root, CancellationToken cancellation) => app.Kind switch
    {
        AppKind.Dockerfile => BuildDockerfileAsync(app, root, app.Name, cancellation),
        AppKind.Site => BuildSiteAsync(app, root, cancellation),
        _ => BuildDotnetAsync(app.Path, root, App.NameOf(Path.GetFileNameWithoutExtension(app.Path)), cancellation),
    };

    /// <summary>Builds what tasks of a job file name as their source.</summary>
    /// <param name="root">The job file's folder.</param>
    /// <param name="sources">Projects, Dockerfiles, front ends or their folders, relative to it.</param>
    /// <param name="cancellation">Ends the build.</param>
    /// <returns>The services; each has the source as it was given.</returns>
    public async Task<BuiltApp> BuildAsync(string root, IReadOnlyCollection<string> sources, CancellationToken cancellation)
    {
        var apps = sources.Select(source => (Source: source, App: App.Find(Path.GetFullPath(source, root), onlySource: true))).ToList();
        if (apps.Find(entry => entry.App.Kind is AppKind.JobFile or AppKind.Compose or AppKind.Settings) is { Source: { } wrong })
            throw new DeployException($"A task is built from \"{wrong}\", which is a job file or a compose file. Name a project, a Dockerfile, or a service such as compose.yaml#web.");
        var services = new List<LocalService>();
        BuiltApp? last = null;
        foreach (var (source, app) in apps.Where(entry => entry.App.Kind != AppKind.Dotnet))
        {
            last = await BuildAsync(app, root, cancellation).ConfigureAwait(false);
            services.Add(last.Services[0] with { Source = source });
        }

        var projects = apps.Where(entry => entry.App.Kind == AppKind.Dotnet).ToList();
        if (projects.Count > 0)
        {
            last = await BuildDotnetAsync(WriteSolution(projects.Select(entry => entry.App.Path)), root, "", cancellation).ConfigureAwait(false);
            foreach (var (source, app) in projects)
            {
                var built = last.Services.FirstOrDefault(service => Path.GetFullPath(service.Source, root) == app.Path) ?? throw new DeployException($"{source} builds no program that can run.");
                services.Add(built with { Source = source });
            }
        }

        return last! with { Services = services };
    }

    /// <summary>Builds the services of a compose file. Equal sources are built once.</summary>
    /// <param name="file">The name of the compose file.</param>
    /// <param name="sources">What to build, by service.</param>
    /// <param name="cancellation">Ends the build.</param>
    public async Task<BuiltApp> BuildServicesAsync(string file, IReadOnlyDictionary<string, DockerfileSource> sources, CancellationToken cancellation)
    {
        var services = new List<LocalService>();
        foreach (var users in sources.GroupBy(source => source.Value, source => source.Key))
        {
            var image = await new DockerfileBuild(folder).BuildAsync(users.Key, nodes.ArchitectureFor(Engine), cancellation).ConfigureAwait(false);
            var arguments = Promoting.BuildArguments.DigestsOf(users.Key);
            services.AddRange(users.Select(name => new LocalService(App.NameOf(name), $"{file}#{name}", image, null, null, false) { Arguments = arguments }));
        }

        return new BuiltApp(services, Engine, nodes.RestrictionFor(Engine), [], null);
    }

    private async Task<BuiltApp> BuildDockerfileAsync(App app, string root, string name, CancellationToken cancellation)
    {
        var source = DockerfileSource.Of(app.Path, root, Settings) with { Arguments = (TargetOf?.Invoke(app.Path).Settings ?? new()).BuildEnv };
        var image = await new DockerfileBuild(folder).BuildAsync(Adjust(source), nodes.ArchitectureFor(Engine), cancellation).ConfigureAwait(false);
        return new BuiltApp([new LocalService(name, Relative(root, app.Path), image, null, image.ExposedPorts is [var port, ..] ? port : null, false)], Engine, nodes.RestrictionFor(Engine), [], null);
    }

    private async Task<BuiltApp> BuildSiteAsync(App app, string root, CancellationToken cancellation)
    {
        var target = TargetOf?.Invoke(app.Path) ?? new BuildTarget(new ServiceSettings());
        var source = Relative(root, app.Path);
        var build = target.PrepareSite(app, source);
        var output = await build.RunAsync(cancellation).ConfigureAwait(false);

        var home = Directory.CreateDirectory(Path.Combine(folder, Path.GetRandomFileName())).FullName;
        var project = await SiteImage.WriteHostAsync(home, cancellation).ConfigureAwait(false);
        var host = await new AppBuilder(nodes, driver, home).BuildDotnetAsync(project, home, "", cancellation).ConfigureAwait(false);
        var running = await target.DownloadRunningSiteAsync(cancellation).ConfigureAwait(false);
        var layers = await new SiteLayers(SiteImage.HomeOf(host.Services[0]), home).PackAsync(app.Folder, output, running, cancellation).ConfigureAwait(false);
        return host with
        {
            Services = [SiteImage.With(host.Services[0], layers) with { Name = app.Name, Source = source, LocalCall = build.LocalCall }],
            Note = string.Join('\n', build.Notes.Append(host.Note).OfType<string>()) is { Length: > 0 } note ? note : null,
        };
    }

    private async Task<BuiltApp> BuildDotnetAsync(string path, string root, string prefix, CancellationToken cancellation)
    {
        var build = new DotnetBuild(root, folder) { Kernel = nodes.Kernel, OmitsRuntime = OmitsRuntime };
        var sites = await BlazorSite.PublishAllAsync(path, folder, cancellation).ConfigureAwait(false);
        var engine = driver ?? nodes.ContainerDriver;
        string? note = null;
        DotnetBuildResult? result = null;
        if (engine is not null && NodeSummary.IsContainerDriver(engine))
        {
            var architecture = nodes.ArchitectureFor(engine);
            result = await BuildWithSitesAsync(build, path, sites, (by, what) => by.BuildImagesAsync(what, architecture, cancellation)).ConfigureAwait(false);
            if (result.BaseImageProblem is { } problem)
            {
                note = $"The base image of .NET cannot be fetched: {problem}.";
                engine = driver is null ? nodes.ProcessDriver : throw new DeployException($"{note} To run the services without containers, use -driver exec.");
            }
        }
        else if (engine is null)
        {
            engine = nodes.ProcessDriver;
            var lack = nodes.Nodes.Any(node => node.HasDockerDesktop) ? "Docker Desktop cannot pull images from the agent." : "No node has a container engine.";
            note = nodes.Kernel == NodeSummary.Windows ? "The build is for Windows." : lack;
        }

        if (engine is null)
            throw new DeployException($"{note} No node that is ready can run programs without one either: none has the driver exec or raw_exec.");
        var isProgram = !NodeSummary.IsContainerDriver(engine);
        if (isProgram)
        {
            var architecture = nodes.ArchitectureFor(engine);
            result = await BuildWithSitesAsync(build, path, sites, (by, what) => by.BuildProgramsAsync(what, architecture, cancellation)).ConfigureAwait(false);
        }

        var services = result!.Projects.Where(project => project.Kind == ProjectKind.Service).ToList();
        var leftOut = result.Projects.Select(project => project.WhyLeftOut).OfType<string>().ToList();
        if (services.Count == 0)
            throw new DeployException($"{Path.GetFileName(path)} has no project that builds a program.{string.Concat(leftOut.Select(why => $" {why}."))}");
        if (note is not null)
            note += $" The services run as programs with the driver {engine} and bring their .NET runtime.";
        foreach (var project in services.Where(project => project.LacksAot))
            note = $"{note} {project.Name} is built without PublishAot, which needs a machine with the system and architecture of the nodes.".TrimStart();
        return new BuiltApp(
            [
                .. services.Select(project =>
                {
                    var image = result.Images[project.Name];

                    // The SDK exposes a port for every program, because the base images set one for ASP.NET.
                    var port = !project.IsWeb ? (int?)null : image.ExposedPorts is [var first, ..] ? first : AspNetPort;
                    var name = ShortName(project.Name, prefix, services.ConvertAll(service => service.Name));
                    return new LocalService(name, Relative(root, project.Path), image, isProgram ? build.ProgramOf(project) : null, port, project.IsWeb)
                    {
                        CompiledAssembly = project.CompiledAssembly,
                        Project = project.Path,
                        LocalCall = sites.Find(site => site.Project == project.Path)?.FindLocalCall(),
                    };
                }),
            ],
            engine,
            nodes.RestrictionFor(engine),
            leftOut,
            note)
        {
            AppHosts = [.. result.Projects.Where(project => project.IsAppHost)],
        };
    }

    /// <summary>The host of each site takes the place of that site's project.</summary>
    private async Task<DotnetBuildResult> BuildWithSitesAsync(
        DotnetBuild build, string path, List<BlazorSite> sites, Func<DotnetBuild, string, Task<DotnetBuildResult>> run)
    {
        var result = sites.Exists(site => site.Project == path)
            ? new DotnetBuildResult([], new Dictionary<string, Images.LocalImage>(), null)
            : await run(build, path).ConfigureAwait(false);
        foreach (var site in sites.TakeWhile(_ => result.BaseImageProblem is null))
        {
            var home = Path.GetDirectoryName(site.Host)!;
            var built = await run(new DotnetBuild(home, home) { Kernel = nodes.Kernel, OmitsRuntime = OmitsRuntime }, site.Host).ConfigureAwait(false);
            result = new DotnetBuildResult(
                [.. result.Projects.Where(project => project.Path != site.Project), built.Projects[0] with { Path = site.Project }],
                result.Images.Concat(built.Images).ToDictionary(),
                built.BaseImageProblem);
        }

        return result;
    }

    // "Shop.Web" of Shop.sln is "web".
    internal static string ShortName(string project, string prefix, IReadOnlyCollection<string> all)
    {
        var name = App.NameOf(project);
        if (prefix.Length == 0 || !name.StartsWith(prefix + "-", StringComparison.Ordinal))
            return name;
        var rest = name[(prefix.Length + 1)..];
        return all.Any(other => App.NameOf(other) == rest) ? name : rest;
    }

    private static string Relative(string root, string path) => Path.GetRelativePath(root, path).Replace('\\', '/');

    // One run of MSBuild builds a shared project once.
    private string WriteSolution(IEnumerable<string> projects)
    {
        var path = Path.Combine(folder, "tasks.sln");
        Solution.Write(path, projects);
        return path;
    }
}
