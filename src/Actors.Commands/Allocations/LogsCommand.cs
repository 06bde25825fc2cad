using Actors.Commands.CommandLine;
using Actors.Commands.Http;

namespace Actors.Commands.Allocations;

/// <summary><c>pbm logs</c>: an allocation as <c>pbm alloc logs</c> shows it, or all instances of a job.</summary>
internal static class LogsCommand
{
    public static Command Make() => AllocLogsCommand.Make() with
    {
        Name = "logs",
        ArgumentNames = "[job|service|allocation] [task]",
        Help = "Show the latest output of all instances of a job, with the name of the instance on each line. With -f, also show new output and new instances. For a periodic or parameterized job, the latest run is shown.\n\n"
            + "By default, it shows the last 10 lines of each log, and more if they begin inside an entry, such as an exception.\n\n"
            + "With -since, -until, -search or -timestamps, the lines of all instances and runs are shown in chronological order, including those "
            + "that have ended.\n\n"
            + "In the folder of an application, the default is its job. For an allocation, show the output of a task, like \"pbm alloc logs\".",
        Flags = [.. AllocLogsCommand.Make().Flags, .. LogHistory.Flags],
        MinArguments = 0,
        DefaultsToFolderJob = true,
        TakesService = true,
        RunAsync = RunAsync,
    };

    private static async Task<int> RunAsync(Invocation invocation)
    {
        TextStream.Check(invocation.Flags);
        using (var api = new ApiClient(invocation))
        {
            var written = invocation.Arguments[0];
            if (LogHistory.IsAskedFor(invocation.Flags))
            {
                var (job, place) = await Lookup.JobAsync(api, written, invocation.Cancellation).ConfigureAwait(false);
                await LogHistory.ShowAsync(invocation, api, job, place).ConfigureAwait(false);
                return invocation.Flags.IsOn("f") ? await new JobLogs(invocation, api, job, place).ShowAsync().ConfigureAwait(false) : 0;
            }

            if (invocation.Service is not null)
            {
                var (job, jobNamespace) = await Lookup.JobAsync(api, written, invocation.Cancellation).ConfigureAwait(false);
                return await new JobLogs(invocation, api, job, jobNamespace).ShowAsync().ConfigureAwait(false);
            }

            if (!invocation.Flags.IsOn("job")
                && !Guid.TryParseExact(written, "D", out _)
                && (await Lookup.MatchesAsync(api, ThingKind.Allocation, written, invocation.Cancellation).ConfigureAwait(false)).Count == 0
                && await Lookup.FindJobAsync(api, written, invocation.Cancellation).ConfigureAwait(false) is var (id, ns))
                return await new JobLogs(invocation, api, id, ns).ShowAsync().ConfigureAwait(false);
        }

        return await AllocLogsCommand.RunAsync(invocation).ConfigureAwait(false);
    }
}
