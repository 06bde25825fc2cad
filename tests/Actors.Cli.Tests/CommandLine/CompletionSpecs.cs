using System.Diagnostics;

namespace Actors.Cli.Tests.CommandLine;

public class CompletionSpecs
{
    [Theory]
    [InlineData("pbm qui", "quickstart")]
    [InlineData("pbm exe", "exec")]
    [InlineData("pbm exec -ta", "-task")]
    [InlineData("pbm job sca", "scaling-events scale")]
    [InlineData("pbm node pool l", "list")]
    [InlineData("pbm -no-color job run -che", "-check-index")]
    [InlineData("pbm job run web.nomad.hcl -det", "-detach")]
    public async Task Bash_completes_commands_and_options(string line, string expected)
    {
        var script = await PbmRun.InProcessAsync(["completion"]);
        var words = string.Join(' ', line.Split(' ').Select(word => $"'{word}'"));
        var start = new ProcessStartInfo("bash", ["-c", $"{script.Output}\nCOMP_WORDS=({words}); COMP_CWORD=$((${{#COMP_WORDS[@]}} - 1)); _pbm; echo \"${{COMPREPLY[*]}}\""]) { RedirectStandardOutput = true };

        using var bash = Process.Start(start)!;
        var completed = await bash.StandardOutput.ReadToEndAsync();

        Assert.Equal(expected, completed.Trim());
    }
}
