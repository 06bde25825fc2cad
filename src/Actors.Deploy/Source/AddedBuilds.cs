using Actors.Deploy.Building;
using Actors.Deploy.Building.Sites;
using Actors.JobSpec;

namespace Actors.Deploy.Source;

/// <summary>A service that is built from another folder than the application: one that has <c>build</c> in <c>deploy.hcl</c>.</summary>
/// <param name="Source">What its folder has.</param>
internal sealed record AddedBuild(string Name, App Source, ServiceSettings Settings);

/// <summary>Reads and checks the settings that say how a single service is built.</summary>
internal static class AddedBuilds
{
    /// <exception cref="DeployException">A folder has nothing to build, or the settings of its service do not fit it.</exception>
    public static List<AddedBuild> Read(App app, DeploySettings settings)
    {
        var added = settings.Services.Where(service => service.Value.Build.Length > 0)
            .Select(service => new AddedBuild(service.Key, FindSource(app, service.Key, service.Value.Build), service.Value)).ToList();
        foreach (var build in added)
        {
            Check(build.Name, build.Source.Kind, build.Settings);
            var addresses = MissingFrontEnds.AddressesOf(build.Settings);
            var others = settings.Services.Where(other => other.Key != build.Name);
            if (others.FirstOrDefault(other => MissingFrontEnds.AddressesOf(other.Value).Intersect(addresses).Any()).Key is { } twin)
            {
                throw new DeployException($"{DeployFile.Name}: {build.Name} and {twin} have the same address. "
                    + $"Give the API a path, as in address = \"{addresses[0].ToString().TrimEnd('/')}/api\".");
            }
        }

        foreach (var (name, service) in settings.Services.Where(service => service.Value.Build.Length == 0))
            Check(name, service.Image.Length > 0 ? null : app.Kind, service);
        return added;
    }

    private static App FindSource(App app, string service, string written)
    {
        var path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(written, app.Folder));
        var subject = $"{DeployFile.Name}: the service \"{service}\"";
        if (App.NameOf(service) != service)
            throw new DeployException($"{subject} needs a name of small letters, digits and dashes, such as \"{App.NameOf(service)}\".");
        if (!Path.Exists(path))
            throw new DeployException($"{subject} is built from {path}, which does not exist. Name a folder with a {FrontEnd.FileName} or a Dockerfile.");
        var source = App.Find(path, onlySource: true);
        return source.Kind is AppKind.JobFile or AppKind.Compose or AppKind.Settings || Solution.IsSolution(source.Path)
            ? throw new DeployException($"{subject} is built from {source.Path}. Name a {FrontEnd.FileName}, a Dockerfile or a project instead.")
            : source;
    }

    /// <param name="kind">Null: it is not built.</param>
    private static void Check(string name, AppKind? kind, ServiceSettings settings)
    {
        var problem = FindProblem(kind, settings);
        if (problem is not null)
            throw new DeployException($"{DeployFile.Name}: the service \"{name}\" {problem}.");
    }

    private static string? FindProblem(AppKind? kind, ServiceSettings settings)
    {
        if (kind is not null && settings.Image.Length > 0)
            return "has build and image. Remove one of them";
        if (kind == AppKind.Dockerfile && settings.Output.Length > 0)
            return $"has output, but is built from a Dockerfile. For a static site, name its {FrontEnd.FileName} in build";
        if (kind is null or AppKind.Dotnet && (settings.Output.Length > 0 || settings.BuildEnv.Count > 0))
            return "has output or build_env, which are for front ends and Dockerfiles. Remove them, or add build";
        if (kind != AppKind.Site)
            return null;
        if (settings.Env.Count > 0)
            return "is a static site, on which env has no effect. Move the values to build_env";
        if (settings.Secrets.Count > 0)
            return "is a static site, which cannot keep secrets. Remove them. Values that visitors may read belong in build_env";
        var runsCode = settings.Volume.Length > 0 || settings.Run == ServiceSettings.Once || settings.Schedules.Count > 0;
        return runsCode ? "is a static site, which has no volume, run or schedule. Remove that" : null;
    }
}
