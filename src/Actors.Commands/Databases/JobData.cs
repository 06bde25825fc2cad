using System.Diagnostics;
using Actors.Commands.CommandLine;
using Actors.Commands.Deploy;
using Actors.Contracts.Jobs;
using Actors.State.Jobs;

namespace Actors.Commands.Databases;

/// <summary>Brings a job back to work after a command has replaced its data.</summary>
internal sealed class JobData(Invocation invocation, ProjectJob job, Job definition)
{
    /// <summary>A database from a backup first recovers, as it does after a crash.</summary>
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(5);

    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>The other services need some checks to notice that their database is back.</summary>
    private static readonly TimeSpan RecoveryLimit = TimeSpan.FromSeconds(45);

    private readonly CancellationToken _cancellation = invocation.Cancellation;

    public Job Definition => definition;

    /// <exception cref="CommandFailedException">The job is gone.</exception>
    public static async Task<JobData> ReadAsync(Invocation invocation, ProjectJob job)
    {
        var found = await job.Api.Jobs.FindAsync(job.Id, job.Namespace, invocation.Cancellation).ConfigureAwait(false);
        return new JobData(invocation, job, found?.ToJob() ?? throw new CommandFailedException($"Job \"{job.Id}\" was removed"));
    }

    private async Task<List<ApiAllocation>> ListLiveAsync() =>
    [
        .. (await job.Api.Jobs.ListAllocationsAsync(job.Id, job.Namespace, _cancellation).ConfigureAwait(false))
            .Where(allocation => allocation is { DesiredStatus: "run", ClientStatus: "running" or "pending" or "failed", NextAllocation: "" }),
    ];

    /// <returns>Null: it does not run.</returns>
    public async Task<ApiAllocation?> FindAsync(PostgresServer server) => (await ListLiveAsync().ConfigureAwait(false))
        .Find(allocation => allocation.TaskGroup == server.Group && allocation.TaskStates.Find(server.Task.Name)?.State == "running");

    /// <summary>Their migrations must run on the new data, and they must forget what they have read of the old.</summary>
    public async Task RestartProgramsAsync()
    {
        var programs = JobSchema.ProgramGroupsOf(definition).ToHashSet();
        foreach (var allocation in (await ListLiveAsync().ConfigureAwait(false)).Where(allocation => programs.Contains(allocation.TaskGroup)))
            await job.Api.Allocations.StopAsync(allocation.Id, noShutdownDelay: false, _cancellation).ConfigureAwait(false);
    }

    /// <summary>Waits until the services work, and shows the result.</summary>
    /// <returns>The exit code.</returns>
    /// <exception cref="CommandFailedException">A database has another password than its task.</exception>
    public async Task<int> VerifyAsync()
    {
        var code = await job.VerifyAsync(RecoveryLimit).ConfigureAwait(false);
        foreach (var server in PostgresServer.Of(definition))
            await WaitForPasswordAsync(server).ConfigureAwait(false);
        return code;
    }

    /// <summary>Returns at once if the database does not run.</summary>
    /// <exception cref="CommandFailedException">It has another password than its task.</exception>
    private async Task WaitForPasswordAsync(PostgresServer server)
    {
        for (var begun = Stopwatch.GetTimestamp(); ; await Task.Delay(Pause, _cancellation).ConfigureAwait(false))
        {
            if (await FindAsync(server).ConfigureAwait(false) is not { } running) return;
            var events = running.TaskStates.Find(server.Task.Name)!.Events;
            var (state, message) = PostgresServer.PasswordOf(events.Select(happened => (happened.Type, happened.DisplayMessage)));
            if (state is PasswordState.Untouched or PasswordState.Set or PasswordState.Kept) return;
            if (state == PasswordState.Pending && Stopwatch.GetElapsedTime(begun) < StartLimit) continue;
            throw new CommandFailedException($"{server.Task.Name}: {message.TrimEnd('.')}. "
                + $"To set it by hand, type \\password in: pbm exec {job.Argument} {server.Task.Name} psql -U <user>");
        }
    }
}
