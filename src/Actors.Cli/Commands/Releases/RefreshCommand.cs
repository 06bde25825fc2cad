using System.Diagnostics;
using Actors.Cli.CommandLine;
using Actors.Cli.Commands.Allocations;
using Actors.Cli.Commands.Deploy;
using Actors.Cli.Commands.Volumes;
using Actors.Contracts.Jobs;
using Actors.Deploy.Deploying;
using Actors.State.Jobs;

namespace Actors.Cli.Commands.Releases;

internal sealed class RefreshCommand(Invocation invocation, ProjectJob source, ProjectJob target)
{
    /// <summary>A copied database first recovers, as it does after a crash.</summary>
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly CancellationToken _cancellation = invocation.Cancellation;

    public static Command Make() => new(
        "refresh",
        "[job]",
        "Replace the data of one environment by that of another in the same region, such as: pbm refresh -env staging -from production\n\n"
        + "The copy keeps its own secrets: PostgreSQL gets the password of the copy, and the migrations of the copy run. "
        + "The replaced files are kept for 7 days.",
        [
            Flag.Text("from", "name", "Environment that has the data. With a job as the argument: the job that has it. Required."),
            Flag.Text("from-namespace", "name", "Namespace of that job. Default: that of the other one."),
            Flag.Text("at", "time", "Copy the backup that was the newest at this age or time in UTC. Default: make a backup now."),
            ProjectJob.Environment,
            Confirmation.Yes,
        ],
        0,
        1,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        var from = invocation.Flags.Text("from") ?? throw new UsageException("-from is required");
        using var target = await ProjectJob.FindAsync(invocation).ConfigureAwait(false);
        var sourceFlags = invocation.Arguments.Count == 0
            ? invocation.Flags.With("env", [from])
            : invocation.Flags.With("namespace", [invocation.Flags.Text("from-namespace") ?? target.Namespace]);
        using var source = await ProjectJob.FindAsync(invocation with { Flags = sourceFlags, Arguments = [.. invocation.Arguments.Select(_ => from)] })
            .ConfigureAwait(false);
        if (source.Api.ContextName != target.Api.ContextName)
            throw new CommandFailedException($"{from} is in another region. Use pbm volume export and pbm volume import.");
        if (source.Argument == target.Argument)
            throw new UsageException($"-from: {from} is the job that would get the data. Name that one with -env");
        return await new RefreshCommand(invocation, source, target).RunAsync().ConfigureAwait(false);
    }

    private async Task<int> RunAsync()
    {
        var from = await ReadAsync(source).ConfigureAwait(false);
        var to = await ReadAsync(target).ConfigureAwait(false);
        if (to.Stop == true)
            throw new CommandFailedException($"The job {target.Id} is stopped. Start it first: pbm job start {target.Argument}");
        var pairs = DataCopy.PairVolumes(from, to);
        var resets = DataCopy.PlanResets(from, to, pairs);
        var volumes = await FindVolumesAsync(pairs).ConfigureAwait(false);
        foreach (var pair in pairs)
            invocation.Cli.Out.WriteLine($"Data     {pair.From} → {pair.To}");
        Confirmation.Demand(invocation, $"Replace the data of {target.Id} in the namespace {target.Namespace}?");

        await CopyAsync(volumes).ConfigureAwait(false);
        foreach (var reset in resets)
            await ResetPasswordAsync(reset).ConfigureAwait(false);
        await RestartProgramsAsync(to).ConfigureAwait(false);
        return await target.VerifyAsync().ConfigureAwait(false);
    }

    private async Task<Job> ReadAsync(ProjectJob job) =>
        (await job.Api.Jobs.FindAsync(job.Id, job.Namespace, _cancellation).ConfigureAwait(false))?.ToJob()
        ?? throw new CommandFailedException($"Job \"{job.Id}\" was removed");

    private async Task<List<(ApiVolume From, ApiVolume To)>> FindVolumesAsync(IReadOnlyList<VolumePair> pairs)
    {
        var sources = await source.Api.Volumes.ListAsync(source.Namespace, _cancellation).ConfigureAwait(false);
        var targets = await target.Api.Volumes.ListAsync(target.Namespace, _cancellation).ConfigureAwait(false);
        return [.. pairs.Select(pair => (Only(sources, pair.From), Only(targets, pair.To)))];

        static ApiVolume Only(IEnumerable<ApiVolume> all, string name) => all.Where(volume => volume.Name == name).ToList() is [var only]
            ? only
            : throw new CommandFailedException($"The region has no volume {name}, or several of that name. Nothing was changed.");
    }

    // All backups come first, so that one that fails changes nothing.
    private async Task CopyAsync(List<(ApiVolume From, ApiVolume To)> volumes)
    {
        var at = invocation.Flags.Text("at");
        foreach (var (from, _) in at is null ? volumes : [])
            await new VolumeSession(invocation, source.Api, from).RunAsync(VolumeDataRequest.Backup).ConfigureAwait(false);
        var restores = volumes.ConvertAll(pair =>
            (Session: new VolumeSession(invocation, target.Api, pair.To), Request: VolumeDataRequest.Restore with { SourceId = pair.From.Id, At = at }));
        foreach (var (session, request) in restores)
            await session.RequestAsync(request with { IsDryRun = true }).ConfigureAwait(false);
        foreach (var (session, request) in restores)
            await session.RunAsync(request).ConfigureAwait(false);
    }

    private async Task ResetPasswordAsync(PasswordReset reset)
    {
        var problem = "It does not run";
        for (var begun = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(begun) < StartLimit; await Task.Delay(Pause, _cancellation).ConfigureAwait(false))
        {
            var running = (await ListLiveAsync().ConfigureAwait(false))
                .FirstOrDefault(allocation => allocation.TaskGroup == reset.Group && allocation.TaskStates.Find(reset.Task)?.State == "running");
            if (running is null)
                continue;
            var (code, output) = await AllocExecCommand.CaptureAsync(invocation, target.Api, running.Id, reset.Task, reset.Command).ConfigureAwait(false);
            if (code == 0)
            {
                Output.Say(invocation.Cli, $"{reset.Task} has its own password again");
                return;
            }

            problem = output.Trim() is { Length: > 0 } said ? said : "It accepts no connections";
        }

        throw new CommandFailedException($"{reset.Task} has the new data, but still the password of {source.Id}. {problem.TrimEnd('.')}. Repeat the command.");
    }

    // Their migrations must run on the new data, and they must forget what they have read of the old.
    private async Task RestartProgramsAsync(Job job)
    {
        var databases = JobSchema.DatabasesOf(job).Select(database => database.Task.Name).ToHashSet();
        var programs = job.TaskGroups.Where(group => !group.Tasks.Any(task => databases.Contains(task.Name))).Select(group => group.Name).ToHashSet();
        foreach (var allocation in (await ListLiveAsync().ConfigureAwait(false)).Where(allocation => programs.Contains(allocation.TaskGroup)))
            await target.Api.Allocations.StopAsync(allocation.Id, noShutdownDelay: false, _cancellation).ConfigureAwait(false);
    }

    private async Task<IEnumerable<ApiAllocation>> ListLiveAsync() =>
        (await target.Api.Jobs.ListAllocationsAsync(target.Id, target.Namespace, _cancellation).ConfigureAwait(false))
        .Where(allocation => allocation is { DesiredStatus: "run", ClientStatus: "running" or "pending" or "failed", NextAllocation: "" });
}
