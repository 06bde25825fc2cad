using Actors.Commands.CommandLine;
using Actors.Commands.Jobs;
using Actors.Commands.Terminal;
using Actors.Contracts;
using Actors.Deploy;
using Actors.Deploy.Compose;
using Actors.JobSpec;

namespace Actors.Commands.Deploy;

/// <summary><c>pbm validate</c> for a compose file or <c>deploy.hcl</c>: the checks of <c>pbm up</c> that need no region and no build.</summary>
internal static class AppFileCheck
{
    /// <returns>False if it is another kind of file.</returns>
    /// <exception cref="CommandFailedException">The file is invalid.</exception>
    public static async Task<bool> TryRunAsync(Invocation invocation, string path)
    {
        var isCompose = App.FindKind(path) == AppKind.Compose;
        if (!isCompose && Path.GetFileName(path) != DeployFile.Name)
            return false;
        var text = await JobSource.ReadAsync(invocation, path);
        if (JobSource.IsJobText(text))
            return false;
        if (isCompose)
            await CheckComposeAsync(invocation, path);
        else
            Report(invocation, path, DeployFile.Parse(text, path).Diagnostics, problem => problem.Render(text, invocation.Cli.UseColor));
        return true;
    }

    private static async Task CheckComposeAsync(Invocation invocation, string path)
    {
        try
        {
            var app = new App(AppKind.Compose, invocation.Cli.FullPath(path));
            var settings = await UpSettings.ReadAsync(invocation, app);
            var file = ComposeProject.Read(invocation, app.Path);
            var target = new ComposeTarget(settings.JobId(file.Name), settings.Namespace(invocation) ?? JobId.DefaultNamespace, "docker");
            var result = ComposeJob.Create(file, target with { Settings = settings.Values });
            if (!result.Problems.Any(IsError))
                settings.CheckServices(result.Services);
            Report(invocation, path, result.Problems, problem => file.Render(problem, invocation.Cli.UseColor));
        }
        catch (DeployException e) when (invocation.Flags.IsOn("json"))
        {
            Report(invocation, path, [new Diagnostic(DiagnosticSeverity.Error, DiagnosticCodes.UnexpectedToken, e.Message)], problem => problem.Message);
        }
    }

    private static bool IsError(Diagnostic problem) => problem.Severity == DiagnosticSeverity.Error;

    private static void Report(Invocation invocation, string path, IReadOnlyList<Diagnostic> problems, Func<Diagnostic, string> render)
    {
        var cli = invocation.Cli;
        var errors = problems.Count(IsError);
        if (invocation.Flags.IsOn("json"))
        {
            cli.Out.WriteLine(DiagnosticReport.Of(problems).ToJson());
        }
        else
        {
            foreach (var problem in problems)
                cli.Error.WriteLine(render(problem));
            if (errors == 0)
                cli.Out.WriteLine(cli.Paint(Paint.Green, $"{path} is valid"));
        }

        if (errors > 0)
            throw new CommandFailedException($"{path} is invalid: {errors} error{(errors == 1 ? "" : "s")}");
    }
}
