using Actors.Cli.CommandLine;
using Actors.Cli.Commands.Jobs;
using Actors.Cli.Http;
using Actors.Contracts;
using Actors.Deploy;
using Actors.Deploy.Building;
using Actors.Deploy.Jobs;
using Actors.JobSpec;

namespace Actors.Cli.Commands.Deploy;

/// <summary><c>pbm up</c>: builds an application, uploads it to the region, and runs it.</summary>
internal static class UpCommand
{
    public static Command Make() => new(
        "up",
        "[folder|file]",
        $"Build an application on this machine, upload its images to the region, show what would change, and run it until it is healthy. No registry is needed.\n\nThe folder contains a job file, a compose file, a Dockerfile, or a .NET solution or project; the first of these is used. Test projects are ignored. {DeployFile.Name} in the same folder can contain settings. If the nodes have no container engine, .NET services run with the driver exec.\n\nThe exit code is 0 if this version runs, is healthy and its addresses answer, 1 after an error or a failed or cancelled deployment, and 2 if an allocation could not be placed.",
        [
            Flag.Text("env", "name", $"Environment in {DeployFile.Name}, such as production."),
            Flag.Switch("yes", "Skip the confirmation."),
            Flag.Switch("force", "Replace the job even if somebody else deploys it while this command runs."),
            Flag.Switch("write", "Save the generated job file. Later runs of \"pbm up\" use it."),
            .. ComposeProject.Flags,
            Flag.Text("arch", "name", "Architecture to build for, such as arm64. Default: that of most nodes."),
            Flag.Text("driver", "name", "Task driver: docker, podman, exec or raw_exec. Default: the container driver that the job has, or the best one that the nodes have."),
            .. JobSource.Flags.Where(flag => flag.Name is "var" or "var-file"),
            Flag.Switch("detach", "Exit as soon as the region has accepted the job."),
            Flag.Switch("d", "No effect: services always run in the background. For users of Docker Compose."),
            Flag.Switch("build", "No effect: images are always built. For users of Docker Compose."),
            .. UpCi.Flags,
            Output.Verbose,
        ],
        0,
        1,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        var folder = Directory.CreateTempSubdirectory("pbm-up-").FullName;
        try
        {
            var app = ComposeProject.FindApp(invocation);
            var settings = await UpSettings.ReadAsync(invocation, app).ConfigureAwait(false);
            invocation = invocation.ChooseContext(settings.Values.Context);
            using var api = new ApiClient(invocation);
            if (app.Kind != AppKind.Compose && ComposeProject.Flags.FirstOrDefault(flag => invocation.Flags.Has(flag.Name)) is { } misplaced)
                throw new UsageException($"-{misplaced.Name} needs a compose file, found {Path.GetFileName(app.Path)}");
            if (!invocation.Flags.Has("ci") && UpCi.Flags.FirstOrDefault(flag => invocation.Flags.Has(flag.Name)) is { } alone)
                throw new UsageException($"-{alone.Name} needs -ci github");
            return await (app.Kind switch
            {
                _ when invocation.Flags.Has("ci") => new UpCi(invocation, api, app, settings).RunAsync(),
                AppKind.JobFile => RunJobFileAsync(invocation, api, app, settings, folder),
                AppKind.Compose => new UpCompose(invocation, api, app, settings, folder).RunAsync(),
                _ => new UpSource(invocation, api, app, settings, folder).RunAsync(),
            }).ConfigureAwait(false);
        }
        catch (Exception e) when (e is DeployException or IOException or UnauthorizedAccessException)
        {
            throw new CommandFailedException(e.Message, 1, e);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    // The job file says everything; only what it names as source is built.
    private static async Task<int> RunJobFileAsync(Invocation invocation, ApiClient api, App app, UpSettings settings, string folder)
    {
        if (invocation.Flags.IsOn("write"))
            throw new UsageException($"-write: {Path.GetFileName(app.Path)} exists already");
        var run = invocation with { Flags = settings.WithVariables(invocation.Flags) };
        var loaded = await JobSource.LoadAsync(run, app.Path).ConfigureAwait(false);
        var place = settings.Namespace(invocation) ?? (loaded.Job.Namespace is { Length: > 0 } own ? own : JobId.DefaultNamespace);
        loaded = loaded with { Job = settings.Apply(loaded.Job with { Namespace = place }, invocation.Cli) };
        await new UpRights(invocation, api, loaded.Job.Id, place).CheckJobAsync(loaded.Job).ConfigureAwait(false);
        await UpSteps.CheckVariablesAsync(invocation, api, loaded.Job.Id, place, RequiredVariables.Of(loaded.Job)).ConfigureAwait(false);
        var guard = await VersionGuard.BeginAsync(invocation, api, loaded.Job.Id, place, app.Folder).ConfigureAwait(false);
        var tasks = loaded.Job.TaskGroups.SelectMany(group => group.Tasks).Where(task => task.Meta.ContainsKey(ServiceJob.SourceKey)).ToList();
        if (tasks.Count == 0)
            return await UpSteps.SubmitAsync(run, api, app, loaded, place, guard).ConfigureAwait(false);
        var drivers = tasks.Select(task => task.Driver).Distinct().ToList();
        if (drivers.Count > 1)
            throw new DeployException($"All tasks that \"pbm up\" builds must have the same driver. Found: {string.Join(", ", drivers)}");
        var nodes = await RegionNodes.ReadAsync(invocation, api, BuiltJobs.ArchitectureOf(loaded.Job)).ConfigureAwait(false);
        var builder = new AppBuilder(nodes, drivers[0], folder) { Settings = settings.Values.Build };

        // The same names as without a job file, so that one written by -write finds its images again.
        var names = loaded.Job.TaskGroups.Reverse().SelectMany(group => group.Tasks.Select(task => (Source: task.Meta.GetValueOrDefault(ServiceJob.SourceKey), group.Name))).Where(task => task.Source is not null).GroupBy(task => task.Source!).ToDictionary(task => task.Key, task => task.Last().Name, StringComparer.Ordinal);
        var services = new List<BuiltService>();
        foreach (var sources in names.Keys.Order(StringComparer.Ordinal).GroupBy(UpCompose.FileOf))
        {
            var built = await UpSteps.BuildAsync(invocation, app, nodes, () => sources.Key is null
                ? builder.BuildAsync(app.Folder, [.. sources], invocation.Cancellation)
                : builder.BuildServicesAsync(sources.Key, UpCompose.BuildsOf(invocation, app.Folder, sources.Key, sources), invocation.Cancellation)).ConfigureAwait(false);
            if (sources.Key is null)
                built = built with { Services = [.. built.Services.Select(service => service with { Name = names[service.Source] })] };
            services.AddRange(await UpSteps.UploadAsync(invocation, api, built, $"{place}/{App.NameOf(loaded.Job.Id)}", settings.Tag, folder).ConfigureAwait(false));
        }

        return await UpSteps.SubmitAsync(run, api, app, loaded with { Job = BuiltJobs.With(loaded.Job, services, nodes.ArchitectureFor(drivers[0])) }, place, guard).ConfigureAwait(false);
    }
}
