using Actors.Commands.CommandLine;
using Actors.Contracts;
using Actors.Deploy;
using Actors.JobSpec;

namespace Actors.Commands.Deploy;

/// <summary>Gives the commands of daily work the context, the namespace and the job of the application in the current folder.</summary>
internal static class ProjectCommands
{
    /// <param name="name">The name by which it was called. Nomad's own names, such as <c>job status</c>, ignore the folder.</param>
    public static Command Extend(string name, Command command)
    {
        var takesJob = name is "why" or "logs";
        var isDaily = takesJob || name.Split(' ')[0] is "status" or "doctor" or "ui" or "top" or "exec" or "forward" or "volume" or "db";
        if (!isDaily || !command.TalksToAgent)
            return command;
        return command with
        {
            Flags = [.. command.Flags.Union([ProjectJob.Environment])],
            MinArguments = takesJob ? 0 : command.MinArguments,
            RunAsync = async invocation => await command.RunAsync(await InFolderAsync(invocation, takesJob).ConfigureAwait(false)).ConfigureAwait(false),
        };
    }

    private static async Task<Invocation> InFolderAsync(Invocation invocation, bool takesJob)
    {
        // An assistant stays with the region that its server was started for.
        if (!invocation.Cli.TrustsJobFiles)
            return invocation;
        var lacksJob = takesJob && invocation.Arguments.Count == 0;
        var isAsked = lacksJob || invocation.Flags.Has(ProjectJob.Environment.Name);
        if (!isAsked && !File.Exists(invocation.Cli.FullPath(DeployFile.Name)))
            return invocation;
        if (FindApp(invocation, isAsked) is not { } app)
            return invocation;

        var settings = await UpSettings.ReadAsync(invocation, app).ConfigureAwait(false);
        invocation = invocation.ChooseContext(settings.Values.Context);
        if (!lacksJob)
            return In(invocation, settings.Namespace(invocation));
        var (id, jobNamespace) = await settings.JobOfAsync(invocation, app).ConfigureAwait(false);
        return In(invocation, jobNamespace == JobId.DefaultNamespace ? null : jobNamespace) with { Arguments = [id] };
    }

    private static App? FindApp(Invocation invocation, bool isRequired)
    {
        try
        {
            return App.Find(invocation.Cli.WorkingDirectory);
        }
        catch (DeployException) when (!isRequired)
        {
            return null;
        }
        catch (DeployException) when (!invocation.Flags.Has(ProjectJob.Environment.Name))
        {
            throw new UsageException($"found 0 argument(s), expected {invocation.Command.ArgumentNames}. Only the folder of an application needs none");
        }
    }

    private static Invocation In(Invocation invocation, string? jobNamespace) =>
        jobNamespace is null ? invocation : invocation with { Flags = invocation.Flags.With("namespace", [jobNamespace]) };
}
