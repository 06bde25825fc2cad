using Actors.JobSpec;

namespace Actors.Deploy.Building.Sites;

/// <summary>Builds a static site with the Node.js of this machine.</summary>
/// <param name="name">Its <c>package.json</c> as the user knows it.</param>
internal sealed class SiteBuild(FrontEnd site, string name, ServiceSettings settings)
{
    private static readonly string[] StartPages = ["index.html", "index.csr.html", "200.html"];
    private static readonly string[] UsualOutputs = ["dist", "build", "build/client", "out", ".output/public"];

    // Install scripts of packages run with the environment. The variables of GitHub can be exchanged for a token of the region.
    private static readonly string[] PrivatePrefixes = ["NOMAD_", "ACTORS_", "ACTIONS_ID_TOKEN_"];

    private readonly PackageManager _manager = PackageManager.Of(site);

    /// <summary>The names of the application's secrets. The build does not get such variables.</summary>
    public IReadOnlyCollection<string> Secrets { get; init; } = [];

    /// <summary>Where the tools are; null: in the <c>PATH</c> of this process.</summary>
    public string? SearchPath { get; init; }

    /// <summary>The address of the developer's machine that the result calls, or null.</summary>
    public LocalCall? LocalCall { get; private set; }

    /// <summary>Why the result may differ from that of another machine.</summary>
    public IEnumerable<string> Notes
    {
        get
        {
            if (site.LocalEnvFiles.Any())
            {
                yield return $"The build of {name} reads {string.Join(" and ", site.LocalEnvFiles)} of this machine, and visitors can read the values. "
                    + "Values in build_env win over them.";
            }

            // A variable whose default is localhost gets a finding with its value.
            var settled = settings.BuildEnv.Keys.Append(LocalCall?.Variable).OfType<string>();
            if (SiteSources.FindUnsetVariables(site.Folder).Except(settled).ToList() is [var first, ..] unset)
            {
                yield return $"The code of {name} reads {string.Join(", ", unset)}, which nothing sets. "
                    + $"If it needs a value, add to its service in {DeployFile.Name}: build_env {{ {first} = \"…\" }}";
            }

            if (_manager.LockFile is null)
                yield return $"{name} has no lock file, so its packages may change between builds. Run \"{_manager.Name} install\", and commit the lock file.";
        }
    }

    /// <summary>Finds the mistakes that need no build.</summary>
    /// <exception cref="DeployException">It cannot be built.</exception>
    public void Check()
    {
        if (!site.HasBuildScript)
            throw new DeployException($"{name} has no script \"build\". Add one that writes the site. For a server, put a Dockerfile into its folder.");
        _manager.FindProgram(name, SearchPath);
    }

    /// <returns>The folder with the result.</returns>
    /// <exception cref="DeployException">The build failed, or wrote no site.</exception>
    public async Task<string> RunAsync(CancellationToken cancellation)
    {
        if (_manager.InstallArguments is { } install)
            await RunAsync(install, _manager.Root, [], cancellation).ConfigureAwait(false);
        var before = FindOutputs().ToHashSet();
        var variables = settings.BuildEnv.Where(variable => !SiteSources.IsLocalAddress(variable.Key));
        await RunAsync(["run", "build"], site.Folder, variables, cancellation).ConfigureAwait(false);
        var written = FindOutputs().Except(before).Select(output => output.Folder).Distinct();
        var result = settings.Output.Length > 0 ? CheckOutput() : ChooseOutput([.. written]);
        SiteSources.ReplaceLocalAddresses(result, settings.BuildEnv);
        LocalCall = SiteSources.FindLocalCall(site.Folder, result);
        return result;
    }

    private async Task RunAsync(string[] arguments, string folder, IEnumerable<KeyValuePair<string, string>> variables, CancellationToken cancellation)
    {
        var program = _manager.FindProgram(name, SearchPath);
        var (code, log) = await BuildProcess.RunAsync(program, arguments, folder, null, cancellation, variables, IsWithheld).ConfigureAwait(false);
        if (code == 0)
            return;
        var command = $"{_manager.Name} {string.Join(' ', arguments.TakeWhile(argument => !argument.StartsWith('-')))}";
        throw new DeployException($"Cannot build {name}: \"{command}\" ended with {code}.\n{BuildProcess.EndOf(log)}");
    }

    // With NODE_ENV=production the bundler is not installed, and with "development" it builds for developers.
    private bool IsWithheld(string variable) => variable == "NODE_ENV" || Secrets.Contains(variable, StringComparer.OrdinalIgnoreCase)
        || IsPrivate(variable);

    /// <summary>Whether a variable may hold credentials of the region, which the code of a repository must not get.</summary>
    internal static bool IsPrivate(string variable) => PrivatePrefixes.Any(prefix => variable.StartsWith(prefix, StringComparison.OrdinalIgnoreCase));

    private IEnumerable<(string Folder, DateTime Written)> FindOutputs()
    {
        var dist = Path.Combine(site.Folder, "dist");
        var projects = Directory.Exists(dist) ? Directory.GetDirectories(dist) : [];
        var folders = UsualOutputs.Select(folder => Path.GetFullPath(folder, site.Folder))
            .Concat(projects).Concat(projects.Select(project => Path.Combine(project, "browser")));
        return folders.SelectMany(StartPagesIn, (folder, page) => (folder, File.GetLastWriteTimeUtc(page)));
    }

    private static IEnumerable<string> StartPagesIn(string folder) => StartPages.Select(page => Path.Combine(folder, page)).Where(File.Exists);

    private string ChooseOutput(List<string> written)
    {
        // dist/about/index.html is a page of the site in dist.
        var sites = written.FindAll(folder => !written.Exists(outer => folder.StartsWith(outer + Path.DirectorySeparatorChar, StringComparison.Ordinal)));
        if (sites.Count == 1)
            return sites[0];
        var names = sites.Select(folder => Path.GetRelativePath(site.Folder, folder).Replace('\\', '/')).Order(StringComparer.Ordinal).ToList();
        var advice = $"Name the folder with the site in its service in {DeployFile.Name}";
        throw new DeployException(sites.Count > 1
            ? $"The build of {name} wrote several sites: {string.Join(", ", names)}. {advice}: output = \"{names[0]}\""
            : $"The build of {name} wrote no index.html into dist, build or out. {advice}, as in output = \"public\". "
                + "If it needs a server, put a Dockerfile into its folder.");
    }

    private string CheckOutput()
    {
        var folder = Path.GetFullPath(settings.Output, site.Folder);
        if (File.Exists(Path.Combine(folder, FrontEnd.FileName)) && Path.GetRelativePath(folder, site.Folder).Split(Path.DirectorySeparatorChar)[0] != "..")
            throw new DeployException($"The output of {name} is {folder}, which would publish its source code. Name the folder that the build writes.");
        return StartPagesIn(folder).Any()
            ? folder
            : throw new DeployException($"The build of {name} wrote no index.html into {folder}. "
                + $"Correct output in {DeployFile.Name}: it begins at the folder of {FrontEnd.FileName}.");
    }
}
