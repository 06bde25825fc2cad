using System.Text.Json;
using Actors.Contracts.Jobs;
using Actors.Deploy.Building;
using Actors.Deploy.Building.Sites;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Findings;
using Actors.Deploy.Model;
using Actors.JobSpec;

namespace Actors.Deploy.AppHosts;

/// <summary>Chooses the Aspire AppHost of a solution, and asks it for its manifest. Unlike Actors.Aspire, that is tied to no version.</summary>
/// <param name="root">The folder of the settings.</param>
internal sealed class AppHostReader(string root, DeploySettings settings, RunningJob running)
{
    /// <summary>Stands in <c>leave_out</c> for an AppHost whose folder no longer exists.</summary>
    private const string AnyHost = "apphost";

    private static readonly TimeSpan RunTimeout = TimeSpan.FromMinutes(3);

    /// <summary>The settings ask for the AppHost, so the application must not be deployed without it.</summary>
    public bool IsNamed => settings.AppHost.Length > 0;

    public static string FolderOf(DotnetProject host, string root) => Path.GetRelativePath(root, Path.GetDirectoryName(host.Path)!).Replace('\\', '/');

    public static bool IsSamePath(string written, string? path, string root) =>
        path is not null && Path.GetRelativePath(Path.GetFullPath(written.Replace('\\', '/'), root), path) == ".";

    /// <summary>The finding for an AppHost that nobody has asked for, and that cannot be deployed.</summary>
    public Finding DescribeFailure(DotnetProject host, string reason) => AppHostNote.Find([host], root, settings).Single() with
    {
        Advice = $"{reason}\nFix that, and add to {DeployFile.Name}: apphost = \"{FolderOf(host, root)}\"",
    };

    /// <summary>Ends the deployment of a job that has the resources of an AppHost which cannot be read now.</summary>
    /// <exception cref="DeployException">The job has them.</exception>
    public void RefuseLoss(DeployException failure) => running.Review(job =>
    {
        if (HasAppHost(job))
            throw new DeployException($"The resources of the job's AppHost cannot be deployed, so nothing was changed. {failure.Message}", failure);
    });

    /// <returns>Null if the solution is deployed without one.</returns>
    /// <exception cref="DeployException">The settings name an unknown AppHost, or the job would gain or lose one without being asked to.</exception>
    public DotnetProject? Choose(IReadOnlyList<DotnetProject> hosts)
    {
        if (IsNamed)
        {
            var named = hosts.FirstOrDefault(host => IsAt(settings.AppHost, host)) ?? throw new DeployException(
                $"{DeployFile.Name} names the AppHost \"{settings.AppHost}\", but the solution has {ListFolders(hosts)}. Correct apphost.");
            return IsLeftOut(named) ? null : named;
        }

        var candidates = hosts.Where(host => hosts.Count == 1 || !host.Name.Contains("Test", StringComparison.Ordinal)).ToList();
        candidates.RemoveAll(IsLeftOut);
        var chosen = candidates.Count == 1 && !settings.Services.Values.Any(IsConnectedByHand) ? candidates[0] : null;
        running.Review(job =>
        {
            if (chosen is null && HasAppHost(job))
                RefuseRemoval(hosts, candidates);
            if (chosen is not null && job is not null && !HasAppHost(job))
                RefuseAddition(chosen);
        });
        return chosen;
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

    private static bool HasAppHost(Job? job) => job?.TaskGroups.Any(AppHostServices.IsMarked) == true;

    private void RefuseRemoval(IReadOnlyList<DotnetProject> hosts, List<DotnetProject> candidates)
    {
        if (hosts.Count == 0 && !settings.LeaveOut.Contains(AnyHost))
        {
            throw new DeployException("The job was deployed with an AppHost, but this input has none, so its containers and references would be removed. "
                + $"Deploy the whole solution, or add to {DeployFile.Name}: leave_out = [\"{AnyHost}\"]");
        }

        if (candidates.Count > 1)
            throw new DeployException($"The solution has several AppHosts: {ListFolders(hosts)}. Name one in {DeployFile.Name} with apphost = \"<folder>\".");
        if (candidates is [var only])
        {
            throw new DeployException($"The job was deployed with {only.Name}, which is not used unasked beside images or connection strings in "
                + $"{DeployFile.Name}. Nothing was changed. To keep its resources, add there: apphost = \"{FolderOf(only, root)}\"");
        }
    }

    private void RefuseAddition(DotnetProject host)
    {
        var folder = FolderOf(host, root);
        throw new DeployException($"The job was deployed without {host.Name}, whose databases would start empty. Nothing was changed.\n"
            + $"To deploy its resources, add to {DeployFile.Name}: apphost = \"{folder}\"\n"
            + $"To go on without them, set there: leave_out = {FixSyntax.ListOf([.. settings.LeaveOut, folder])}");
    }

    private string ListFolders(IReadOnlyList<DotnetProject> hosts) => string.Join(", ", hosts.Select(host => FolderOf(host, root)).DefaultIfEmpty("none"));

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
