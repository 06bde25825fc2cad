using Actors.Deploy.Building;

namespace Actors.Deploy.Deploying;

/// <summary>An application that is a folder of files, with the settings of its <c>deploy.hcl</c>.</summary>
public abstract class FolderInput(DeployTarget target, App app, AppSettings settings, IFolderUser user) : AppInput(target)
{
    protected App App => app;

    protected AppSettings Settings => settings;

    protected IFolderUser User => user;

    protected string JobFileName => $"{Target.JobId}.nomad.hcl";

    protected async Task<BuiltApp> BuildAsync(NodeSummary nodes, Func<Task<BuiltApp>> build)
    {
        var built = await user.FollowBuildAsync(Path.GetFileName(app.Path), build).ConfigureAwait(false);
        foreach (var note in new[] { built.Note, nodes.DescribeLeftOut(built.Driver) }.OfType<string>())
            user.ShowNote(note);

        // Also if all nodes have this architecture now: others may be down, or join later.
        return built with { Architecture = nodes.ArchitectureFor(built.Driver) };
    }
}
