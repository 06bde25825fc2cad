using Actors.Connection.Answers;
using Actors.Contracts.Jobs;
using Actors.Deploy.Deploying;
using Actors.Deploy.Findings;
using Actors.Deploy.Model;
using Actors.JobSpec;

namespace Actors.Deploy.Verifying;

/// <summary>Asks the .NET programs that an update replaces for their databases. Without a container, the node can neither see nor keep one.</summary>
internal sealed class ProgramDatabases(DeployTarget target)
{
    private const string Refusal = "This update would drop a database, so nothing was changed.";

    /// <summary>Has the containers that are replaced tell their nodes which files they have opened since the last check.</summary>
    /// <returns>Whether one has a database outside of its volumes, so that the plan may be outdated.</returns>
    public async Task<bool> FindInContainersAsync(ApiPlan changes)
    {
        var asked = target.Report.Services.Where(service => IsReplaced(changes, service.Name) && MayHaveUnknownFiles(service));
        return (await Task.WhenAll(asked.Select(HasUnkeptFileAsync)).ConfigureAwait(false)).Contains(true);

        async Task<bool> HasUnkeptFileAsync(AppService next)
        {
            if (FindRunningTask(next) is not { } task)
                return false;
            var running = next.WithMain(main => main with { Task = task });
            return (await ListFilesAsync(running).ConfigureAwait(false)).FindUnkeptFiles(running).Count > 0;
        }
    }

    /// <exception cref="DeployException">A database would be lost.</exception>
    public async Task RefuseAsync(ApiPlan changes)
    {
        var replaced = target.Report.Services.Where(service => IsReplaced(changes, service.Name));
        var losses = await Task.WhenAll(replaced.Select(AskProgramAsync)).ConfigureAwait(false);
        if (losses.Any(loss => loss is not null))
            throw new DeployException(string.Join('\n', losses.OfType<string>().Prepend(Refusal)));
    }

    /// <param name="service">As it runs.</param>
    /// <returns>Null if its databases outlast the instance.</returns>
    internal static string? DescribeLoss(AppService service, CheckOutput output)
    {
        if (output.FindUnkeptFiles(service) is not [var first, ..] files)
            return null;
        var disposable = FixSyntax.ListOf([.. service.Settings.Disposable.Union(files)]);
        return $"{service.Name} has its database in {string.Join(" and ", files)}, which is in no volume. Without a container, its node keeps no copy.\n"
            + $"Save it, and its -wal file if it has one: pbm alloc fs {output.Instance} {service.Main.Task.Name}{first} > {Path.GetFileName(first)}\n"
            + $"Then, or if it may be lost, add to its service in {DeployFile.Name}: disposable = {disposable}\n"
            + "A new volume starts empty. \"pbm volume import\" loads the saved files into it.";
    }

    private static bool IsReplaced(ApiPlan changes, string group) =>
        changes.Annotations?.GroupUpdates.Find(group) is { } updates && updates.DestructiveUpdate + updates.Canary + updates.Stop > 0;

    private async Task<string?> AskProgramAsync(AppService next)
    {
        var task = FindRunningTask(next);
        var program = task?.Config.GetValueOrDefault("command")?.AsString();
        if (program is null || NodeSummary.IsContainerDriver(task!.Driver) || next.Main.Dotnet is not { HasFileDatabase: true })
            return null;
        var running = next.WithMain(main => main with { Task = task, Executable = Path.GetFileName(program) });
        var output = await ListFilesAsync(running).ConfigureAwait(false);
        if (output.Last(StartupHook.Skipped) is { Length: > 0 } reason && running.Main.Task.VolumeMounts.Count == 0)
            target.AddNote($"{next.Name} has no volume, so this update deletes any database in its files. It was not asked for one. {reason}.");
        return DescribeLoss(running, output);
    }

    private Task<CheckOutput> ListFilesAsync(AppService running)
    {
        var hook = ProgramCheck.CanLoadHook(running.Main) ? target.ProvideHookAsync(running.Main.Dotnet!.Version) : null;
        return new ProgramCheck(target, hook, isUnchanged: false).ListFilesAsync(running, CountInstances(running));
    }

    // EF Core names its file before a request opens it, but the last check has asked only one instance.
    private bool MayHaveUnknownFiles(AppService service) =>
        service.Main is { Executable: null, Dotnet: { HasFileDatabase: true } dotnet } && ProgramCheck.IsNeeded(service)
        && (!dotnet.UsesEfCore || CountInstances(service) > 1);

    private int CountInstances(AppService service) => FindRunningGroup(service)?.Count ?? 1;

    private TaskGroup? FindRunningGroup(AppService service) => target.JobBefore?.TaskGroups.FirstOrDefault(group => group.Name == service.Name);

    private JobTask? FindRunningTask(AppService service) => FindRunningGroup(service)?.Tasks.FirstOrDefault(task => task.Name == service.Main.Task.Name);
}
