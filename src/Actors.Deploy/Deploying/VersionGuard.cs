using Actors.Connection.Answers;
using Actors.Connection.Operations;
using Actors.Contracts.Jobs;
using Actors.Deploy.Databases;
using Actors.Deploy.Jobs;
using Actors.Deploy.Previews;

namespace Actors.Deploy.Deploying;

/// <summary>Keeps a deployment from replacing a version that somebody deployed after it began.</summary>
internal sealed class VersionGuard(DeployTarget target, Action<string> note)
{
    private Job? _latest;
    private bool _hasChecked;

    /// <summary>The job that the region had when it was last asked, also a stopped one; null: none, or the token may not read it.</summary>
    public Job? Known => _hasChecked ? _latest : target.JobBefore;

    // Even with -force, a preview must not be registered without the volumes that its removal has deleted.
    private bool IsOn => target.MayReadJob && (target.Options.Forces != true || target.Options.Preview is not null);

    private JobOperations Jobs => target.Region.Jobs;

    /// <exception cref="DeployException">The job has a version that must not be replaced.</exception>
    public async Task CheckAsync()
    {
        if (await PreviewDeployment.WasRemovedAsync(target).ConfigureAwait(false))
            throw new DeployException($"Preview {target.JobId} was removed while this command ran. Run it again.");
        if (!IsOn) return;
        var job = await target.FindJobAsync(target.JobId).ConfigureAwait(false);
        if (job is not null && target.Options.Forces != true && await IsOvertakenAsync(Known, job).ConfigureAwait(false))
            await RefuseUnlessOlderAsync(job).ConfigureAwait(false);
        _latest = job;
        _hasChecked = true;
    }

    /// <summary>Registers the job, unless it was overtaken.</summary>
    /// <param name="upgrade">The upgrade of a database that must come first, or null.</param>
    /// <exception cref="DeployException">The job has a version that must not be replaced.</exception>
    public async Task<ApiChange> RegisterAsync(RegisterRequest request, MajorUpgrade? upgrade)
    {
        while (true)
        {
            var expected = Known?.JobModifyIndex ?? 0;
            try
            {
                var guarded = request with { ExpectedIndex = IsOn ? expected : null };
                var registration = upgrade?.RegisterAsync(guarded) ?? Jobs.RegisterAsync(guarded, target.Namespace, target.Cancellation);
                return await registration.ConfigureAwait(false);
            }
            catch (ApiException e) when (e.IsJobIndexOutdated)
            {
                await CheckAsync().ConfigureAwait(false);
                if ((Known?.JobModifyIndex ?? 0) == expected) throw;
            }
        }
    }

    /// <param name="jobModifyIndex">That of the version that was registered.</param>
    /// <exception cref="DeployException">Somebody has replaced it. Scaling and a rollback do not count.</exception>
    public async Task CheckLatestAsync(ulong jobModifyIndex)
    {
        if (await FindSuccessorAsync(jobModifyIndex).ConfigureAwait(false) is { } successor)
            throw new DeployException($"{successor} meanwhile, so the version of this command does not run.");
    }

    private async Task<string?> FindSuccessorAsync(ulong jobModifyIndex)
    {
        if (await target.FindJobAsync(target.JobId).ConfigureAwait(false) is not { } job) return $"Job \"{target.JobId}\" was removed";
        if (job.JobModifyIndex <= jobModifyIndex) return null;
        var history = await Jobs.FindVersionsAsync(target.JobId, target.Namespace, target.Cancellation).ConfigureAwait(false);
        var own = history?.Versions.FirstOrDefault(version => (ulong)version.JobModifyIndex == jobModifyIndex)?.ToJob();
        return await IsOvertakenAsync(own, job).ConfigureAwait(false) ? Describe(job, await ReadSubmissionAsync(job).ConfigureAwait(false)) : null;
    }

    private static string Describe(Job job, ApiSubmission submission) => Overtaking.Describe(job, submission.SubmittedBy, submission.Commit);

    private async Task<bool> IsOvertakenAsync(Job? before, Job now)
    {
        var deployments = await Jobs.ListDeploymentsAsync(target.JobId, target.Namespace, target.Cancellation).ConfigureAwait(false);
        return Overtaking.HasHappened(before, now, deployments.Select(deployment => ((ulong)deployment.JobVersion, deployment.StatusDescription)));
    }

    // Of two runs of CI that overlap, the one for the later commit must win, also if it finishes last.
    private async Task RefuseUnlessOlderAsync(Job job)
    {
        var submission = await ReadSubmissionAsync(job).ConfigureAwait(false);
        var happened = $"{Describe(job, submission)} while this command ran.";
        var canBeNewer = job.Stop != true && target.Options.Promotion is null;
        if (!canBeNewer || !await SourceOrigin.IsEarlierCommitAsync(target.Options.Folder, submission.Commit, target.Cancellation).ConfigureAwait(false))
        {
            var force = target.Options.Forces is null ? "" : " or use -force";
            throw new DeployException($"{happened} The job was not changed. To replace that version, run the command again{force}.");
        }

        note($"{happened} This commit is newer.");
    }

    private async Task<ApiSubmission> ReadSubmissionAsync(Job job) =>
        await Jobs.FindSubmissionAsync(target.JobId, (long)job.Version, target.Namespace, target.Cancellation).ConfigureAwait(false) ?? new();
}
