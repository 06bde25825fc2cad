using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands.Nodes;

/// <summary><c>pbm doctor</c>.</summary>
internal static class DoctorCommand
{
    private const string Description = "Show what is wrong with the region: open alerts, services that fail, nodes that cannot reach each other's services, "
        + "the mesh, firewalls, confinement, drivers and clocks. The exit code is 1 if there is a problem.";

    public static Command Make() => new("doctor", "", Description, [Output.Json, Output.Template], 0, 0, RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var answer = await api.Nodes.DiagnoseAsync(invocation.Cancellation).ConfigureAwait(false);
        var findings = answer.Findings.ToList();
        var hasNodes = answer.Nodes != 0;
        var exitCode = hasNodes && !findings.Exists(IsProblem) ? 0 : 1;
        if (Output.TryRaw(invocation, answer))
            return exitCode;

        var cli = invocation.Cli;
        List<string> lines = [];
        foreach (var finding in findings)
        {
            var mark = IsProblem(finding) ? cli.Paint(Paint.Red, "✗") : cli.Paint(Paint.Yellow, "!");
            lines.Add($"{mark} {finding.Text}\n  {finding.Advice.ReplaceLineEndings("\n  ")}");
        }

        if (answer.Omitted != 0)
            lines.Add($"{answer.Omitted} more findings are not shown.");
        if (!hasNodes)
            lines.Add($"{cli.Paint(Paint.Red, "✗")} The region has no nodes.\n  Start an agent with -client.");
        else if (exitCode == 0)
            lines.Add($"{cli.Paint(Paint.Green, "✓")} All nodes ({answer.Nodes}) are ready, and none reports a problem.");
        await cli.Out.WriteLineAsync(cli.QualifyHints(string.Join('\n', lines))).ConfigureAwait(false);
        return exitCode;
    }

    private static bool IsProblem(ApiFinding finding) => finding.IsProblem;
}
