using Actors.Commands.CommandLine;
using Actors.JobSpec;

namespace Actors.Commands.Jobs;

/// <summary><c>pbm job schema</c>.</summary>
internal static class JobSchemaCommand
{
    public static Command Make() => new(
        "job schema",
        "",
        "Print the JSON Schema of jobs in JSON format, for editors.",
        [],
        0,
        0,
        RunAsync,
        TalksToAgent: false);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        await invocation.Cli.Out.WriteLineAsync(JobSchema.Generate()).ConfigureAwait(false);
        return 0;
    }
}
