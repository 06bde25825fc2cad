using Actors.Commands.CommandLine;
using Actors.Commands.Deploy;

namespace Actors.Commands.Releases;

internal static class UndoCommand
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    public static Command Make() => new(
        "undo",
        "[job]",
        "Bring back the release before the latest one. It first says what becomes of code, secrets and data. The region carries it out, also if this "
        + "command is ended. Without a job, it is that of the current folder.\n\nAfter a migration that the earlier version may not fit, choose "
        + "-data or -keep-data. The exit code is 0 if that version then works.",
        [
            Flag.Switch("data", "Return the databases to the backup before the migrations. Later changes are lost, and the site pauses."),
            Flag.Switch("keep-data", "Leave the data as it is."),
            Flag.Switch("secrets", "Give changed secrets their earlier values."),
            Flag.Switch("detach", "Exit as soon as the region has accepted it."),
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
        var request = ReadRequest(invocation);
        using var job = await ProjectJob.FindAsync(invocation).ConfigureAwait(false);
        var releases = job.Api.Releases;
        var release = await releases.FindAsync(job.Id, job.Namespace, invocation.Cancellation).ConfigureAwait(false)
            ?? throw new CommandFailedException($"The servers cannot undo releases. Upgrade them, or use: pbm job revert {job.Argument} <version>");
        if (release.IsUndoing)
            invocation.Cli.Out.WriteLine("An undo is running already.");
        else
            await OrderAsync(invocation, job, request).ConfigureAwait(false);
        if (invocation.Flags.IsOn("detach"))
            return 0;
        await FollowAsync(invocation, job).ConfigureAwait(false);
        return await job.VerifyAsync().ConfigureAwait(false);
    }

    private static UndoRequest ReadRequest(Invocation invocation)
    {
        var returnsData = invocation.Flags.IsOn("data");
        var keepsData = invocation.Flags.IsOn("keep-data");
        if (returnsData && keepsData)
            throw new UsageException("-data cannot be combined with -keep-data");
        return new UndoRequest(returnsData || keepsData ? returnsData : null, invocation.Flags.IsOn("secrets"));
    }

    private static async Task OrderAsync(Invocation invocation, ProjectJob job, UndoRequest request)
    {
        var plan = await job.Api.Releases.PlanUndoAsync(job.Id, request, job.Namespace, invocation.Cancellation).ConfigureAwait(false);
        foreach (var topic in plan.Lines.GroupBy(line => line.Topic))
        {
            foreach (var (index, line) in topic.Index())
                invocation.Cli.Out.WriteLine($"{(index == 0 ? topic.Key : ""),-9}{invocation.Cli.QualifyHints(line.Text)}");
        }

        if (plan.Obstacle.Length > 0)
            throw new CommandFailedException($"Nothing was changed. {plan.Obstacle.TrimEnd('.')}.");
        Confirmation.Demand(invocation, $"Undo version {plan.Version}?");
        await job.Api.Releases.UndoAsync(job.Id, request, plan.Version, job.Namespace, invocation.Cancellation).ConfigureAwait(false);
    }

    private static async Task FollowAsync(Invocation invocation, ProjectJob job)
    {
        var shown = new HashSet<string> { "" };
        while (true)
        {
            var release = await job.ReadReleaseAsync().ConfigureAwait(false);
            if (release is null or { UndoStep: "Failed" or "" })
                throw new CommandFailedException($"The undo failed. {release?.UndoProblem.TrimEnd('.', ' ')}. For details: pbm why {job.Argument}");
            foreach (var line in new[] { Describe(release.UndoStep), release.UndoProblem }.Where(shown.Add))
                Output.Say(invocation.Cli, line);
            if (!release.IsUndoing)
                return;
            await Task.Delay(Pause, invocation.Cancellation).ConfigureAwait(false);
        }
    }

    private static string Describe(string step) => step switch
    {
        "Staging" => "Fetching the backup while the site runs",
        "Switching" => "Showing the maintenance page, stopping the job, and replacing its data",
        "Starting" => "Starting the earlier version",
        _ => "",
    };
}
