using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Deploy.Building;
using Actors.Deploy.Building.Sites;
using Actors.Deploy.Findings;
using Actors.Deploy.Model;
using Actors.Deploy.Source;
using Actors.JobSpec;
using Actors.State.Jobs;

namespace Actors.Deploy.AppHosts;

/// <summary>
/// Decides which service runs each resource of an AppHost. Projects keep the names that they have without it,
/// and containers become services as if <c>deploy.hcl</c> named their images.
/// </summary>
internal sealed class AppHostServices
{
    /// <summary>The key in the metadata of these groups, by which later deployments notice that the AppHost is missing.</summary>
    public const string MetaKey = MetaKeys.AppHostResource;

    private const string PostgresUser = "POSTGRES_USER";

    private readonly string _root;
    private readonly DeploySettings _written;

    /// <param name="root">The folder of the settings.</param>
    /// <exception cref="DeployException">A container has the name of a project, or of a service that was deployed without the AppHost.</exception>
    public AppHostServices(AppHostManifest manifest, string root, IReadOnlyList<LocalService> projects, DeploySettings written, RunningJob running)
    {
        Manifest = manifest;
        _root = root;
        _written = written;
        foreach (var resource in manifest.Resources.Values.Where(resource => !IsLeftOut(resource)))
        {
            if (FindService(resource, projects) is { } service)
                Resources[service] = resource;
        }

        running.Review(RefuseTakeover);
        var defaults = Resources.Select(service => KeyValuePair.Create(service.Key, DefaultsOf(service.Key, service.Value)));
        Settings = written with { Services = new DeploySettings { Services = defaults.ToEquatableMap() }.In(written).Services };
    }

    public AppHostManifest Manifest { get; }

    /// <summary>The resources that run, by the name of their service.</summary>
    public Dictionary<string, ManifestResource> Resources { get; } = [];

    /// <summary>The user's settings, with defaults from the AppHost.</summary>
    public DeploySettings Settings { get; }

    public static bool IsMarked(TaskGroup group) => group.Meta.ContainsKey(MetaKey);

    /// <summary>The service that runs a resource or its server, or null.</summary>
    public string? ServiceOf(string resource) => Resources.FirstOrDefault(service => service.Value.Name == Manifest.RootOf(resource)).Key;

    public bool IsExternal(string service) => Resources.GetValueOrDefault(service)?.Bindings.Values.Any(binding => binding.External) == true;

    public bool RunsOnce(ManifestResource resource) => Manifest.Resources.Values.Any(other => other.Details.Completions.Contains(resource.Name));

    /// <summary>Whether a resource and the references to it are omitted on purpose.</summary>
    public bool IsLeftOut(ManifestResource resource)
    {
        var isNamed = _written.LeaveOut.Any(name => name == Manifest.RootOf(resource.Name) || AppHostReader.IsSamePath(name, resource.Source, _root));

        // The path of SQLite is one on this machine, so the program's own settings apply.
        return isNamed || resource.Details.Class == "SqliteResource";
    }

    /// <summary>The Dockerfiles, executables and projects that nothing builds.</summary>
    public IEnumerable<Finding> FindUnbuilt()
    {
        foreach (var resource in Manifest.Resources.Values.Except(Resources.Values).Where(resource => resource.Source is not null && !IsLeftOut(resource)))
        {
            var source = Path.GetRelativePath(_root, resource.Source!).Replace('\\', '/');
            var file = Path.GetRelativePath(_root, resource.Build?.Dockerfile ?? resource.Source!).Replace('\\', '/');
            var finding = Finding.Doubt("", Evidence.Observed, $"The AppHost's resource {resource.Name} ({source}) is not deployed.") with
            {
                Remark = $"If it is not needed, add to {DeployFile.Name}: leave_out = [\"{resource.Name}\"]",
            };

            // Front ends have a finding of their own, with their addresses.
            var isFrontEnd = File.Exists(Path.Combine(resource.Source!, FrontEnd.FileName));
            var canBuild = resource.IsProject || (HasDockerfile(resource) && !isFrontEnd);
            yield return canBuild && !Resources.ContainsKey(App.NameOf(resource.Name))
                ? finding with { Fixes = [new Fix(App.NameOf(resource.Name), new() { Build = file == $"{source}/Dockerfile" ? source : file })] }
                : finding with { Advice = $"Add a service with build = \"{source}\" to {DeployFile.Name}. It needs a Dockerfile or a static site." };
        }
    }

    // A database that was deployed without the AppHost has its own account and its own connection strings.
    private void RefuseTakeover(Job? running)
    {
        var names = (
            from service in Resources
            where service.Value.Image is not null && _written.Services.GetValueOrDefault(service.Key)?.Image.Length > 0
            where running?.GroupNamed(service.Key) is { } deployed && !IsMarked(deployed)
            select service.Value.Name).ToList();
        if (names.Count == 0)
            return;
        throw new DeployException($"The AppHost would replace the account and the connection strings that {DeployFile.Name} has given "
            + $"{string.Join(" and ", names)}. Nothing was changed. "
            + $"To keep them, set in {DeployFile.Name}: leave_out = {FixSyntax.ListOf([.. _written.LeaveOut.Union(names)])}");
    }

    private static bool HasDockerfile(ManifestResource resource) =>
        resource.Source is { } folder && File.Exists(resource.Build?.Dockerfile ?? Path.Combine(folder, "Dockerfile"));

    private string? FindService(ManifestResource resource, IReadOnlyList<LocalService> projects)
    {
        var name = App.NameOf(resource.Name);
        if (resource is { Image: null, Source: null })
            return null;
        var builds = _written.Services.Where(service => service.Value.Build.Length > 0).ToDictionary(service => service.Key, service => service.Value.Build);
        if (builds.ContainsKey(name))
            return name;
        if (resource.Source is null)
        {
            return projects.Any(project => project.Name == name)
                ? throw new DeployException($"A project and a container of the AppHost would both be the service {name}. Rename the container.")
                : name;
        }

        var sources = projects.Select(project => KeyValuePair.Create(project.Name, project.Source)).Concat(builds);
        return sources.FirstOrDefault(source => !Resources.ContainsKey(source.Key) && AppHostReader.IsSamePath(source.Value, resource.Source, _root)).Key;
    }

    private ServiceSettings DefaultsOf(string service, ManifestResource resource)
    {
        var written = _written.Services.GetValueOrDefault(service) ?? new ServiceSettings();
        var folders = resource.Volumes.ConvertAll(volume => volume.Target);
        var hasData = written.Volume.Length > 0 || written.Keep.Count > 0 || folders.Count > 0;
        var defaults = new ServiceSettings { Count = resource.Details.Replicas > 1 && !hasData ? resource.Details.Replicas : null };
        var port = resource.Bindings.Values.FirstOrDefault(binding => binding.Protocol == "tcp")?.TargetPort;
        if (resource.Source is not null || written.Build.Length > 0)
            return defaults with { Run = RunsOnce(resource) ? ServiceSettings.Once : "", Keep = [.. folders], Port = HasDockerfile(resource) ? port : null };

        defaults = defaults with { Image = resource.Image!, Port = port };
        if (KnownDatabase.Find(resource.Image!) is not { } database)
        {
            // Kept folders are named after their paths, so their order in the AppHost does not matter.
            return folders.Count == 1 ? defaults with { Volume = folders[0] } : defaults with { Keep = [.. folders] };
        }

        if (written.Env.ContainsKey(PostgresUser) && resource.Env.ContainsKey(PostgresUser))
            throw new DeployException($"{DeployFile.Name} sets {PostgresUser} of {service}, but the connection strings have the AppHost's user. Set it there.");

        // A database always gets a volume, at a path that is the same for all its versions.
        var names = resource.Env.Where(variable => variable.Key == database.NameVariable && !variable.Value.Contains('{'));
        return defaults with { Env = names.ToEquatableMap() };
    }
}
