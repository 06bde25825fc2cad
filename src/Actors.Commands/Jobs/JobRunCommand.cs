using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Contracts.Jobs;
using Actors.Deploy.Deploying;

namespace Actors.Commands.Jobs;

/// <summary><c>pbm job run</c>.</summary>
internal static class JobRunCommand
{
    public static Command Make() => new(
        "job run",
        "<path>",
        "Run a new job or update an existing one, and monitor the deployment until it ends. \"-\" reads the file from standard input.\n\nThe exit code is 0 if the job is healthy, 1 after an error or a failed deployment, and 2 if an allocation could not be placed.",
        [
            .. JobSource.Flags,
            Flag.Number("check-index", "index", "Run only if the modify index of the job has this value. 0: only if the job does not exist."),
            Flag.Switch("detach", "Print the evaluation ID and exit, without waiting for the result."),
            Flag.Switch("output", "Print the job as JSON without running it."),
            Flag.Number("eval-priority", "priority", "Priority of the evaluation, 1 to 100. Default: the priority of the job."),
            Flag.Switch("preserve-counts", "Keep the current counts of existing groups."),
            Flag.Switch("policy-override", "Override soft-mandatory policies."),
            Output.Verbose,
        ],
        1,
        1,
        RunAsync)
    {
        SubmitsJobFile = true,
        ReadsNamespaceFromFile = true,
    };

    private static async Task<int> RunAsync(Invocation invocation)
    {
        var loaded = await JobSource.LoadAsync(invocation, invocation.Arguments[0], JobSource.ReportErrorsAsync).ConfigureAwait(false);
        try
        {
            if (invocation.Flags.IsOn("output"))
            {
                await invocation.Cli.Out.WriteLineAsync(loaded.ToJson()).ConfigureAwait(false);
                return 0;
            }

            invocation.CheckNamespaceOfFile(loaded.NamespaceOf(invocation));

            // What follows the submission is asked of the same region.
            using var api = new ApiClient(invocation, loaded.RegionOf(invocation));
            var folder = invocation.Arguments[0] == "-" ? invocation.Cli.WorkingDirectory : Path.GetDirectoryName(invocation.Cli.FullPath(invocation.Arguments[0]))!;
            var origin = invocation.Cli.TrustsJobFiles ? await SourceOrigin.FindAsync(folder, invocation.Cli.Variable, invocation.Cancellation).ConfigureAwait(false) : new SourceOrigin(null, $"assistant of {Environment.UserName}", IsForUser: true);
            return await SubmitAsync(invocation, api, loaded, origin).ConfigureAwait(false);
        }
        finally
        {
            await JobSource.ReportAsync(invocation, loaded.Text, loaded.Warnings).ConfigureAwait(false);
        }
    }

    // Nothing follows a batch job to its end.
    private static string Next(Invocation invocation, LoadedJob loaded) =>
        loaded.Job.IsScheduled() ? $"\nApproximate next launch time: {JobStatusCommand.NextLaunch(loaded.Job.Periodic, invocation.Cli.Time)}"
        : loaded.Job is { Type: JobTypes.Batch, ParameterizedJob: null } ? $"\nTo follow the job: pbm status {Output.JobArgument(loaded.Job.Namespace, loaded.Job.Id)}"
        : "";

    /// <summary>Submits a job and follows it.</summary>
    /// <param name="origin">The commit of the job file and who deploys it, or null.</param>
    public static async Task<int> SubmitAsync(Invocation invocation, ApiClient api, LoadedJob loaded, SourceOrigin? origin)
    {
        var request = loaded.ToDocument().ToRequest(origin) with
        {
            ExpectedIndex = (ulong?)invocation.Flags.Number("check-index"),
            EvalPriority = invocation.Flags.Number("eval-priority"),
            PreserveCounts = invocation.Flags.IsOn("preserve-counts"),
            PolicyOverride = invocation.Flags.IsOn("policy-override"),
        };
        ApiChange change;
        try
        {
            change = await api.Jobs.RegisterAsync(request, loaded.NamespaceOf(invocation), invocation.Cancellation).ConfigureAwait(false);
        }
        catch (ApiException e) when (e.IsJobIndexOutdated)
        {
            throw new CommandFailedException($"the job has changed since the plan: {e.Body}\nPlan again: pbm job plan {invocation.Arguments[0]}", 1, e);
        }

        if (loaded.Text.Length > JobSubmission.MaxSource)
            await invocation.Cli.Error.WriteLineAsync($"The job file has {loaded.Text.Length} characters. The region keeps files of up to {JobSubmission.MaxSource}, so it cannot show this one later.").ConfigureAwait(false);
        return await FollowUp.RunAsync(invocation, api, change, "Job registration successful"
            + Next(invocation, loaded), loaded.Warnings).ConfigureAwait(false);
    }
}
