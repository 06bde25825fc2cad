using Actors.Commands.Changes;
using Actors.Commands.CommandLine;
using Actors.Commands.Deploy;
using Actors.Deploy.Deploying;

namespace Actors.Commands.Releases;

internal static class UndoCommand
{
    public static Command Make() => new(
        "undo",
        "[job]",
        "Roll back to the previous release, after showing the effect on code, secrets and data. "
        + "The operation continues on the servers if you interrupt this command. The job defaults to the application in the current folder.\n\n"
        + "After a breaking migration, specify -data or -keep-data. The exit code is 0 if the previous release becomes healthy.",
        [
            Flag.Switch("data", "Restore the databases to their state before the migrations. This causes downtime, and later writes are lost."),
            Flag.Switch("keep-data", "Keep the current data."),
            Flag.Switch("secrets", "Also roll back changed secrets."),
            Flag.Switch("force", "Return to the previous release even if it was marked as failing."),
            ChangeSession.Detach,
            Confirmation.Yes,
        ],
        0,
        1,
        RunAsync)
    {
        JobArgument = JobArgument.WholeId,
        DefaultsToFolderJob = true,
    };

    /// <summary>Returns the databases to before the migrations that the job's version lacks. The user has confirmed it with the plan of that version.</summary>
    public static async Task<int> ReturnDataAsync(Invocation invocation, ProjectJob job)
    {
        var request = new UndoRequest(true, false) { KeepsCode = true };
        var plan = await job.Api.Releases.PlanUndoAsync(job.Id, request, job.Namespace, invocation.Cancellation);
        if (plan.Obstacle.Length > 0)
            throw new CommandFailedException($"The version is deployed, but the data was not returned. {plan.Obstacle}. To try again: pbm undo -data {job.Argument}");
        foreach (var line in plan.Lines.Where(line => line.Topic == "Data"))
            invocation.Cli.Out.WriteLine($"Data     {line.Text}");
        var begun = await job.Api.Releases.UndoAsync(job.Id, request, plan.Version, job.Namespace, invocation.Cancellation);
        return await FollowAsync(invocation, job, begun.ChangeId);
    }

    private static async Task<int> RunAsync(Invocation invocation)
    {
        var request = ReadRequest(invocation);
        using var job = await ProjectJob.FindAsync(invocation).ConfigureAwait(false);
        var session = new ChangeSession(invocation, job);
        return await FollowAsync(invocation, job, await BeginAsync(invocation, job, session, request));
    }

    private static async Task<int> FollowAsync(Invocation invocation, ProjectJob job, string changeId)
    {
        if (invocation.Flags.IsOn(ChangeSession.Detach.Name))
            return 0;
        await new ChangeSession(invocation, job).FollowAsync(changeId);
        return await job.VerifyAsync();
    }

    private static UndoRequest ReadRequest(Invocation invocation)
    {
        var returnsData = invocation.Flags.IsOn("data");
        var keepsData = invocation.Flags.IsOn("keep-data");
        if (returnsData && keepsData)
            throw new UsageException("-data cannot be combined with -keep-data");
        return new UndoRequest(returnsData || keepsData ? returnsData : null, invocation.Flags.IsOn("secrets")) { IsForced = invocation.Flags.IsOn("force") };
    }

    /// <returns>The ID of the change.</returns>
    private static async Task<string> BeginAsync(Invocation invocation, ProjectJob job, ChangeSession session, UndoRequest request)
    {
        var releases = job.Api.Releases;
        await ServerRelease.RequireAsync(job.Api, invocation.Cancellation);
        var release = await releases.FindAsync(job.Id, job.Namespace, invocation.Cancellation);
        if (release?.IsUndoing == true && await session.ListAsync() is [var running, ..])
        {
            invocation.Cli.Out.WriteLine("An undo is running already.");
            return running.Id;
        }

        var plan = await releases.PlanUndoAsync(job.Id, request, job.Namespace, invocation.Cancellation);
        session.Confirm(plan, $"Undo version {plan.Version}?");
        return (await releases.UndoAsync(job.Id, request, plan.Version, job.Namespace, invocation.Cancellation)).ChangeId;
    }
}
