using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Jobs;
using Actors.Commands.Previews;
using Actors.Commands.Releases;
using Actors.Contracts;
using Actors.Deploy;
using Actors.Deploy.Compose;
using Actors.Deploy.Deploying;
using Actors.Deploy.Jobs;
using Actors.Deploy.Previews;
using Actors.Deploy.Source;
using Actors.JobSpec;

namespace Actors.Commands.Deploy;

/// <summary><c>pbm up</c>: builds an application, uploads it to the region, and runs it.</summary>
internal static class UpCommand
{
    private static readonly TimeSpan WatchPause = TimeSpan.FromSeconds(1);

    public static Command Make() => new(
        "up",
        "[folder|file]",
        "Build an application on this machine, upload its images, show the plan, deploy, and wait until it is healthy. "
        + "Stateless services get zero-downtime deployments. No container registry is needed.\n\n"
        + "The folder contains a job file, a compose file, a Dockerfile, a .NET solution or project, or a JavaScript front end; the first of these is used. "
        + $"Test projects are ignored. {DeployFile.Name} in the same folder can contain settings. "
        + "If the nodes have no container engine, .NET services run with the exec driver.\n\n"
        + "\"-env preview/pr-12\" deploys a preview environment. \"-env preview\" only sets up the namespace of all previews.\n\n"
        + "The exit code is 0 if this version runs, is healthy and its addresses respond, 1 after an error or a failed or cancelled deployment, "
        + "and 2 if an allocation could not be placed.",
        [
            Flag.Switch("yes", "Skip the confirmation."),
            UpPromotion.From,
            Flag.Switch("force", "Deploy despite a concurrent deployment, an undone or failed release, a promotion from another commit's checkout, "
                + "a job from another repository, or a NOMAD_ADDR that contradicts the file's context."),
            Flag.Switch("skip-backup", "Skip the backup before migrations."),
            Flag.Switch("data", "If this version lacks a breaking migration, restore the databases to before it. Later writes are lost."),
            Flag.Switch("keep-data", "If this version lacks a breaking migration, deploy it on the current data."),
            Flag.Text("upgrade", "service", "Upgrade this PostgreSQL service to a new major version or collation, after a test run on a copy."),
            Flag.List("leave-volume", "name", "Deploy without this volume. Its data is kept. Can be repeated."),
            Flag.Switch("watch", "Wait until the release is confirmed, which takes 10 minutes. The exit code is 1 if its error rate is too high."),
            Flag.Switch("write", "Save the generated job file. Later runs of \"pbm up\" use it."),
            .. ComposeProject.Flags,
            Flag.Text("arch", "name", "Architecture to build for, such as arm64. Default: the most common one among the nodes."),
            Flag.Text("driver", "name", "Task driver: docker, podman, exec or raw_exec. Default: the job's current container driver, or the best available one."),
            .. JobSource.Flags.Where(flag => flag.Name is "var" or "var-file"),
            Flag.Switch("detach", "Exit as soon as the region has accepted the job."),
            Flag.Switch("d", "No effect: services always run in the background. For users of Docker Compose."),
            Flag.Switch("build", "No effect: images are always built. For users of Docker Compose."),
            .. UpCi.Flags,
            Output.Verbose,
        ],
        0,
        1,
        invocation => RunAsync(invocation, isDryRun: false));

    /// <returns>1 if a deployment would change something, otherwise 0.</returns>
    public static Task<int> PlanAsync(Invocation invocation) => RunAsync(invocation, isDryRun: true);

    private static async Task<int> RunAsync(Invocation invocation, bool isDryRun)
    {
        var app = ComposeProject.FindApp(invocation);
        var settings = await UpSettings.ReadAsync(invocation, app).ConfigureAwait(false);
        using var source = await UpPromotion.OpenAsync(invocation, app);
        invocation = invocation.ChooseContext(settings.Values.Context);
        settings.CheckAddress(invocation);
        using var api = new ApiClient(invocation);
        CheckFlags(invocation, app);
        if (settings.Preview is not null)
            CheckPreviewFlags(invocation, settings.Preview, isDryRun);
        var onlyWritesWorkflow = invocation.Flags.Has("ci") && settings.Preview is null;
        if (!onlyWritesWorkflow)
            settings.CheckPublicAddresses();
        if (invocation.Flags.Has("ci"))
            return await new UpCi(invocation, api, app, settings).RunAsync().ConfigureAwait(false);
        if (settings.Preview is { Name: null })
        {
            await new PreviewSetup(invocation, api, settings.Preview).RunAsync();
            invocation.Cli.Out.WriteLine("To deploy one: pbm up -env preview/pr-12");
            return 0;
        }

        if (settings.Preview is not null && !isDryRun)
            await new PreviewSetup(invocation, api, settings.Preview).RunIfMissingAsync();
        ComposeProject.ShowChoice(invocation, app);
        var options = settings.ToOptions(invocation, app) with { Promotion = source is null ? null : await source.ReadAsync(isDryRun) };
        var user = new UpTerminal(invocation, api, app) { IsDryRun = isDryRun };
        var (job, result) = await DeployAsync(invocation, api, user, () => ReadInputAsync(invocation, api, app, settings, options, user));
        if (isDryRun)
            return EndDryRun(invocation, user);
        if (result.AwaitsEarlierData)
            return await UndoCommand.ReturnDataAsync(invocation, job);
        UpTerminal.ShowResult(invocation.Cli, result);
        if (await new FixOffer(invocation, app, settings).TryApplyAsync(result.Fixes))
            return await RunAsync(invocation, isDryRun: false);
        var watches = invocation.Flags.IsOn("watch") && result is { End: RolloutEnd.Succeeded, Groups.Count: > 0 };
        return watches ? await WatchAsync(invocation, job, user.IsUnchanged) : (int)result.End;
    }

    private static async Task<(ProjectJob Job, DeploymentResult Result)> DeployAsync(
        Invocation invocation, ApiClient api, UpTerminal user, Func<Task<AppInput>> readInput)
    {
        var input = await readInput();
        using var target = input.Target;
        target.Images.MovesTags = !user.IsDryRun;
        var deployment = new Deployment(input, user);
        try
        {
            return (new ProjectJob(invocation, api, target.JobId, target.Namespace), await deployment.RunAsync());
        }
        catch (Exception e) when (e is DeployException or ApiException && !user.IsRegistered)
        {
            if (!await deployment.WasPreviewRemovedAsync()) throw;
            user.ShowNote("The preview has expired or was removed meanwhile, so it is deployed as a new one.");
            return await DeployAsync(invocation, api, user, readInput);
        }
        catch (OperationCanceledException) when (user.IsRegistered)
        {
            user.ShowNote($"The deployment continues in the region. To follow it: pbm status {Output.JobArgument(target.Namespace, target.JobId)}");
            throw;
        }
    }

    private static int EndDryRun(Invocation invocation, UpTerminal user)
    {
        invocation.Cli.Out.WriteLine("This was a dry run. Nothing was deployed.");
        return user.IsUnchanged && !user.ChangesSecrets ? 0 : 1;
    }

    private static async Task<int> WatchAsync(Invocation invocation, ProjectJob job, bool isUnchanged)
    {
        Output.Say(invocation.Cli, "Watching the requests of this release");
        var release = await job.ReadReleaseAsync().ConfigureAwait(false);
        if (isUnchanged && release is { Verdict: "RolledBack", IsUndoing: false })
        {
            Output.Say(invocation.Cli, "A rollback had brought this version back already");
            return 0;
        }

        while (release is { Verdict: "Pending" } or { IsUndoing: true })
        {
            await Task.Delay(WatchPause, invocation.Cancellation).ConfigureAwait(false);
            release = await job.ReadReleaseAsync().ConfigureAwait(false);
        }

        Output.Say(invocation.Cli, release is { Finding.Length: > 0 } ? release.Finding : "The region has no verdict on this release");
        return release is { HasFailed: true } ? 1 : 0;
    }

    private static void CheckFlags(Invocation invocation, App app)
    {
        if (app.Kind != AppKind.Compose && ComposeProject.Flags.FirstOrDefault(flag => invocation.Flags.Has(flag.Name)) is { } misplaced)
            throw new UsageException($"-{misplaced.Name} needs a compose file, found {Path.GetFileName(app.Path)}");
        if (invocation.Flags.IsOn("data") && invocation.Flags.IsOn("keep-data"))
            throw new UsageException("-data cannot be combined with -keep-data");
        if (invocation.Flags.Has("ci"))
            return;
        if (UpCi.Flags.FirstOrDefault(flag => invocation.Flags.Has(flag.Name)) is { } alone)
            throw new UsageException($"-{alone.Name} needs -ci github");
        if (app.Kind == AppKind.JobFile && invocation.Flags.IsOn("write"))
            throw new UsageException($"-write: {Path.GetFileName(app.Path)} exists already");
    }

    private static void CheckPreviewFlags(Invocation invocation, PreviewEnvironment preview, bool isDryRun)
    {
        if (invocation.Setting("namespace") is { } other && other != preview.Namespace)
            throw new UsageException($"Previews run in the namespace {preview.Namespace}, not {other}. Leave out -namespace, and unset NOMAD_NAMESPACE");
        if (invocation.Flags.Has("write") || invocation.Flags.Has("ci-branch"))
            throw new UsageException("-write and -ci-branch cannot be used with previews");
        if (invocation.Flags.Has("ci") && preview.Name is not null)
            throw new UsageException("The workflow names each preview after its pull request. Use: pbm up -ci github -env preview");
        if (isDryRun && preview.Name is null)
            throw new UsageException("Name one preview, as in -env preview/pr-12");
    }

    private static async Task<AppInput> ReadInputAsync(
        Invocation invocation, ApiClient api, App app, AppSettings settings, DeployOptions options, UpTerminal user)
    {
        var jobNamespace = settings.Namespace(invocation) ?? JobId.DefaultNamespace;
        if (app.Kind == AppKind.JobFile)
        {
            var loaded = await settings.LoadJobAsync(invocation, app).ConfigureAwait(false);
            return new JobFileInput(TargetOf(loaded.Job.Id, loaded.Job.Namespace), app, settings, user, loaded.ToDocument());
        }

        if (app.Kind != AppKind.Compose)
            return new SourceInput(TargetOf(settings.JobId(app.Name), jobNamespace), app, settings, user);
        var file = user.ReadCompose(app.Path);
        foreach (var line in file.FurtherFiles)
            invocation.Cli.Out.WriteLine($"Merged   {line}");
        return new ComposeInput(TargetOf(settings.JobId(file.Name), jobNamespace), app, settings, user, file, invocation.Flags.List("profile"));

        DeployTarget TargetOf(string id, string ns) => new(api, id, ns, options, invocation.Cancellation);
    }
}
