using System.Net;
using System.Text.Json;
using Actors.Cli.CommandLine;
using Actors.Cli.Commands.Jobs;
using Actors.Cli.Http;
using Actors.Contracts.Jobs;
using Actors.Deploy.Jobs;
using Actors.State.Jobs;

namespace Actors.Cli.Commands.Deploy;

/// <summary>Keeps <c>pbm up</c> from replacing a version that somebody deployed after the command began.</summary>
/// <param name="folder">The application's folder.</param>
internal sealed class VersionGuard(Invocation invocation, ApiClient api, string id, string place, string folder)
{
    private Job? _known;
    private bool _isOn;

    /// <summary>The job that the region had when it was last asked, also a stopped one; null: none, or the token may not read it.</summary>
    public Job? Known => _known;

    private string Path => $"/v1/job/{Uri.EscapeDataString(id)}";

    /// <summary>Notes the version that the region has before the build.</summary>
    public static async Task<VersionGuard> BeginAsync(Invocation invocation, ApiClient api, string id, string place, string folder)
    {
        var guard = new VersionGuard(invocation, api, id, place, folder);
        try
        {
            (guard._known, guard._isOn) = (await guard.ReadJobAsync().ConfigureAwait(false), !invocation.Flags.IsOn("force"));
        }
        catch (ApiException e) when (e.Status == HttpStatusCode.Forbidden)
        {
            // A token may submit jobs without reading them.
        }

        return guard;
    }

    /// <exception cref="CommandFailedException">The job has a version that must not be replaced.</exception>
    public async Task CheckAsync()
    {
        if (!_isOn) return;
        var job = await ReadJobAsync().ConfigureAwait(false);
        if (job is not null && await IsOvertakenAsync(_known, job).ConfigureAwait(false)) await RefuseUnlessOlderAsync(job).ConfigureAwait(false);
        _known = job;
    }

    /// <summary>Registers the job, unless it was overtaken.</summary>
    /// <exception cref="CommandFailedException">The job has a version that must not be replaced.</exception>
    public async Task<ApiChange> RegisterAsync(LoadedJob loaded, SourceOrigin origin)
    {
        while (true)
        {
            var expected = _known?.JobModifyIndex ?? 0;
            try
            {
                return (await JobRegistration.SendAsync(api, loaded, origin, [("namespace", place)], Enforce, invocation.Cancellation).ConfigureAwait(false))
                    .As<ApiChange>();
            }
            catch (ApiException e) when (e.Body.Contains(JobDecisions.EnforceIndexPrefix, StringComparison.Ordinal))
            {
                await CheckAsync().ConfigureAwait(false);
                if ((_known?.JobModifyIndex ?? 0) == expected) throw;
            }

            void Enforce(Utf8JsonWriter writer)
            {
                writer.WriteBoolean("EnforceIndex", _isOn);
                writer.WriteNumber("JobModifyIndex", expected);
            }
        }
    }

    /// <summary>Says who has replaced a version; null: it is still the latest, or was only scaled or rolled back.</summary>
    /// <param name="jobModifyIndex">That of the version.</param>
    public async Task<string?> FindSuccessorAsync(ulong jobModifyIndex)
    {
        if (await ReadJobAsync().ConfigureAwait(false) is not { } job) return $"Job \"{id}\" was removed";
        if (job.JobModifyIndex <= jobModifyIndex) return null;
        var versions = await JobStatusCommand.PartAsync(invocation, api, Path, place, "versions").ConfigureAwait(false);
        var own = versions.As<ApiJobVersions>().Versions
            .Where(version => (ulong)version.JobModifyIndex == jobModifyIndex)
            .Select(version => version.Json.Deserialize(JobJson.Default.Job));
        return await IsOvertakenAsync(own.FirstOrDefault(), job).ConfigureAwait(false) ? Describe(job, await ReadSubmissionAsync(job).ConfigureAwait(false)) : null;
    }

    private static string Describe(Job job, ApiSubmission submission) => Overtaking.Describe(job, submission.SubmittedBy, submission.Commit);

    private async Task<bool> IsOvertakenAsync(Job? before, Job now)
    {
        var deployments = (await api.GetAsync($"{Path}/deployments", invocation.Cancellation, ("namespace", place)).ConfigureAwait(false))
            .AsList<ApiDeployment>();
        return Overtaking.HasHappened(before, now, deployments.Select(deployment => ((ulong)deployment.JobVersion, deployment.StatusDescription)));
    }

    // Of two runs of CI that overlap, the one for the later commit must win, also if it finishes last.
    private async Task RefuseUnlessOlderAsync(Job job)
    {
        var submission = await ReadSubmissionAsync(job).ConfigureAwait(false);
        var happened = $"{Describe(job, submission)} while this command ran.";
        if (job.Stop == true || !await SourceOrigin.IsEarlierCommitAsync(folder, submission.Commit, invocation.Cancellation).ConfigureAwait(false))
            throw new CommandFailedException($"{happened} The job was not changed. To replace that version, run the command again or use -force.");
        UpSteps.Note(invocation.Cli, $"{happened} This commit is newer.");
    }

    private async Task<ApiSubmission> ReadSubmissionAsync(Job job)
    {
        var answer = await JobStatusCommand.PartAsync(invocation, api, Path, place, "submission", ("version", $"{job.Version}")).ConfigureAwait(false);
        return answer.As<ApiSubmission>();
    }

    private async Task<Job?> ReadJobAsync()
    {
        try
        {
            return (await api.GetAsync(Path, invocation.Cancellation, ("namespace", place)).ConfigureAwait(false)).Body.Deserialize(JobJson.Default.Job);
        }
        catch (ApiException e) when (e.Status == HttpStatusCode.NotFound)
        {
            return null;
        }
    }
}
