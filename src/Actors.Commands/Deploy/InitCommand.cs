using Actors.Commands.CommandLine;
using Actors.Commands.Jobs;
using Actors.Commands.Terminal;
using Actors.Contracts.Text;
using Actors.Deploy;
using Actors.Deploy.Drafting;
using Actors.Ingress;
using Actors.JobSpec;

namespace Actors.Commands.Deploy;

/// <summary><c>pbm init</c>: writes <c>deploy.hcl</c> for the application of a folder. Elsewhere, and for scripts, it is <c>pbm job init</c>.</summary>
internal static class InitCommand
{
    public static Command Make() => new(
        "init",
        "[folder|file]",
        $"Create {DeployFile.Name} for a .NET solution, a Dockerfile, a compose file or a front end. The application is built on this machine, "
        + "to detect its services, database, persistent folders and missing secrets. No region is needed, and no file is overwritten.\n\n"
        + "In scripts, name the file, or add -detect or -url. Otherwise, and in a folder without an application, "
        + "this creates a sample job file, like \"pbm job init\".",
        [
            Flag.Switch("detect", $"Create {DeployFile.Name} without asking questions."),
            Flag.Text("url", "url", "Public URL of the application, such as https://shop.example.com. Implies -detect."),
            .. JobInitCommand.Make().Flags,
        ],
        0,
        1,
        RunAsync,
        TalksToAgent: false);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        var cli = invocation.Cli;
        var sample = JobInitCommand.Make();
        var isAsked = invocation.Flags.IsOn("detect") || invocation.Flags.Has("url");
        var sampleFlag = sample.Flags.FirstOrDefault(flag => invocation.Flags.Has(flag.Name));
        if (isAsked && sampleFlag is not null)
            throw new UsageException($"-{sampleFlag.Name} is for a sample job file, and cannot be combined with -detect or -url");
        if (isAsked)
            return await WriteAsync(invocation, FindApp(invocation), invocation.Flags.Text("url"));

        var isBesideApp = sampleFlag is null && invocation.Arguments.Count == 0 && App.HasSource(cli.WorkingDirectory);
        var namesApp = sampleFlag is null && invocation.Arguments.Select(cli.FullPath).Any(IsApp);
        if (namesApp || (isBesideApp && cli.IsInteractive))
        {
            var app = FindApp(invocation);
            return await WriteAsync(invocation, app, cli.IsInteractive ? AskForUrl(invocation, app) : null);
        }

        var exitCode = await sample.RunAsync(invocation);
        if (isBesideApp)
            WarnOfSample(cli);
        return exitCode;
    }

    private static void WarnOfSample(CliContext cli) => cli.Error.WriteLine(File.Exists(cli.FullPath(DeployFile.Name))
        ? $"Warning: Your application has its {DeployFile.Name} already. Delete this sample, or \"pbm up\" may deploy it instead."
        : "Warning: \"pbm up\" now deploys this sample. To deploy your application, delete the sample, and run: pbm init -detect");

    private static bool IsApp(string path)
    {
        if (File.Exists(path))
            return App.FindKind(path) is not (null or AppKind.JobFile);

        // A mistyped solution must not become the name of a sample job.
        return Directory.Exists(path) || App.FindKind(path) == AppKind.Dotnet;
    }

    private static App FindApp(Invocation invocation)
    {
        var app = ChooseSolution(invocation) ?? ComposeProject.FindApp(invocation);
        var path = Path.Combine(app.Folder, DeployFile.Name);
        if (Path.Exists(path))
            throw new CommandFailedException($"{Path.GetRelativePath(invocation.Cli.WorkingDirectory, path)} exists already and was not changed");
        return app.Kind == AppKind.JobFile
            ? throw new CommandFailedException($"\"pbm up\" deploys the job file {Path.GetFileName(app.Path)} here, which needs no settings. "
                + "To deploy another file of the folder instead, delete the job file.")
            : PreferSource(invocation, app);
    }

    /// <returns>Null unless the folder has several solutions and nothing else to deploy.</returns>
    private static App? ChooseSolution(Invocation invocation)
    {
        var folder = invocation.Cli.FullPath(invocation.Arguments.Count > 0 ? invocation.Arguments[0] : ".");
        if (ComposeProject.NamesFile(invocation) || !Directory.Exists(folder) || App.ListIn(folder).Exists(app => app.Kind != AppKind.Dotnet))
            return null;
        return App.ListSolutions(folder).Count > 1 ? InputChoice.FindSolution(folder) : null;
    }

    // Many repositories have a compose file that only starts the databases for development.
    private static App PreferSource(Invocation invocation, App app)
    {
        if (ComposeProject.NamesFile(invocation) || app.Kind is not (AppKind.Compose or AppKind.Dockerfile))
            return app;
        var source = InputChoice.FindSolution(app.Folder) ?? app.ListAlternatives().Select(path => App.Find(path)).FirstOrDefault();
        if (source is null)
            return app;
        if (app.Kind == AppKind.Dockerfile)
            return InputChoice.HasAppHost(source.Path) ? source : app;
        return AppDrafter.MayRun(ComposeProject.Read(invocation, app.Path), source) ? app : source;
    }

    private static string? AskForUrl(Invocation invocation, App app)
    {
        var cli = invocation.Cli;
        var otherwise = app.Kind == AppKind.Compose ? "the published ports" : "port 80 of your servers";
        cli.Out.Write($"Public URL, such as https://shop.example.com (Enter for {otherwise}): ");
        cli.Out.Flush();
        return cli.In.ReadLine()?.Trim();
    }

    private static string? CheckUrl(string? url)
    {
        if (string.IsNullOrEmpty(url))
            return null;
        var address = url.Contains(':') ? url : $"https://{url}";
        try
        {
            PublicAddress.Parse(address);
            return address;
        }
        catch (FormatException e)
        {
            throw new UsageException($"\"{url}\" is not a URL such as https://shop.example.com: {e.Message}");
        }
    }

    private static async Task<int> WriteAsync(Invocation invocation, App app, string? url)
    {
        var cli = invocation.Cli;
        var address = CheckUrl(url);
        var input = Path.GetRelativePath(app.Folder, app.Path).Replace('\\', '/');
        var flag = address is null ? "-detect" : $"-url {ShellWord.Quote(address)}";
        ComposeProject.ShowChoice(invocation, app, $"delete {DeployFile.Name}, and run: pbm init {flag}");
        cli.Out.WriteLine($"Reading  {input}, which includes a build");
        cli.Out.Flush();
        var draft = await BuildProgress.FollowAsync(cli, DraftAsync(invocation, app, address));
        var path = Path.GetRelativePath(cli.WorkingDirectory, Path.Combine(app.Folder, DeployFile.Name));
        var rivals = App.ListIn(app.Folder).Concat(app.Kind == AppKind.Dotnet ? App.ListSolutions(app.Folder) : []);
        var hasRival = File.Exists(app.Path) && rivals.Any(found => found != app);
        var text = draft.Write(await UpSettings.NameAsync(invocation, app), input, namesInput: hasRival);
        await NewFile.WriteAsync(invocation, path, text);

        cli.Out.WriteLine($"Written  {path}\n\n{text}");
        cli.Out.WriteLine(draft.OpenPoints.Count > 0 ? "Check the file and its \"To do\" comments. Then run:" : "Check the file. Then run:");
        foreach (var secret in draft.Secrets)
            cli.Out.WriteLine($"  pbm var set {secret}=<value>");
        cli.Out.WriteLine($"  {string.Join(' ', invocation.Arguments.Prepend("pbm up"))}");
        return 0;
    }

    private static async Task<SettingsDraft> DraftAsync(Invocation invocation, App app, string? address)
    {
        var work = Directory.CreateTempSubdirectory("pbm-init-");
        try
        {
            var drafter = new AppDrafter(app, address, work.FullName, invocation.Cancellation);
            return await (app.Kind == AppKind.Compose ? drafter.DraftComposeAsync(ComposeProject.Read(invocation, app.Path)) : drafter.DraftSourceAsync());
        }
        finally
        {
            work.Delete(recursive: true);
        }
    }
}
