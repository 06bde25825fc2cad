using System.Text.RegularExpressions;
using Actors.Deploy.Building.Sites;

namespace Actors.Deploy.Building;

/// <summary>A Blazor WebAssembly project that no server of its solution hosts. It gets a web project that serves its files.</summary>
/// <param name="Project">The full path of its project file.</param>
/// <param name="Host">The full path of the project that was written for it, with the same name.</param>
internal sealed partial record BlazorSite(string Project, string Host)
{
    // Front ends have a host of their own, because any change of this one restarts the sites that run.
    private const string Program = "BlazorHost";

    private const string Files = """
        <ItemGroup>
          <None Include="published/wwwroot/**" Link="site/%(RecursiveDir)%(Filename)%(Extension)" CopyToPublishDirectory="Always" />
        </ItemGroup>
        """;

    /// <summary>Publishes the sites of a solution or project, and writes their hosts.</summary>
    /// <param name="folder">An existing folder for the results.</param>
    /// <exception cref="DeployException">One does not compile.</exception>
    public static async Task<List<BlazorSite>> PublishAllAsync(string path, string folder, CancellationToken cancellation)
    {
        var sites = new List<BlazorSite>();
        foreach (var project in Find(path))
        {
            var home = Directory.CreateDirectory(Path.Combine(folder, $"site-{sites.Count}")).FullName;
            string[] arguments =
                ["publish", project, "-c", "Release", "-o", Path.Combine(home, "published"), "-p:IncludeSourceRevisionInInformationalVersion=false"];
            var (code, log) = await BuildProcess.RunAsync("dotnet", arguments, Path.GetDirectoryName(path)!, null, cancellation).ConfigureAwait(false);
            if (code != 0)
                throw DotnetBuild.Failed(project, log);
            var site = new BlazorSite(project, Path.Combine(home, $"{Path.GetFileNameWithoutExtension(project)}.csproj"));
            await HostProject.WriteAsync(site.Host, Program, Files, cancellation).ConfigureAwait(false);
            sites.Add(site);
        }

        return sites;
    }

    public LocalCall? FindLocalCall() => SiteSources.FindBlazorCall(Path.GetDirectoryName(Project)!);

    internal static bool IsWebProject(string text) => WebSdk().IsMatch(text);

    internal static IEnumerable<string> Find(string path)
    {
        var texts = (Solution.IsSolution(path) ? Solution.Read(path).Projects : [path]).Distinct().ToDictionary(project => project, File.ReadAllText);
        var servers = texts.Values.Where(IsWebProject).ToList();
        return texts.Where(project => BrowserSdk().IsMatch(project.Value) && !Withheld().IsMatch(project.Value)).Select(project => project.Key)
            .Where(project => File.Exists(Path.Combine(Path.GetDirectoryName(project)!, "wwwroot", "index.html")))
            .Where(project => !servers.Exists(server => server.Contains(Path.GetFileName(project), StringComparison.OrdinalIgnoreCase)));
    }

    [GeneratedRegex(@"Microsoft\.NET\.Sdk\.BlazorWebAssembly\b", RegexOptions.IgnoreCase)]
    private static partial Regex BrowserSdk();

    [GeneratedRegex(@"Microsoft\.NET\.Sdk\.Web\b", RegexOptions.IgnoreCase)]
    private static partial Regex WebSdk();

    [GeneratedRegex(@"<IsPublishable>\s*false", RegexOptions.IgnoreCase)]
    private static partial Regex Withheld();
}
