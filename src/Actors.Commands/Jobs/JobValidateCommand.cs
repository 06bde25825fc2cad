using Actors.Commands.CommandLine;
using Actors.Commands.Deploy;
using Actors.Commands.Terminal;
using Actors.JobSpec;

namespace Actors.Commands.Jobs;

/// <summary><c>pbm job validate</c>.</summary>
internal static class JobValidateCommand
{
    public static Command Make() => new(
        "job validate",
        "<path>",
        "Validate a job file: syntax, fields, task configuration and consistency. It also takes a compose file or deploy.hcl. No agent is needed.\n\n"
            + "With -json, all errors and warnings are printed as one JSON document. The exit code is 0 if the file is valid, otherwise 1.",
        JobSource.Flags,
        1,
        1,
        RunAsync,
        TalksToAgent: false);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        if (await AppFileCheck.TryRunAsync(invocation, invocation.Arguments[0]).ConfigureAwait(false))
            return 0;
        if (invocation.Flags.IsOn("json"))
        {
            _ = await JobSource.LoadAsync(
                invocation,
                invocation.Arguments[0],
                (_, _, diagnostics) => invocation.Cli.Out.WriteLineAsync(DiagnosticReport.Of(diagnostics).ToJson()),
                checksDrivers: true).ConfigureAwait(false);
            return 0;
        }

        _ = await JobSource.LoadAsync(invocation, invocation.Arguments[0], JobSource.ReportAsync, checksDrivers: true).ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync(invocation.Cli.Paint(Paint.Green, "Job validation successful")).ConfigureAwait(false);
        return 0;
    }
}
