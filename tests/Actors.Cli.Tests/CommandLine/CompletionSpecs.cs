using System.Management.Automation;
using System.Management.Automation.Runspaces;
using Actors.Machine;

namespace Actors.Cli.Tests.CommandLine;

public class CompletionSpecs
{
    public static TheoryData<string, string> Lines => new()
    {
        { "pbm qui", "quickstart" },
        { "pbm exe", "exec" },
        { "pbm exec -ta", "-task" },
        { "pbm job sca", "scaling-events scale" },
        { "pbm node pool l", "list" },
        { "pbm -no-color job run -che", "-check-index" },
        { "pbm job run web.nomad.hcl -det", "-detach" },
        { "pbm server-1:4646 actor ", "hierarchy alive" },
        { "pbm server-1 : 4646 qui", "quickstart" },
        { "pbm nonsense xyz", "" },
    };

    [Theory]
    [MemberData(nameof(Lines))]
    public async Task Bash_completes_commands_and_options(string line, string expected)
    {
        var script = await PbmRun.InProcessAsync(["completion"]);
        var words = line.Split(' ').Select(word => $"'{word}'").ToList();
        var tab = $"COMP_WORDS=({string.Join(' ', words)}); COMP_CWORD={words.Count - 1}; _pbm; echo \"${{COMPREPLY[*]}}\"";

        var completed = await new HostCommand("bash").RunAsync(script.Output + tab, CancellationToken.None);

        Assert.Equal(expected, completed.Checked("bash").Trim());
    }

    [Theory]
    [MemberData(nameof(Lines))]
    public async Task PowerShell_completes_commands_and_options(string line, string expected)
    {
        var script = await PbmRun.InProcessAsync(["completion", "powershell"]);
        using var shell = PowerShell.Create(InitialSessionState.CreateDefault2());
        await shell.AddScript(script.Output).InvokeAsync();
        shell.Commands.Clear();

        var completed = CommandCompletion.CompleteInput(line, line.Length, null, shell);

        Assert.Equal(expected, string.Join(' ', completed.CompletionMatches.Select(match => match.CompletionText)));
    }

    [Fact]
    public async Task An_unknown_shell_is_refused() =>
        Assert.Contains("expected bash, zsh or powershell", (await PbmRun.InProcessAsync(["completion", "fish"])).Error);
}
