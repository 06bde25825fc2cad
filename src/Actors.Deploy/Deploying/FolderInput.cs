using Actors.Deploy.Building;
using Actors.Deploy.Compose;
using Actors.Deploy.Promoting;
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
        Target.Build.Architecture = nodes.ArchitectureFor(built.Driver);
        return built with { Architecture = Target.Build.Architecture };
    }

    /// <summary>The builds that the promoted release has for these sources, or null without a promotion.</summary>
    protected BuiltApp? FindPromoted(NodeSummary nodes, IEnumerable<string> sources)
    {
        var builds = sources.Select(source => FindPromoted(nodes, source, service => service.Built.Source == source)).OfType<BuiltApp>().ToList();
        return builds.Count == 0 ? null : builds[0] with { Services = [.. builds.SelectMany(built => built.Services)] };
    }

    /// <returns>Null without a promotion.</returns>
    /// <exception cref="DeployException">The promoted release lacks that build, or no node can run it.</exception>
    private protected BuiltApp? FindPromoted(NodeSummary nodes, string subject, Predicate<RecordedService> matches)
    {
        if (Target.Options.Promotion?.Take(subject, matches) is not { } built)
            return null;
        if (!nodes.Nodes.Any(node => node.Architecture == built.Architecture && node.Drivers.Contains(built.Driver)))
            throw new DeployException($"{subject} was built for {built.Driver} on {built.Architecture}, which no node has here. Deploy without -from.");
        Target.Build.Architecture = built.Architecture;
        return built;
    }
}
