using Actors.Commands.CommandLine;

namespace Actors.Commands.Variables;

internal static class VarInitCommand
{
    private const string DefaultName = "spec.nv";

    /// <summary>The file that it writes.</summary>
    internal const string Hcl = """
        # Write it with `pbm var put @<this file>`.

        # A task reads nomad/jobs/<job>, nomad/jobs/<job>/<group> and nomad/jobs/<job>/<group>/<task> without a policy.
        path = "nomad/jobs/example"

        # namespace = "default"

        items {
          user     = "app"
          password = "change me"
        }

        """;

    /// <summary>The same as JSON.</summary>
    internal const string Json = """
        {
          "Namespace": "default",
          "Path": "nomad/jobs/example",
          "Items": {
            "user": "app",
            "password": "change me"
          }
        }

        """;

    public static Command Make() => new(
        "var init",
        "[file]",
        $"Create a sample variable file. Default: {DefaultName}.hcl.",
        [Flag.Text("out", "hcl|json", "Format of the file: hcl or json. Default: hcl."), Flag.Switch("quiet", "Print nothing.")],
        0,
        1,
        RunAsync,
        TalksToAgent: false);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        var format = invocation.Flags.Text("out") ?? "hcl";
        if (format is not ("hcl" or "json")) throw new UsageException($"found -out {format}, expected hcl or json");
        var name = invocation.Arguments.Count > 0 ? invocation.Arguments[0] : $"{DefaultName}.{format}";
        await NewFile.WriteAsync(invocation, name, format == "json" ? Json : Hcl).ConfigureAwait(false);
        if (!invocation.Flags.IsOn("quiet")) await invocation.Cli.Out.WriteLineAsync($"Example variable specification written to {name}").ConfigureAwait(false);
        return 0;
    }
}
