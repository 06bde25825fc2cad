using System.Diagnostics;
using Actors.Commands.Allocations;
using Actors.Commands.CommandLine;
using Actors.Commands.Databases;
using Actors.Commands.Deploy;
using Actors.Commands.Targets;
using Actors.Commands.Volumes;
using Actors.Deploy.Deploying;

namespace Actors.Commands.Releases;

internal sealed class RefreshCommand(Invocation invocation, ProjectJob source, ProjectJob target)
{
    private readonly CancellationToken _cancellation = invocation.Cancellation;

    public static Command Make() => new(
        "refresh",
        "[job]",
        "Replace the data of one environment by that of another in the same region, such as: pbm refresh -env staging -from production\n\n"
        + "The copy keeps its own secrets: PostgreSQL gets the password of the copy, and the migrations of the copy run. "
        + "The replaced files are kept for 7 days.",
        [
            Flag.Text("from", "name", "Environment that has the data. With a job as the argument and no -env: the job that has it. Required."),
            Flag.Text("from-namespace", "name", "Namespace of that job. Default: that of the other one."),
            Flag.Text("at", "time", "Copy the backup that was the newest at this age or time. Default: make a backup now."),
            Confirmation.Yes,
        ],
        0,
        1,
        RunAsync)
    {
        JobArgument = JobArgument.WholeId,
        DefaultsToFolderJob = true,
    };

    private static async Task<int> RunAsync(Invocation invocation)
    {
        var from = invocation.Flags.Text("from") ?? throw new UsageException("-from is required");
        using var target = await ProjectJob.FindAsync(invocation).ConfigureAwait(false);
        using var source = await ProjectJob.FindAsync(await ResolveSourceAsync(invocation, from, target), isOnlyRead: true);
        if (source.Api.ContextName != target.Api.ContextName)
            throw new CommandFailedException($"{from} is in another region. Use pbm volume export and pbm volume import.");
        if (source.Argument == target.Argument)
            throw new UsageException($"-from: {from} is the job that would get the data. Name that one with -env");
        return await new RefreshCommand(invocation, source, target).RunAsync().ConfigureAwait(false);
    }

    private static async Task<Invocation> ResolveSourceAsync(Invocation invocation, string from, ProjectJob target)
    {
        var written = invocation.AsWritten!;
        var fromNamespace = invocation.Flags.Text("from-namespace");
        if (!written.LacksJob && !written.Flags.Has("env"))
            return invocation with { Flags = invocation.Flags.With("namespace", [fromNamespace ?? target.Namespace]), Arguments = [from] };
        if (fromNamespace is not null || target.Id != invocation.Folder?.Job)
            throw new UsageException($"-from names the environment {from} of this folder. To copy between other jobs, name the job and leave out -env");
        var source = written with { Flags = written.Flags.With("env", [from]), Arguments = [] };
        return await TargetResolver.ResolveAsync(source.Command.Name, source with { AsWritten = source });
    }

    private async Task<int> RunAsync()
    {
        var from = (await JobData.ReadAsync(invocation, source).ConfigureAwait(false)).Definition;
        var data = await JobData.ReadAsync(invocation, target).ConfigureAwait(false);
        var to = data.Definition;
        if (to.Stop == true)
            throw new CommandFailedException($"The job {target.Id} is stopped. Start it first: pbm job start {target.Argument}");
        var pairs = DataCopy.PairVolumes(from, to);
        var renames = DataCopy.PlanRenames(from, to, pairs);
        var volumes = await FindVolumesAsync(pairs).ConfigureAwait(false);
        foreach (var pair in pairs)
            invocation.Cli.Out.WriteLine($"Data     {pair.From} → {pair.To}");
        Confirmation.Demand(invocation, $"Replace the data of {target.Id} in the namespace {target.Namespace}?");

        await CopyAsync(volumes).ConfigureAwait(false);
        foreach (var rename in renames)
            await RenameAsync(data, rename).ConfigureAwait(false);
        await data.WaitForDatabasesAsync().ConfigureAwait(false);
        await data.RestartProgramsAsync().ConfigureAwait(false);
        return await data.VerifyAsync().ConfigureAwait(false);
    }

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
        var at = invocation.ReadRestorePoint("at");
        foreach (var (from, _) in at is null ? volumes : [])
            await new VolumeSession(invocation, source.Api, from).RunAsync(VolumeDataRequest.Backup).ConfigureAwait(false);
        var restores = volumes.ConvertAll(pair =>
            (Session: new VolumeSession(invocation, target.Api, pair.To), Request: VolumeDataRequest.Restore with { SourceId = pair.From.Id, At = at }));
        foreach (var (session, request) in restores)
            await session.RequestAsync(request with { IsDryRun = true }).ConfigureAwait(false);
        foreach (var (session, request) in restores)
            await session.RunAsync(request).ConfigureAwait(false);
    }

    private async Task RenameAsync(JobData data, DatabaseRename rename)
    {
        var name = rename.Server.Task.Name;
        var problem = "It does not run";
        var begun = Stopwatch.GetTimestamp();
        for (; Stopwatch.GetElapsedTime(begun) < JobData.StartLimit; await Task.Delay(JobData.Pause, _cancellation).ConfigureAwait(false))
        {
            if (await data.FindAsync(rename.Server).ConfigureAwait(false) is not { } running)
                continue;
            var (code, output) = await AllocExecCommand.CaptureAsync(invocation, target.Api, running.Id, name, rename.Command).ConfigureAwait(false);
            if (code == 0)
                return;
            problem = output.Trim();
        }

        throw new CommandFailedException($"{name} has the new data, but under the name that {source.Id} uses. {problem.TrimEnd('.')}. Repeat the command.");
    }
}
