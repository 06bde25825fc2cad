using Actors.Deploy.Building;

namespace Actors.Deploy.Drafting;

/// <summary>Chooses among the solutions of a repository. Only <c>pbm init</c> does that, because it records its choice.</summary>
public static class InputChoice
{
    private static readonly string[] AppHostMarks = ["Aspire.AppHost.Sdk", "Aspire.Hosting.AppHost"];

    /// <summary>Whether a solution has an Aspire AppHost, which knows the databases that a Dockerfile beside it lacks.</summary>
    public static bool HasAppHost(string solution) =>
        ReadProjects(solution).Select(File.ReadAllText).Any(project => AppHostMarks.Any(mark => project.Contains(mark, StringComparison.Ordinal)));

    /// <summary>The only solution or project in a folder or below it, or the largest solution if that has all web projects. Otherwise null.</summary>
    public static App? FindSolution(string folder)
    {
        var candidates = App.ListSolutions(folder);
        if (candidates.Count <= 1)
            return candidates.FirstOrDefault();
        var projects = candidates.ToDictionary(app => app, app => ReadProjects(app.Path));
        var webProjects = projects.Values.SelectMany(paths => paths).Where(path => BlazorSite.IsWebProject(File.ReadAllText(path))).ToHashSet();
        var complete = candidates.Where(app => webProjects.Count > 0 && webProjects.IsSubsetOf(projects[app]));
        return complete.OrderByDescending(app => projects[app].Count).ThenBy(app => app.Path.Length).FirstOrDefault();
    }

    // A solution that cannot be read cannot be built, so it is no alternative.
    private static List<string> ReadProjects(string solution)
    {
        try
        {
            return Solution.IsSolution(solution) ? [.. Solution.Read(solution).Projects] : [];
        }
        catch (DeployException)
        {
            return [];
        }
    }
}
