using System.Text.RegularExpressions;
using Actors.Deploy.Images;

namespace Actors.Deploy.Building;

/// <param name="Projects">All projects, by name.</param>
/// <param name="Images">The image of each service, by the project's name.</param>
/// <param name="BaseImageProblem">Why there are no images although the projects were built: their base image could not be fetched. Null: there are.</param>
public sealed record DotnetBuildResult(IReadOnlyList<DotnetProject> Projects, IReadOnlyDictionary<string, LocalImage> Images, string? BaseImageProblem);

/// <summary>Builds the services of a .NET solution or project with the SDK of this machine, all in one run of MSBuild.</summary>
/// <param name="root">The folder with all source files. Its path does not get into the programs.</param>
/// <param name="folder">An existing folder for the results. The images refer to files in it.</param>
public sealed partial class DotnetBuild(string root, string folder)
{
    private const int ShownErrors = 10;

    private static readonly DateTime ImportTime = new(2000, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    private readonly Dictionary<string, Selection> _selections = new(StringComparer.Ordinal);

    /// <summary>The system for which programs are built. Images are always for Linux.</summary>
    public string Kernel { get; init; } = NodeSummary.Linux;

    /// <summary>Programs are only inspected, so they get no runtime, and none is downloaded.</summary>
    public bool OmitsRuntime { get; init; }

    public string ProgramOf(DotnetProject project) => Kernel == NodeSummary.Windows ? project.Assembly + ".exe" : project.Assembly;

    /// <summary>Whether a service of a solution or project is made for Windows.</summary>
    public async Task<bool> TargetsWindowsAsync(string path, CancellationToken cancellation)
    {
        var solution = Solution.IsSolution(path) ? path : Path.Combine(folder, "project.sln");
        if (solution != path)
            Solution.Write(solution, [path]);
        var projects = await DescribeAsync(path, Solution.Read(solution), cancellation).ConfigureAwait(false);
        return projects.Exists(project => project is { Kind: ProjectKind.Service, TargetsWindows: true });
    }

    /// <summary>Builds container images, without a container engine.</summary>
    /// <param name="path">A solution, a solution filter or a project.</param>
    /// <param name="architecture">That of the nodes, such as <c>amd64</c>.</param>
    /// <param name="cancellation">Ends the build.</param>
    /// <exception cref="DeployException">The source does not compile.</exception>
    public async Task<DotnetBuildResult> BuildImagesAsync(string path, string architecture, CancellationToken cancellation)
    {
        var selection = await SelectAsync(path, cancellation).ConfigureAwait(false);
        var output = Directory.CreateDirectory(Path.Combine(folder, "images")).FullName;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var probe = new RegistryProbe(output).RunAsync(end.Token);
        var (code, log) = await PublishAsync(selection, output, $"-p:PbmContainer={RuntimeOf(NodeSummary.Linux, architecture)}", cancellation).ConfigureAwait(false);
        await end.CancelAsync().ConfigureAwait(false);
        var problem = await probe.ConfigureAwait(false);
        if (code != 0)
        {
            var errors = ErrorsIn(log);
            problem = errors.Count > 0 && errors.All(IsAboutContainers) ? Problem(errors) : throw Failed(path, errors, log);
        }

        var projects = Projects(output, selection);
        var images = new Dictionary<string, LocalImage>(StringComparer.Ordinal);
        foreach (var service in projects.Where(project => problem is null && project.Kind == ProjectKind.Service))
        {
            var archive = Path.Combine(output, service.Name + ".tar");
            if (!File.Exists(archive))
            {
                throw new DeployException($"The .NET SDK made no image of {service.Name}. Use the SDK 8.0.200 or later, and remove " +
                    "EnableSdkContainerSupport and ContainerArchiveOutputPath from the project. To run it without a container, use -driver exec.");
            }

            images[service.Name] = await ImageArchive.ReadAsync(archive, cancellation).ConfigureAwait(false);
        }

        return new DotnetBuildResult(projects, images, problem);
    }

    /// <summary>Builds programs that include the .NET runtime, for nodes without a container engine.</summary>
    /// <inheritdoc cref="BuildImagesAsync" />
    public async Task<DotnetBuildResult> BuildProgramsAsync(string path, string architecture, CancellationToken cancellation)
    {
        var selection = await SelectAsync(path, cancellation).ConfigureAwait(false);
        var output = Directory.CreateDirectory(Path.Combine(folder, "programs")).FullName;
        var runtime = OmitsRuntime ? "" : RuntimeOf(Kernel, architecture);
        var (code, log) = await PublishAsync(selection, output, $"-p:PbmRuntime={runtime}", cancellation).ConfigureAwait(false);
        if (code != 0)
            throw Failed(path, log);
        var projects = Projects(output, selection);
        var images = new Dictionary<string, LocalImage>(StringComparer.Ordinal);
        foreach (var service in projects.Where(project => project.Kind == ProjectKind.Service))
        {
            var published = Path.Combine(output, service.Name);
            if (!Path.Exists(OmitsRuntime ? published : Path.Combine(published, ProgramOf(service))))
                throw new DeployException($"The .NET SDK published {service.Name} to another folder than it was told. Remove PublishDir from the project.");
            images[service.Name] = await ProgramImage.CreateAsync(published, service.Assembly, Kernel, architecture, folder, cancellation).ConfigureAwait(false);
        }

        return new DotnetBuildResult(projects, images, null);
    }

    /// <summary>Builds an Aspire AppHost with the hook that describes its resources.</summary>
    /// <returns>The path of its assembly.</returns>
    internal async Task<string> BuildAppHostAsync(string path, CancellationToken cancellation)
    {
        Extract("AppHostHook.cs");
        string[] options = ["-restore", "-target:PbmBuildAppHost", Property("CustomAfterMicrosoftCommonTargets", Extract("pbm.apphost.targets"))];
        var (code, log) = await RunAsync(path, folder, options, cancellation).ConfigureAwait(false);
        return code == 0 ? File.ReadLines(Path.Combine(folder, "assembly")).First() : throw Failed(path, log);
    }

    // A project that is left out must not be restored: it may need Windows, or a workload that this machine lacks.
    private async Task<Selection> SelectAsync(string path, CancellationToken cancellation)
    {
        // The solution in the folder of results lists only projects that the user has named.
        if (!Solution.IsSolution(path) || Path.GetDirectoryName(path) == folder)
            return new Selection(path, []);
        if (_selections.TryGetValue(path, out var known))
            return known;
        var solution = Solution.Read(path);
        var described = await DescribeAsync(path, solution, cancellation).ConfigureAwait(false);
        var chosen = described.Where(project => project.Kind == ProjectKind.Service).ToList();
        if (chosen.GroupBy(project => App.NameOf(project.Name)).FirstOrDefault(same => same.Skip(1).Any()) is { } twins)
        {
            var files = string.Join(" and ", twins.Select(project => Path.GetRelativePath(root, project.Path)));
            throw new DeployException($"{files} would both be the service {twins.Key}. Rename one, or leave it out with a solution filter (.slnf).");
        }

        var filter = Path.Combine(folder, "services.slnf");
        solution.WriteFilter(filter, chosen.Select(project => project.Path));
        var leftOut = described.Where(project => project.Kind != ProjectKind.Service);
        return _selections[path] = new Selection(chosen.Count == 0 ? null : filter, [.. leftOut]);
    }

    private async Task<List<DotnetProject>> DescribeAsync(string path, Solution solution, CancellationToken cancellation)
    {
        // Projects of the .NET Framework import files that only Visual Studio has.
        var usesSdk = solution.Projects.ToLookup(project => !LegacyProject().IsMatch(File.ReadAllText(project)));
        var legacy = usesSdk[false].Select(project => new DotnetProject(Path.GetFileNameWithoutExtension(project), project, ProjectKind.Desktop, "", false));
        if (!usesSdk[true].Any())
            return [.. legacy];
        var output = Directory.CreateDirectory(Path.Combine(folder, "projects")).FullName;
        var filter = Path.Combine(folder, "projects.slnf");
        solution.WriteFilter(filter, usesSdk[true]);
        var (code, log) = await RunAsync(filter, output, ["-target:PbmDescribe"], cancellation).ConfigureAwait(false);
        return code == 0 ? [.. Descriptions(output), .. legacy] : throw Failed(path, log);
    }

    private async Task<(int Code, string Log)> PublishAsync(Selection selection, string output, string runtime, CancellationToken cancellation) =>
        selection.Path is null ? (0, "") : await RunAsync(selection.Path, output, ["-restore", "-maxCpuCount", "-target:PbmPublish", runtime], cancellation)
            .ConfigureAwait(false);

    private Task<(int Code, string Log)> RunAsync(string path, string output, IEnumerable<string> options, CancellationToken cancellation)
    {
        CopyResponseFile();
        Extract("pbm.platform.targets");
        var targets = Extract("pbm.targets");
        string[] arguments =
        [
            "msbuild", path, "-nologo", "-verbosity:quiet", "-p:Configuration=Release",
            Property("PbmOutput", output + "/"),
            Property("PbmRoot", root + Path.DirectorySeparatorChar),
            Property("CustomBeforeDirectoryBuildProps", Extract("pbm.props")),
            Property("CustomAfterDirectoryBuildTargets", targets),
            Property("CustomAfterMicrosoftCommonCrossTargetingTargets", targets),
            .. options,
        ];
        return BuildProcess.RunAsync("dotnet", arguments, root, null, cancellation);
    }

    // MSBuild looks for it from the filter upwards, and that is in the folder of results.
    private void CopyResponseFile()
    {
        const string Name = "Directory.Build.rsp";
        var home = root;
        while (home is not null && !File.Exists(Path.Combine(home, Name)))
            home = Path.GetDirectoryName(home);
        if (home is null)
            return;
        var text = File.ReadAllText(Path.Combine(home, Name));
        File.WriteAllText(Path.Combine(folder, Name), text.Replace("%MSBuildThisFileDirectory%", home + Path.DirectorySeparatorChar));
    }

    // MSBuild splits values at commas and semicolons.
    private static string Property(string name, string value) => $"-p:{name}={value.Replace("%", "%25").Replace(",", "%2C").Replace(";", "%3B")}";

    private string Extract(string name)
    {
        var path = Path.Combine(folder, name);
        using var resource = typeof(DotnetBuild).Assembly.GetManifestResourceStream(name)!;
        using (var file = File.Create(path))
            resource.CopyTo(file);

        // MSBuild compiles each project again that imports a file newer than its assembly.
        File.SetLastWriteTimeUtc(path, ImportTime);
        return path;
    }

    private static string RuntimeOf(string kernel, string architecture) =>
        $"{kernel switch { NodeSummary.Windows => "win", NodeSummary.MacOS => "osx", _ => kernel }}-{ProcessorOf(architecture)}";

    private static string ProcessorOf(string architecture) => architecture switch
    {
        "amd64" or "x86_64" => "x64",
        "aarch64" => "arm64",
        "386" => "x86",
        _ => architecture,
    };

    private static IEnumerable<DotnetProject> Descriptions(string output) =>
        Directory.EnumerateFiles(output, "*.project").Order(StringComparer.Ordinal).Select(DotnetProject.Read);

    private static IReadOnlyList<DotnetProject> Projects(string output, Selection selection) =>
        [.. Descriptions(output).Concat(selection.LeftOut).OrderBy(project => project.Name + ".project", StringComparer.Ordinal)];

    private static List<string> ErrorsIn(string log) => [.. log.Split('\n').Where(line => ErrorLine().IsMatch(line)).Select(line => line.Trim()).Distinct()];

    private static bool IsAboutContainers(string error) => error.Contains("Microsoft.NET.Build.Containers.targets", StringComparison.Ordinal);

    // Stack traces arrive as errors too. The first line of an exception says what happened.
    private static string Problem(List<string> errors)
    {
        var texts = errors.Select(error => ErrorLine().Match(error).Groups["text"].Value).ToList();
        var first = texts.Find(text => !text.StartsWith("The \"", StringComparison.Ordinal)) ?? texts[0];
        return ExceptionName().Replace(first, "").TrimEnd('.');
    }

    internal static DeployException Failed(string path, string log) => Failed(path, ErrorsIn(log), log);

    private static DeployException Failed(string path, List<string> errors, string log) => new(errors.Count == 0
        ? $"Cannot build {Path.GetFileName(path)}:\n{log.Trim()}"
        : $"Cannot build {Path.GetFileName(path)}:\n{string.Join('\n', errors.Take(ShownErrors).Select(error => "  " + ProjectAtEnd().Replace(error, "")))}{(errors.Count > ShownErrors ? $"\n  and {errors.Count - ShownErrors} more errors" : "")}");

    [GeneratedRegex(@"(^|[\s:])error( (?<code>\w+))?\s*: (?<text>.*?)( \[[^\]]*\])?$")]
    private static partial Regex ErrorLine();

    [GeneratedRegex(@" \[[^\]]*proj(::[^\]]*)?\]$")]
    private static partial Regex ProjectAtEnd();

    [GeneratedRegex(@"^[\w.]+Exception( \([^)]*\))?: ")]
    private static partial Regex ExceptionName();

    [GeneratedRegex(@"<TargetFrameworkVersion>\s*v[1-4]\.")]
    private static partial Regex LegacyProject();

    /// <param name="Path">What MSBuild builds; null: nothing.</param>
    private sealed record Selection(string? Path, IReadOnlyList<DotnetProject> LeftOut);
}
