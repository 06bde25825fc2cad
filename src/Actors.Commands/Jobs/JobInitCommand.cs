using Actors.Commands.CommandLine;

namespace Actors.Commands.Jobs;

/// <summary><c>pbm job init</c>.</summary>
internal static class JobInitCommand
{
    private const string DefaultName = "example.nomad.hcl";

    public static Command Make() => new(
        "job init",
        "[file]",
        $"Create a sample job file. Default: {DefaultName}.",
        [Flag.Switch("short", "Omit the comments."), Flag.Text("template", "name", $"Sample: {string.Join(", ", Samples.Names)}. Default: example.")],
        0,
        1,
        RunAsync,
        TalksToAgent: false);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        var name = invocation.Arguments.Count > 0 ? invocation.Arguments[0] : DefaultName;
        var sample = invocation.Flags.Text("template") ?? "example";
        var text = Samples.Find(sample) ?? throw new UsageException($"there is no sample \"{sample}\"; there are: {string.Join(", ", Samples.Names)}");
        if (invocation.Flags.IsOn("short"))
            text = string.Join('\n', text.Split('\n').Where(line => !line.TrimStart().StartsWith('#'))).Trim() + "\n";
        await NewFile.WriteAsync(invocation, name, text).ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync($"Example job file written to {name}").ConfigureAwait(false);
        return 0;
    }
}
