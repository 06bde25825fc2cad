using System.Globalization;
using Actors.Contracts.Deployments;
using Actors.Contracts.Nodes;
using Actors.Operations.Health;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Operations.Releases;

/// <summary>What went through the ingress to one service in some time.</summary>
public readonly record struct RequestCount(long Requests, long Errors)
{
    public double ErrorShare => Requests == 0 ? 0 : (double)Errors / Requests;
}

/// <summary>The traffic of a job's services.</summary>
public interface IJobTraffic
{
    /// <summary>The name of a node whose traffic is missing, or null.</summary>
    string? SilentNode { get; }

    /// <summary>By the name of the service.</summary>
    IReadOnlyDictionary<string, RequestCount> Count(DateTimeOffset from, DateTimeOffset until);
}

/// <summary>Decides whether a release fails its users, by comparing its errors with those before it.</summary>
public static class ReleaseWatch
{
    public static readonly TimeSpan Duration = TimeSpan.FromMinutes(10);

    /// <summary>The time before a deployment with which it is compared.</summary>
    public static readonly TimeSpan Baseline = TimeSpan.FromMinutes(30);

    private const int FewestErrors = 5;
    private const double Factor = 3;
    private const double Margin = 0.05;

    /// <summary>The errors of an outage arrive before the failed checks and heartbeats that explain them.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    public static bool IsWorse(RequestCount before, RequestCount after) =>
        after.Errors >= FewestErrors && after.ErrorShare >= (Factor * before.ErrorShare) + Margin;

    /// <summary>The record after a look at its latest release. It has an undo if that release must be rolled back.</summary>
    /// <param name="record">In step with the job.</param>
    public static ReleaseRecord Look(ReleaseRecord record, RegionState state, JobState job, IJobTraffic traffic, DateTimeOffset now)
    {
        if (record.Latest is not { Verdict: ReleaseVerdict.Pending } release || record.Undo is { IsRunning: true })
            return record;
        if (job.Job.Stop == true)
            return record.WithLatest(release with { Verdict = ReleaseVerdict.None });
        if (release.WatchedFrom is not { } from)
            return HasTakenOver(state, job, release) ? record.WithLatest(release with { WatchedFrom = now }) : record;

        var before = traffic.Count(release.At - Baseline, release.At);
        var after = traffic.Count(from, now);
        var failing = after.Keys.Where(name => IsWorse(before.GetValueOrDefault(name), after[name])).Order(StringComparer.Ordinal).FirstOrDefault();
        release = release with
        {
            Disturbance = release.Disturbance ?? FindDisturbance(state, job, release, traffic, now),
            FailingSince = failing is null ? null : release.FailingSince ?? now,
        };
        if (failing is null)
            return record.WithLatest(now - from < Duration ? release : Conclude(release, after.Values));
        if (now - release.FailingSince < Patience)
            return record.WithLatest(release);
        return Fail(record.WithLatest(release), state, job, new Comparison(failing, before.GetValueOrDefault(failing), after[failing]), now);
    }

    private static bool HasTakenOver(RegionState state, JobState job, JobRelease release) =>
        state.LatestDeployment(job.Id) is { Status: DeploymentStatus.Successful } deployment && deployment.JobVersion >= release.Version
        && !state.AllocationsOfJob(job.Id).Any(allocation => allocation.JobVersion < release.Version && !allocation.Terminal);

    // Groups that the release has changed may be down because of it.
    private static string? FindDisturbance(RegionState state, JobState job, JobRelease release, IJobTraffic traffic, DateTimeOffset now)
    {
        var lost = state.Nodes.FirstOrDefault(node =>
            node.Status is NodeStatus.Down or NodeStatus.Disconnected && node.StatusUpdatedAt >= release.At.ToUnixTimeSeconds());
        if ((lost?.Name ?? traffic.SilentNode) is { } name)
            return $"node {name} did not answer";
        var before = job.Versions.FirstOrDefault(version => version.Version < release.Version);
        bool IsUnchanged(string group) => before?.GroupNamed(group)?.Tasks == job.Job.GroupNamed(group)?.Tasks;

        // A new leader does not mark the machine of the previous one as down for minutes.
        var groups = ServiceHealth.Of(state, job.Job, now);
        if (groups.SelectMany(health => health.Causes).FirstOrDefault(cause => cause.Origin?.Node is not null) is { Origin.Node: var machine } fault)
            return fault.Kind == CauseKind.Disk ? $"the disk of node {machine} was full" : $"node {machine} did not answer";
        var down = groups.FirstOrDefault(health => health.Healthy.Count == 0 && IsUnchanged(health.Group));
        return down is null ? null : $"group {down.Group} was down";
    }

    private static JobRelease Conclude(JobRelease release, IEnumerable<RequestCount> services)
    {
        var all = services.Aggregate(default(RequestCount), (sum, count) => new RequestCount(sum.Requests + count.Requests, sum.Errors + count.Errors));
        return all.Requests == 0
            ? release with { Verdict = ReleaseVerdict.NotConfirmed, Finding = $"Version {release.Version} is not confirmed: it got no requests." }
            : release with { Verdict = ReleaseVerdict.Confirmed, Finding = $"Version {release.Version} is confirmed: {Describe(all)}." };
    }

    private static ReleaseRecord Fail(ReleaseRecord record, RegionState state, JobState job, Comparison found, DateTimeOffset now)
    {
        var release = record.Latest!;
        var plan = new UndoPlan(state, job, record, [], now);
        var choice = new UndoChoice(DataChoice.None, Secrets: false);
        var earlier = found.Before.Requests == 0 ? "there were none before" : $"{found.Before.Errors} of {found.Before.Requests} before";
        var rates = $"{Describe(found.After)} at service {found.Service}, and {earlier}.";
        if ((WhyOnlyAlert(record, plan, found) ?? plan.FindObstacle(choice)) is { } reason)
        {
            var finding = $"Version {release.Version} fails its users: {rates} It was not rolled back. {reason}.";
            return record.WithLatest(release with { Verdict = ReleaseVerdict.Failing, Finding = finding });
        }

        var rolledBack = release with { Verdict = ReleaseVerdict.RolledBack, Finding = $"Rolled back to version {plan.Target!.Version}: {rates}" };
        return record.WithLatest(rolledBack) with { Undo = plan.ToOrder(choice) };
    }

    private static string? WhyOnlyAlert(ReleaseRecord record, UndoPlan plan, Comparison found)
    {
        if (plan.Schema.IsBreaking) return $"{plan.Schema.Summary}, so the earlier version may fail too";
        if (plan.Release.Disturbance is { } disturbance) return $"The cause may be another one: {disturbance}";
        if (found.Before.Requests == 0) return "There is nothing to compare it with";
        return record.RollsBack ? null : "For that, set rollback = true in deploy.hcl";
    }

    private static string Describe(RequestCount count) => string.Create(CultureInfo.InvariantCulture, $"{count.Errors} of {count.Requests} requests failed");

    private sealed record Comparison(string Service, RequestCount Before, RequestCount After);
}
