using System.Diagnostics;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;

namespace Actors.Commands.Allocations;

/// <summary>Starts the groups that a command needs, if they have scaled to zero.</summary>
internal static class SleepingGroups
{
    private static readonly TimeSpan StartWithin = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <param name="names">Groups or tasks. If the job has none of them, all its groups are meant.</param>
    /// <returns>False: none was asleep.</returns>
    public static async Task<bool> WakeAsync(Invocation invocation, ApiClient api, (string Id, string Namespace) job, IReadOnlyList<string> names)
    {
        if (await AskAsync().ConfigureAwait(false) is not [_, ..] starting)
            return false;
        await invocation.Cli.Error.WriteLineAsync($"Starting {string.Join(", ", starting)}, which had scaled to zero").ConfigureAwait(false);

        // One that does not become healthy may still be worth a look.
        for (var begun = Stopwatch.GetTimestamp(); starting.Count > 0 && Stopwatch.GetElapsedTime(begun) < StartWithin;)
        {
            await Task.Delay(Pause, invocation.Cancellation).ConfigureAwait(false);
            starting = await AskAsync().ConfigureAwait(false);
        }

        return true;

        Task<IReadOnlyList<string>> AskAsync() => api.Jobs.WakeAsync(job.Id, names, job.Namespace, invocation.Cancellation);
    }
}
