using System.Text.RegularExpressions;
using Actors.Contracts.Collections;
using Actors.Deploy.Building;
using Actors.Deploy.Building.Sites;
using Actors.Deploy.Deploying;
using Actors.Deploy.Findings;
using Actors.Ingress;
using Actors.JobSpec;

namespace Actors.Deploy.Source;

/// <summary>Finds the front ends beside a solution or a Dockerfile that nothing deploys, and the routes that deployed ones lack.</summary>
internal sealed partial class MissingFrontEnds(App app, DeploySettings settings)
{
    private const int MaxDepth = 3;
    private const int FrontEndDepth = 5;

    private static readonly string[] SkippedFolders = ["node_modules", "bin", "obj", "wwwroot"];
    private static readonly EnumerationOptions Visible = new() { AttributesToSkip = FileAttributes.ReparsePoint | FileAttributes.Hidden };

    private readonly Solution? _solution = Solution.IsSolution(app.Path) ? Solution.Read(app.Path) : null;

    private IEnumerable<string> Projects => app.Kind == AppKind.Dotnet ? _solution?.Projects ?? [app.Path] : [];

    private IEnumerable<string> WebProjects => Projects.Where(project => BlazorSite.IsWebProject(File.ReadAllText(project)));

    /// <summary>The package files that cannot be read, and the solution's JavaScript projects that have nothing to build, such as tests.</summary>
    public IEnumerable<Finding> FindUnusable()
    {
        var unbuilt = (_solution?.ScriptProjects ?? [])
            .Where(project => Path.GetDirectoryName(project) is { } folder && FrontEnd.Find(folder)?.HasBuildScript != true && !IsKnown(folder))
            .Select(project => $"{Relative(project)} is not deployed, because its folder has no {FrontEnd.FileName} with a script \"build\".");
        var unread =
            from folder in FoldersToSearch()
            let problem = FrontEnd.FindProblem(folder)
            where problem is not null && !IsKnown(folder)
            select problem;
        return unbuilt.Concat(unread).Select(problem => new Finding("", Evidence.Observed, problem));
    }

    /// <summary>The folders below a root, without those of packages, of build results and hidden ones.</summary>
    public static IEnumerable<string> FoldersOf(string root, int depth = MaxDepth) => depth == 0 ? [root] : Directory.EnumerateDirectories(root, "*", Visible)
        .Where(folder => !SkippedFolders.Contains(Path.GetFileName(folder))).Order(StringComparer.Ordinal)
        .SelectMany(folder => FoldersOf(folder, depth - 1)).Prepend(root);

    public async Task<List<Finding>> FindAsync(CancellationToken cancellation)
    {
        var listed = (_solution?.ScriptProjects ?? []).Select(project => FrontEnd.Find(Path.GetDirectoryName(project)!)).OfType<FrontEnd>();
        var sites = FoldersToSearch().Select(FrontEnd.Find).OfType<FrontEnd>().Where(site => site.IsApplication)
            .Concat(listed.Where(site => site.HasBuildScript)).DistinctBy(site => site.Folder).Where(site => !IsKnown(site.Folder)).ToList();
        var missing = new List<Finding>();
        var taken = Projects.Select(ServiceOf).Concat(settings.Services.Keys).ToHashSet();
        foreach (var site in sites)
        {
            if (await SourceOrigin.GitAsync(site.Folder, cancellation, "check-ignore", FrontEnd.FileName).ConfigureAwait(false) is not null)
                continue;
            var name = ((string[])["web", App.NameOf(Path.GetFileName(site.Folder)), $"site-{missing.Count + 1}"]).First(taken.Add);
            missing.Add(Describe(site, name, sharesHost: missing.Count == 0));
        }

        return missing;
    }

    /// <summary>A static site answers every page itself, so nobody would notice that a path of its development proxy leads nowhere.</summary>
    public Finding? FindMissingRoute(string service, FrontEnd site)
    {
        var own = settings.Services.GetValueOrDefault(service) ?? new ServiceSettings();
        var (paths, strips) = site.ReadProxy();
        if (paths.Count == 0 || own.BuildEnv.Count > 0 || app.Kind == AppKind.Site)
            return null;
        var host = AddressesOf(own).FirstOrDefault();
        var routes = settings.Services.Where(other => other.Key != service).SelectMany(other => AddressesOf(other.Value))
            .Where(route => route.Host == host?.Host && route.Port == host.Port).ToList();
        var lacking = paths.Where(path => !routes.Exists(route => route.Covers(path) || route.Path.StartsWith(path + "/", StringComparison.Ordinal))).ToList();
        if (lacking.Count == 0)
            return null;
        var origin = OriginOrExample(host);
        var lines = FixSyntax.LinesOf(RouteOf(origin, paths, strips));
        var first = host is null ? $"Give {service} an address such as {origin}, and set" : "Set";
        var problem = $"{service} calls {string.Join(" and ", lacking)} of its own host, and no service has that address.";
        return Finding.Doubt("", Evidence.Guessed, problem) with { Advice = $"{first} in the service of the API:{FixSyntax.Indent(lines)}" };
    }

    public static IReadOnlyList<PublicAddress> AddressesOf(ServiceSettings service) =>
        RuleReader.Read(service.AddIngress(EquatableMap<string>.Empty)).Addresses;

    public static string OriginOf(PublicAddress address) => PublicPorts.Describe(address with { Path = "" });

    // A solution in src or backend has its front end beside that folder. One beside another solution belongs to that.
    private IEnumerable<string> FoldersToSearch()
    {
        if (FindRoot() is not { } root || (_solution is null && !WebProjects.Any()))
            return FoldersOf(app.Folder, FrontEndDepth);
        var siblings = Directory.EnumerateDirectories(root, "*", Visible).Where(folder => !IsWithin(app.Folder, folder) && !HasSolution(folder))
            .Where(folder => !SkippedFolders.Contains(Path.GetFileName(folder))).Order(StringComparer.Ordinal);
        return [.. FoldersOf(app.Folder, FrontEndDepth), root, .. siblings.SelectMany(folder => FoldersOf(folder, FrontEndDepth - 1))];

        static bool HasSolution(string folder) => Directory.EnumerateFiles(folder, "*.sln*", Visible).Any();
    }

    /// <summary>The folder above <c>src</c>, or the repository if it is at most two folders above the application. Otherwise null.</summary>
    private string? FindRoot()
    {
        if (IsRepository(app.Folder) || Path.GetDirectoryName(app.Folder) is not { } parent)
            return null;
        if (IsRepository(parent) || Path.GetFileName(app.Folder) == App.SourceFolder)
            return parent;
        return Path.GetDirectoryName(parent) is { } above && IsRepository(above) ? above : null;

        static bool IsRepository(string folder) => Path.Exists(Path.Combine(folder, ".git"));
    }

    /// <summary>Whether the settings name the folder, or the application builds it itself.</summary>
    private bool IsKnown(string folder)
    {
        var named = settings.Services.Values.Select(service => service.Build).Where(path => path.Length > 0).Select(FullPath);
        if (named.Any(path => path == folder || (File.Exists(path) && Path.GetDirectoryName(path) == folder)))
            return true;
        if (settings.LeaveOut.Select(FullPath).Any(path => IsWithin(folder, path)))
            return true;
        return app.Kind == AppKind.Dockerfile ? NodeTool().IsMatch(File.ReadAllText(app.Path)) : WebProjects.Any(project => Publishes(project, folder));
    }

    private static bool Publishes(string project, string folder)
    {
        var home = Path.GetDirectoryName(project)!;
        var text = XmlComment().Replace(File.ReadAllText(project), "");
        var named = NamedFolder().Matches(text).Select(match => OwnFolder().Replace(match.Groups["path"].Value, "./").Replace('\\', '/'));
        return home == folder || named.Any(path => Path.TrimEndingDirectorySeparator(Path.GetFullPath("./" + path, home)) == folder)
            || (IsWithin(folder, home) && NodeTool().IsMatch(text));
    }

    private Finding Describe(FrontEnd site, string name, bool sharesHost)
    {
        var folder = Relative(site.Folder);
        var withAddress = settings.Services.Where(service => service.Value is { Address.Length: > 0, Image.Length: 0, Build.Length: 0 }).ToList();
        var webs = WebProjects.Select(ServiceOf).ToList();
        var api = !sharesHost ? null : withAddress.Count == 1 ? withAddress[0].Key : webs.Count == 1 ? webs[0] : null;
        var current = api is null ? null : AddressesOf(settings.Services.GetValueOrDefault(api) ?? new ServiceSettings()).FirstOrDefault();
        var origin = api is null ? $"https://{name}.example.com" : OriginOrExample(current);
        List<Fix> fixes = [new(name, new() { Build = folder == "." ? FrontEnd.FileName : folder, Address = origin })];
        var needsRoute = api is not null && current is not { Path.Length: > 0 };
        var call = needsRoute ? SiteSources.FindConfigurableCall(site.Folder) : null;
        var route = needsRoute ? ChooseRoute(site, call, api!, origin) : null;
        if (route is not null && call is not null)
            fixes[0] = fixes[0] with { Settings = fixes[0].Settings with { BuildEnv = ApiRoutes.VariableFor(call, route.Settings) } };
        var lines = FixSyntax.BlockOf(fixes[0]);
        var change = "";
        if (route is not null)
        {
            fixes.Add(route);
            if (settings.Services.ContainsKey(route.Service))
                change = $"\nSo that both share the host, set in the service \"{api}\":{FixSyntax.Indent(FixSyntax.LinesOf(route.Settings))}";
            else
                lines.AddRange(FixSyntax.BlockOf(route));
        }

        var hasDockerfile = File.Exists(Path.Combine(site.Folder, "Dockerfile"));
        if (hasDockerfile && !site.NeedsServer && folder != ".")
            change += $"\nThat builds its Dockerfile. For a static site instead, write: build = \"{folder}/{FrontEnd.FileName}\"";
        var lacksServer = site.NeedsServer && !hasDockerfile;
        var add = lacksServer ? "It needs a server, so put a Dockerfile into its folder. Then add" : "Add";
        var ownHost = current is null ? ", with your own host name" : "";
        var exclusion = $"If it is no part of this application, add: leave_out = [\"{folder}\"]";
        return Finding.Doubt("", Evidence.Observed, $"{Relative(Path.Combine(site.Folder, FrontEnd.FileName))} is not deployed.") with
        {
            Fixes = [.. fixes],
            NeedsDecision = lacksServer || current is null,
            Advice = $"{add} to {DeployFile.Name}{ownHost}:{FixSyntax.Indent(lines)}{change}\n{exclusion}",
        };
    }

    private static Fix ChooseRoute(FrontEnd site, LocalCall? call, string api, string origin)
    {
        var (paths, strips) = site.ReadProxy();
        if (paths.Count > 0)
            return new Fix(api, RouteOf(origin, paths, strips)) { Reason = "Guess: the front end calls these paths of its own host." };
        var (path, isStripped) = call is null ? (ApiRoutes.UsualPath, false) : ApiRoutes.ChoosePath(call);
        var reason = call is null ? "A default. \"pbm up\" checks that the API has routes there." : $"The front end gets this address in {call.Variable}.";
        return new Fix(api, RouteOf(origin, [path], isStripped)) { Reason = reason };
    }

    private string OriginOrExample(PublicAddress? address) => address is null ? $"https://{app.Name}.example.com" : OriginOf(address);

    private static ServiceSettings RouteOf(string origin, IReadOnlyList<string> paths, bool strips) =>
        new() { Address = string.Join(',', paths.Select(path => origin + path)), Strip = strips ? paths[0] : "" };

    private string ServiceOf(string project) => AppBuilder.ShortName(
        Path.GetFileNameWithoutExtension(project), app.FormerName, [.. Projects.Select(other => Path.GetFileNameWithoutExtension(other))]);

    private string FullPath(string relative) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(relative.Replace('\\', '/'), app.Folder));

    private string Relative(string path) => Path.GetRelativePath(app.Folder, path).Replace('\\', '/');

    private static bool IsWithin(string folder, string outer) =>
        folder == outer || folder.StartsWith(outer + Path.DirectorySeparatorChar, StringComparison.Ordinal);

    [GeneratedRegex("""
        <SpaRoot[^>]*>\s*(?<path>[^<]*?)\s*<
        |<ProjectReference[^>]*Include=["'](?<path>[^"']*?)[^"'\\/]*\.esproj
        |<Exec[^>]*WorkingDirectory=["'](?<path>[^"']*)
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase)]
    private static partial Regex NamedFolder();

    [GeneratedRegex(@"\$\((MSBuildProjectDirectory|MSBuildThisFileDirectory|ProjectDir)\)", RegexOptions.IgnoreCase)]
    private static partial Regex OwnFolder();

    [GeneratedRegex(@"\b(npm|npx|pnpm|yarn|bun|nodejs)\b|\bnode:")]
    private static partial Regex NodeTool();

    [GeneratedRegex("<!--.*?-->", RegexOptions.Singleline)]
    private static partial Regex XmlComment();
}
