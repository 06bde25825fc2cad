using System.Text.Json;
using Actors.Contracts.Jobs;
using Actors.Deploy.Building;
using Actors.Deploy.Building.Sites;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Findings;
using Actors.JobSpec;

namespace Actors.Deploy.AppHosts;

/// <summary>Chooses the Aspire AppHost of a solution, and asks it for its manifest. Unlike Actors.Aspire, that is tied to no version.</summary>
/// <param name="root">The folder of the settings.</param>
/// <param name="running">The job that the region has, or null.</param>
internal sealed class AppHostReader(string root, DeploySettings settings, Job? running)
{
    /// <summary>Stands in <c>leave_out</c> for an AppHost whose folder no longer exists.</summary>
    private const string AnyHost = "apphost";

    private static readonly TimeSpan RunTimeout = TimeSpan.FromMinutes(3);

    /// <summary>The application must not be deployed without its AppHost.</summary>
    public bool IsRequired => settings.AppHost.Length > 0 || running?.TaskGroups.Any(AppHostServices.IsMarked) == true;

    public static string FolderOf(DotnetProject host, string root) => Path.GetRelativePath(root, Path.GetDirectoryName(host.Path)!).Replace('\\', '/');

    public static bool IsSamePath(string written, string? path, string root) =>
        path is not null && Path.GetRelativePath(Path.GetFullPath(written.Replace('\\', '/'), root), path) == ".";

    /// <summary>The finding for an AppHost that nobody has asked for, and that cannot be deployed.</summary>
    public Finding DescribeFailure(DotnetProject host, string reason) => AppHostNote.Find([host], root, settings).Single() with
    {
        Advice = $"{reason}\nFix that, and add to {DeployFile.Name}: apphost = \"{FolderOf(host, root)}\"",
    };

    /// <returns>Null if the solution is deployed without one.</returns>
    /// <exception cref="DeployException">The settings must name an AppHost of the solution, and do not.</exception>
    public DotnetProject? Choose(IReadOnlyList<DotnetProject> hosts)
    {
        var folders = string.Join(", ", hosts.Select(host => FolderOf(host, root)).DefaultIfEmpty("none"));
        if (settings.AppHost.Length > 0)
        {
            var named = hosts.FirstOrDefault(host => IsAt(settings.AppHost, host))
                ?? throw new DeployException($"{DeployFile.Name} names the AppHost \"{settings.AppHost}\", but the solution has {folders}. Correct apphost.");
            return IsLeftOut(named) ? null : named;
        }

        // Earlier releases left the AppHost out. What was deployed or configured for them stays as it is.
        if (!IsRequired && (running is not null || settings.Services.Values.Any(IsConnectedByHand)))
            return null;
        if (IsRequired && hosts.Count == 0 && !settings.LeaveOut.Contains(AnyHost))
        {
            throw new DeployException("The job was deployed with an AppHost, but this input has none, so its containers and references would be removed. "
                + $"Deploy the whole solution, or add to {DeployFile.Name}: leave_out = [\"{AnyHost}\"]");
        }

        var candidates = hosts.Where(host => hosts.Count == 1 || !host.Name.Contains("Test", StringComparison.Ordinal)).ToList();
        candidates.RemoveAll(IsLeftOut);
        if (candidates.Count > 1 && IsRequired)
            throw new DeployException($"The solution has several AppHosts: {folders}. Name one in {DeployFile.Name} with apphost = \"<folder>\".");
        return candidates.Count == 1 ? candidates[0] : null;
    }

    /// <param name="folder">An existing folder for what is built.</param>
    /// <exception cref="DeployException">The AppHost does not compile, or fails.</exception>
    public async Task<AppHostManifest> ReadAsync(DotnetProject host, string folder, CancellationToken cancellation)
    {
        var output = Directory.CreateDirectory(Path.Combine(folder, "apphost")).FullName;
        var assembly = await new DotnetBuild(root, output).BuildAppHostAsync(host.Path, cancellation).ConfigureAwait(false);
        var manifest = Path.Combine(output, "manifest.json");
        var details = Path.Combine(output, "details.json");

        // In Development, the AppHost would read the developer's secrets, and may pass that name on to its projects.
        var variables = new Dictionary<string, string>
        {
            ["PBM_APPHOST_DETAILS"] = details,
            ["DOTNET_ENVIRONMENT"] = "Production",
            ["ASPNETCORE_ENVIRONMENT"] = "Production",
            ["DOTNET_ROLL_FORWARD"] = "Major",
        };
        string[] arguments = [assembly, "--operation", "publish", "--publisher", "manifest", "--output-path", manifest];
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(RunTimeout);
        try
        {
            var home = Path.GetDirectoryName(host.Path)!;
            var (code, log) = await BuildProcess.RunAsync("dotnet", arguments, home, null, timeout.Token, variables, SiteBuild.IsPrivate).ConfigureAwait(false);
            if (code != 0 || !File.Exists(manifest) || !File.Exists(details))
                throw new DeployException($"{host.Name} did not write its manifest:\n{WithoutStack(log)}");
            return Parse(manifest, details, log);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new DeployException($"{host.Name} did not write its manifest within {RunTimeout.TotalMinutes} minutes.");
        }
    }

    // A callback that throws may leave half a file.
    private static AppHostManifest Parse(string manifest, string details, string log)
    {
        try
        {
            return AppHostManifest.Parse(File.ReadAllText(manifest), File.ReadAllText(details), Path.GetDirectoryName(manifest)!);
        }
        catch (JsonException e)
        {
            throw new DeployException($"Cannot read the AppHost's manifest. {e.Message}\n{WithoutStack(log)}", e);
        }
    }

    private static string WithoutStack(string log) =>
        BuildProcess.EndOf(string.Join('\n', log.Split('\n').Where(line => !line.TrimStart().StartsWith("at ", StringComparison.Ordinal))));

    private static bool IsConnectedByHand(ServiceSettings service) =>
        service.Image.Length > 0 || service.Env.Keys.Concat(service.Secrets).Select(DotnetProgram.KeyOf).Any(ConnectionStrings.IsKey);

    private bool IsLeftOut(DotnetProject host) => settings.LeaveOut.Any(path => IsAt(path, host));

    private bool IsAt(string path, DotnetProject host) => IsSamePath(path, Path.GetDirectoryName(host.Path), root) || IsSamePath(path, host.Path, root);
}
