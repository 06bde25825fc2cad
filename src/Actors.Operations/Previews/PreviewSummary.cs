using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Ingress;
using Actors.Operations.Health;
using Actors.Operations.Releases;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Previews;

namespace Actors.Operations.Previews;

public enum PreviewStatus
{
    Deploying,
    Running,
    Idle,
    Unhealthy,
    Stopped,
    Removing,
}

/// <summary>A row in the list of previews.</summary>
/// <param name="Commit">The hash and subject, or "".</param>
public sealed record PreviewSummary(JobId Job, string Name, PreviewStatus Status, IReadOnlyList<string> Urls, string Commit, DateTimeOffset ExpiresAt)
{
    public static IEnumerable<PreviewSummary> In(RegionState state, string jobNamespace) =>
        from job in state.JobsOfNamespace(jobNamespace)
        let name = state.PreviewPolicyOf(jobNamespace)?.NameOf(job.Id.Id)
        where name is not null && job.Expiry is not null
        orderby job.Expiry!.At descending
        select new PreviewSummary(job.Id, name, StatusOf(state, job), UrlsOf(state, job.Job), CommitOf(job), job.Expiry!.At);

    /// <summary>For a preview, its own row. For another job, the previews of its application.</summary>
    public static IEnumerable<PreviewSummary> RelatedTo(RegionState state, JobId job)
    {
        if (state.HoldsPreviews(job.Namespace)) return In(state, job.Namespace).Where(preview => preview.Job == job);
        var homes = PreviewNamespaces.All(state).Where(home => home.Previews!.Application == job.Id || home.Previews.DataFrom == job);
        return homes.SelectMany(home => In(state, home.Name));
    }

    private static PreviewStatus StatusOf(RegionState state, JobState job)
    {
        if (job.RunningChange?.Kind == AppChangeKind.Remove) return PreviewStatus.Removing;
        if (job.Job.Stop == true) return PreviewStatus.Stopped;
        if (job.RunningChange is not null) return PreviewStatus.Deploying;
        if (state.LatestDeployment(job.Id) is { Active: true }) return HasCrashed(state, job) ? PreviewStatus.Unhealthy : PreviewStatus.Deploying;
        var lacksInstances = ServiceHealth.Of(state, job.Job, now: null).Any(health => health.Healthy.Count < health.Wanted);
        if (lacksInstances || PreviewSeeding.IsPending(job.Job) || FailedVersions.HasFailed(state, job, job.Job.Version)) return PreviewStatus.Unhealthy;
        if (job.Job.TaskGroups.Any(group => group.Count == 0 && ScaledCounts.MaySleep(group))) return PreviewStatus.Idle;
        return job.Job.TaskGroups.All(group => group.Count == 0) ? PreviewStatus.Stopped : PreviewStatus.Running;
    }

    // The previous version may still be healthy.
    private static bool HasCrashed(RegionState state, JobState job)
    {
        var newest = state.AllocationsOfJob(job.Id).Where(allocation => allocation.JobVersion == job.Job.Version && allocation.NextAllocation is null);
        var unproven = newest.Where(allocation => allocation.Health?.Healthy != true);
        return unproven.SelectMany(allocation => allocation.TaskStates.Values).Any(task => task.Failed || task.Restarts > 0);
    }

    private static List<string> UrlsOf(RegionState state, Job job)
    {
        var ports = IngressPorts.Of(state.Nodes.FirstOrDefault(node => node.Status == NodeStatus.Ready));
        var addresses = AddressCheck.AddressesOf(job with { Stop = false }).OrderBy(address => address.Path.Length);
        return [.. addresses.Select(address => address.On(ports).ToString())];
    }

    // A version that only scales has no submission.
    private static string CommitOf(JobState job) =>
        job.Versions.Select(version => job.FindSubmission(version.Version)).FirstOrDefault(submission => submission is not null)?.Commit ?? "";
}
