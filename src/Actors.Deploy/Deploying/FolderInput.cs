using Actors.Deploy.Building;
using Actors.Deploy.Compose;
using Actors.JobSpec;

namespace Actors.Deploy.Deploying;

/// <summary>An application that is a folder of files, with the settings of its <c>deploy.hcl</c>.</summary>
public abstract class FolderInput(DeployTarget target, App app, AppSettings settings, IFolderUser user) : AppInput(target)
{
    protected App App => app;

    protected AppSettings Settings => settings;

    protected IFolderUser User => user;

    protected string JobFileName => $"{Target.JobId}.nomad.hcl";

    /// <summary>Several applications had one former name, so only the user knows whose job that is.</summary>
    /// <exception cref="DeployException">A new job would start on empty volumes beside it.</exception>
    protected async Task CheckFormerNameAsync(string formerName, string name)
    {
        var former = settings.JobId(formerName);
        if (await Target.MayExistAsAsync(former, ComposeJob.VolumePrefix(former, Target.Namespace)).ConfigureAwait(false))
        {
            throw new DeployException(
                $"This application would become the job {Target.JobId}, but the region may have it as {former} already. Nothing was started. "
                + $"To keep that job with its volumes and secrets, write name = \"{formerName}\" into {DeployFile.Name}. "
                + $"For a second job, write name = \"{name}\" or any other.");
        }
    }

    protected async Task<BuiltApp> BuildAsync(NodeSummary nodes, Func<Task<BuiltApp>> build, string? subject = null)
    {
        var built = await user.FollowBuildAsync(subject ?? Path.GetFileName(app.Path), build).ConfigureAwait(false);
        foreach (var note in new[] { built.Note, nodes.DescribeLeftOut(built.Driver) }.OfType<string>())
            Target.AddNote(note);

        // Also if all nodes have this architecture now: others may be down, or join later.
        return built with { Architecture = nodes.ArchitectureFor(built.Driver) };
    }
}
