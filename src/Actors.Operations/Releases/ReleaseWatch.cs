using System.Globalization;
using System.Text.Json.Serialization;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Operations.Changes;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Operations.Releases;

/// <summary>What went through the ingress to one service in some time.</summary>
public readonly record struct RequestCount(long Requests, long Errors)
{
    [JsonIgnore]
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

/// <summary>Decides whether a release fails its users, by comparing its errors with those of the last good one.</summary>
public static class ReleaseWatch
{
    public static readonly TimeSpan Duration = TimeSpan.FromMinutes(10);

    /// <summary>The time before a deployment with which it is compared.</summary>
    public static readonly TimeSpan Baseline = TimeSpan.FromMinutes(30);

    private const int FewestErrors = 5;
    private const double Factor = 3;
    private const double Margin = 0.05;

    /// <summary>From this share of errors on, a release fails whatever came before it.</summary>
    private const double UnacceptableShare = 0.5;

    /// <summary>
    /// The errors of an outage arrive before the failed checks and heartbeats that explain them. It also spans one whole round of counts after the next.
    /// </summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(25);

    /// <summary>An outage that becomes known so soon after the first errors may have caused them.</summary>
    private static readonly TimeSpan LateOutage = TimeSpan.FromMinutes(5);

    /// <summary>After an outage, a database and its clients start again.</summary>
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromMinutes(1);

    /// <summary>A release that cannot be watched for so long stays without a verdict.</summary>
    private static readonly TimeSpan LongestDoubt = TimeSpan.FromHours(1);

    private static readonly UndoChoice PlainUndo = new(DataChoice.None, Secrets: false);

    // Three times a third could never be reached, so it is also enough to lose half of the requests that succeeded.
    public static bool IsWorse(RequestCount before, RequestCount after)
    {
        var limit = Math.Min(Factor * before.ErrorShare, (1 + before.ErrorShare) / 2) + Margin;
        return after.Errors >= FewestErrors && after.ErrorShare >= limit;
    }

    /// <summary>The words with which the finding of a failing release begins.</summary>
    public static string HeadlineOf(JobRelease release) => $"Version {release.Version} fails its users: ";

    /// <summary>Looks at the code that a job has now, however it came there.</summary>
    /// <param name="record">In step with the job.</param>
    /// <param name="leaderSince">When this leader began to watch. Nobody has seen what worked during the election.</param>
    /// <returns>The record afterwards, and the undo that must begin, if any.</returns>
    public static (ReleaseRecord Record, UndoOrder? Rollback) Look(
        ReleaseRecord record, RegionState state, JobState job, IJobTraffic traffic, DateTimeOffset now, DateTimeOffset? leaderSince = null)
    {
        if (record.Current is { Verdict: ReleaseVerdict.Failing } judged && NeedsNewVerdict(judged, state, job, traffic, now))
            return (record.With(judged with { Verdict = ReleaseVerdict.Pending, Finding = "", WatchedFrom = null, FailingSince = null, Disturbance = null }), null);
        if (record.Current is not { Verdict: ReleaseVerdict.Pending } release || job.RunningChange?.Kind == AppChangeKind.Undo)
            return (record, null);
        if (job.Job.Stop == true)
            return (record.With(release with { Verdict = ReleaseVerdict.None, Finding = "" }), null);
        release = release with { Baseline = release.WatchedFrom is null ? FindBaseline(record, traffic) : release.Baseline };
        release = KeepWindow(release, state, job, traffic, now, leaderSince);
        if (release.WatchedFrom is not { } from || from == now)
            return (record.With(release), null);

        var before = release.Baseline ?? FindBaseline(record, traffic);
        var after = traffic.Count(from, now);
        var comparisons = after.Keys.Order(StringComparer.Ordinal).Select(name => new Comparison(name, before.GetValueOrDefault(name), after[name])).ToList();
        var failing = comparisons.Find(found => IsWorse(found.Before, found.After)) ?? comparisons.Find(found => IsUnacceptable(found.After));
        release = release with { FailingSince = failing is null ? null : release.FailingSince ?? now };
        if (failing is null)
            return (record.With(now - from < Duration ? release : Conclude(release, after.Values)), null);
        if (now - release.FailingSince < Patience || job.RunningChange is not null)
            return (record.With(release), null);

        // Counts arrive late, so the first ones can have the errors of the rollout and of the version before.
        var recent = traffic.Count(release.FailingSince!.Value, now).GetValueOrDefault(failing.Service);
        if (HasRecovered(failing, recent))
            return (record.With(release with { WatchedFrom = release.FailingSince, FailingSince = null }), null);
        return Fail(record.With(release), state, job, failing, now);
    }

    /// <summary>
    /// The versions that count as stable although they fail their users, so that a failed deployment would return to them. They stay so if no other
    /// version fits the database.
    /// </summary>
    public static IEnumerable<Job> FindFalselyStable(ReleaseRecord record, RegionState state, JobState job, DateTimeOffset now)
    {
        if (record.Current is not { HasFailed: true, IsReplaced: false }) return [];
        var plan = new UndoPlan(state, job, record, [], now);
        if (plan.LeftData is not null || plan.FindObstacle(PlainUndo) is not null) return [];
        return job.Versions.Where(version => version.Stable == true && JobDecisions.IsSameRelease(version, job.Job));
    }

    /// <summary>
    /// Begins, continues or discards the window whose requests are judged. Through all of it, the release has run alone and all that it relies on has worked.
    /// </summary>
    private static JobRelease KeepWindow(JobRelease release, RegionState state, JobState job, IJobTraffic traffic, DateTimeOffset now, DateTimeOffset? leaderSince)
    {
        var isWatched = release.WatchedFrom is not null;
        var isRolledOut = isWatched ? job.RunningChange is null or { Kind: AppChangeKind.Backup } : job.RunningChange is null && HasTakenOver(state, job, release);
        var unwatched = release with { WatchedFrom = null, FailingSince = null };
        if (!isRolledOut) return unwatched;
        if (FindDoubt(release, state, job, traffic, now) is { } doubt) return Suspend(unwatched, doubt, now);
        if (WasPaused(state, job, now)) return unwatched;
        if (release.WatchedFrom < leaderSince) return Suspend(unwatched, "the servers have elected a leader", now);
        if (release.Disturbance is null) return release with { WatchedFrom = release.WatchedFrom ?? now };

        var recoveredAt = release.RecoveredAt ?? now;
        if (now - recoveredAt < RecoveryTime) return unwatched with { RecoveredAt = recoveredAt };
        return unwatched with { WatchedFrom = now, Finding = "", Disturbance = null, DisturbedSince = null, RecoveredAt = null };
    }

    private static JobRelease Suspend(JobRelease release, string doubt, DateTimeOffset now)
    {
        release = release with { Disturbance = doubt, DisturbedSince = release.DisturbedSince ?? now, RecoveredAt = null };
        return now - release.DisturbedSince < LongestDoubt
            ? release with { Finding = $"Version {release.Version} is not judged yet: {doubt}." }
            : release with { Verdict = ReleaseVerdict.NotConfirmed, Finding = $"Version {release.Version} is not confirmed: {doubt}." };
    }

    private static string? FindDoubt(JobRelease release, RegionState state, JobState job, IJobTraffic traffic, DateTimeOffset now) =>
        traffic.SilentNode is { } silent ? $"node {silent} does not report its requests" : ReleaseEvidence.FindDoubt(state, job, VersionBefore(job, release), now);

    /// <summary>Whether Actors itself has recently stopped the job's services. A node that was cut off reports that only afterwards.</summary>
    private static bool WasPaused(RegionState state, JobState job, DateTimeOffset now)
    {
        var pauses = OperationsOf(state, job.Id).Where(operation => operation.HasStoppedWriters() || operation.IsSwitchover());
        if (pauses.Any(operation => now - (operation.EndedAt ?? now) < RecoveryTime)) return true;
        var events = state.AllocationsOfJob(job.Id).SelectMany(allocation => allocation.TaskStates.Values).SelectMany(task => task.Events);
        return events.Any(happened => IsStopByNode(happened) && (now - happened.At).Duration() < RecoveryTime);
    }

    private static bool IsStopByNode(TaskEvent happened) =>
        happened.Type == TaskEventTypes.LeaseExpired || happened.Details?.ContainsKey(TaskEvent.NodeRestart) == true;

    /// <summary>Whether a person has replaced data after the verdict on the present code. Then that may have been the cause.</summary>
    private static bool WasDataReplaced(JobRelease release, RegionState state, JobState job) => OperationsOf(state, job.Id)
        .Where(operation => operation.Problem is null && operation.EndedAt > release.WatchedFrom)
        .Any(operation => operation is { Kind: VolumeOperationKind.Restore or VolumeOperationKind.Import, ChangeId: null });

    // A release must serve well for a whole watch, because its broken page may be rarely asked for.
    private static bool HaveErrorsEnded(JobRelease release, IJobTraffic traffic, DateTimeOffset now)
    {
        if (now - release.FailingSince < Duration) return false;
        var recent = traffic.Count(now - Duration, now);
        if (recent.Any(service => service.Value.ErrorShare > (release.Baseline?.GetValueOrDefault(service.Key).ErrorShare ?? 0) + (Margin / Factor))) return false;
        return !recent.Values.Any(IsUnacceptable) && recent.Values.Sum(count => count.Requests) >= FewestErrors / Margin;
    }

    private static bool NeedsNewVerdict(JobRelease failing, RegionState state, JobState job, IJobTraffic traffic, DateTimeOffset now)
    {
        // Earlier releases of Actors gave verdicts without evidence.
        if (failing.Disturbance is not null) return true;
        var isRecent = now - failing.FailingSince < LateOutage && job.RunningChange is null;
        if (isRecent && (WasPaused(state, job, now) || FindDoubt(failing, state, job, traffic, now) is not null)) return true;
        return WasDataReplaced(failing, state, job) || HaveErrorsEnded(failing, traffic, now);
    }

    private static Job? VersionBefore(JobState job, JobRelease release) => job.Versions.FirstOrDefault(version => version.Version < release.Version);

    private static IEnumerable<VolumeOperation> OperationsOf(RegionState state, JobId job) =>
        from volume in state.Operator.HostVolumes.Values
        where volume.Namespace == job.Namespace && volume.Data is not null && state.UsersOf(volume).Any(user => user.Job.Id == job.Id)
        from operation in volume.Data!.Ended.Append(volume.Data.Operation).OfType<VolumeOperation>()
        select operation;

    // At the share that was seen, these requests would have had an error.
    private static bool HasRecovered(Comparison found, RequestCount recent) =>
        recent.Requests * found.After.ErrorShare >= 1 && recent.ErrorShare < found.Before.ErrorShare + Margin && recent.ErrorShare < UnacceptableShare;

    private static bool IsUnacceptable(RequestCount count) => count.Errors >= FewestErrors && count.ErrorShare >= UnacceptableShare;

    private static IReadOnlyDictionary<string, RequestCount> FindBaseline(ReleaseRecord record, IJobTraffic traffic)
    {
        var at = record.Current!.At;
        if (record.Timeline.ElementAtOrDefault(1) is not { } previous) return traffic.Count(at - Baseline, at);

        // Errors with which a team has lived for days are its normal ones.
        if (previous is { HasFailed: true, Baseline.Count: > 0 } && at - previous.At < ReleaseHistory.KeptFor) return previous.Baseline;
        var since = previous.WatchedFrom ?? previous.At;
        if (at - since >= Baseline) return traffic.Count(at - Baseline, at);
        var measured = traffic.Count(since, at);
        if (previous.Verdict == ReleaseVerdict.Confirmed || previous.Baseline is null) return measured;

        // Nobody knows whether a release was good that ran only for minutes.
        return measured.Concat(previous.Baseline).Where(service => service.Value.Requests > 0)
            .OrderBy(service => service.Value.ErrorShare).DistinctBy(service => service.Key).ToDictionary();
    }

    // An instance that was told to stop still has its open requests.
    private static bool HasTakenOver(RegionState state, JobState job, JobRelease release) =>
        state.LatestDeployment(job.Id) is { Status: DeploymentStatus.Successful } deployment && deployment.JobVersion >= release.Version
        && !state.AllocationsOfJob(job.Id).Any(allocation => allocation.JobVersion < release.Version && !allocation.ClientTerminal);

    private static JobRelease Conclude(JobRelease release, IEnumerable<RequestCount> services)
    {
        var all = services.Aggregate(default(RequestCount), (sum, count) => new RequestCount(sum.Requests + count.Requests, sum.Errors + count.Errors));
        return all.Requests == 0
            ? release with { Verdict = ReleaseVerdict.NotConfirmed, Finding = $"Version {release.Version} is not confirmed: it got no requests." }
            : release with { Verdict = ReleaseVerdict.Confirmed, Finding = $"Version {release.Version} is confirmed: {Describe(all)}." };
    }

    private static (ReleaseRecord, UndoOrder?) Fail(ReleaseRecord record, RegionState state, JobState job, Comparison found, DateTimeOffset now)
    {
        var release = record.Current! with { Verdict = ReleaseVerdict.Failing };
        var plan = new UndoPlan(state, job, record.With(release), [], now);
        var earlier = found.Before.Requests == 0 ? "there were none before" : $"{found.Before.Errors} of {found.Before.Requests} before";
        var rates = $"{Describe(found.After)} at service {found.Service}, and {earlier}.";
        if ((WhyOnlyAlert(record, job, plan, found) ?? plan.FindObstacle(PlainUndo)) is { } reason)
            return (record.With(release with { Finding = $"{HeadlineOf(release)}{rates} It was not rolled back. {reason}." }), null);
        var verdict = new RollbackVerdict(release.Version, $"Rolled back to version {plan.Target!.Version}: {rates}");
        return (record, plan.ToOrder(PlainUndo) with { Rollback = verdict });
    }

    private static string? WhyOnlyAlert(ReleaseRecord record, JobState job, UndoPlan plan, Comparison found)
    {
        var release = record.Current!;
        if (job.LatestChange is { Kind: AppChangeKind.Undo, Problem: not null } undo && undo.StartedAt >= release.FailingSince) return undo.Problem;

        // Otherwise one outage could lead back through all versions.
        var before = VersionBefore(job, release);
        var leadsFurther = plan.Target is not null && before is not null && !JobDecisions.IsSameRelease(before, plan.Target);
        if (release.Version != record.Latest!.Version && leadsFurther) return "It is itself a return to an earlier version";
        if (plan.Schema.IsBreaking) return $"{plan.Schema.Summary}, so the earlier version may fail too";
        if (plan.LeftData is not null) return "The earlier version lacks a volume of this one";
        if (found.Before.Requests == 0) return "There is nothing to compare it with";
        if (!IsWorse(found.Before, found.After)) return "The version before was no better";
        return record.RollsBack ? null : "For that, set rollback = true in deploy.hcl";
    }

    private static string Describe(RequestCount count) => string.Create(CultureInfo.InvariantCulture, $"{count.Errors} of {count.Requests} requests failed");

    private sealed record Comparison(string Service, RequestCount Before, RequestCount After);
}
