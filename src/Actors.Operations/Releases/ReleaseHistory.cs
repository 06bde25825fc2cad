using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Operations.Releases;

/// <summary>Keeps the record of a job's releases in step with its versions, however they were registered.</summary>
public static class ReleaseHistory
{
    /// <summary>How long marks and earlier secrets are kept.</summary>
    public static readonly TimeSpan KeptFor = BackupRules.KeptForChanges;

    private const int MostKept = 10;

    /// <summary>A deployment registers its job as soon as the marks are made.</summary>
    private static readonly TimeSpan NextWithin = TimeSpan.FromHours(6);

    /// <summary>Whether the job is gone, and no deployment is about to register it.</summary>
    public static bool IsOrphan(ReleaseRecord record, JobState? job, DateTimeOffset now) =>
        job is null && !(record.JobCreateIndex == 0 && now - record.Next?.At < NextWithin);

    /// <param name="secrets">The job's variables now.</param>
    public static ReleaseRecord Follow(ReleaseRecord record, RegionState state, JobState job, IReadOnlyList<SecretValues> secrets, DateTimeOffset now)
    {
        if (record.JobCreateIndex != job.Job.CreateIndex)
            record = Begin(record, job, secrets);
        foreach (var version in job.Versions.Where(version => !(version.Version <= record.SeenVersion) && version.Stop != true).Reverse().ToList())
            record = Add(record, job, version, secrets);
        if (now - record.Next?.At > NextWithin && job.RunningChange is null)
            record = record with { Next = null };
        var releases = record.Releases.Select(release => WithReports(release, state, job))
            .Select(release => release with { RemovedByRestoreAt = RestoredSchemas.FindRemoval(release, state, job, now) }).ToList();
        return record with { SeenVersion = job.Job.Version, Releases = [.. WithoutExpired(releases, secrets, now)] };
    }

    // The deployment that made the record has registered the job. Any other job was there before, and its present release is not watched.
    private static ReleaseRecord Begin(ReleaseRecord record, JobState job, IReadOnlyList<SecretValues> secrets)
    {
        if (record is { JobCreateIndex: 0, Next: not null })
            return record with { JobCreateIndex = job.Job.CreateIndex };
        var first = job.Versions.TakeWhile(version => JobDecisions.IsSameRelease(version, job.Job)).Last();
        var present = ReleaseOf(job, first, secrets) with { Verdict = ReleaseVerdict.None };
        return new ReleaseRecord(job.Id) { JobCreateIndex = job.Job.CreateIndex, SeenVersion = job.Job.Version, Releases = [present] };
    }

    private static ReleaseRecord Add(ReleaseRecord record, JobState job, Job version, IReadOnlyList<SecretValues> secrets)
    {
        var earlier = job.Versions.Where(other => other.Version < version.Version).ToList();
        if (earlier.Count > 0 && JobDecisions.IsSameRelease(earlier[0], version))
            return record;
        var migrations = JobSchema.Of(version).Select(change => change.Id).ToHashSet();
        var next = record.Next is { } announced && migrations.IsSupersetOf(announced.Migrations) ? announced : null;

        // A deployment that tries the migrations of a failed release again has marks of its own.
        var isReturn = next is not { Migrations.Count: > 0 } && earlier.Exists(other => JobDecisions.IsSameRelease(other, version));
        record = record.WithEach(WithoutWatch);
        if (isReturn && record.Latest is { } latest)
        {
            var sameCode = earlier.First(other => JobDecisions.IsSameRelease(other, version));
            var origin = NewerSchema.FindReleasesOf(sameCode, record, job).FirstOrDefault();
            var entry = ReleaseOf(job, version, []) with { Migrations = [], ReturnsTo = origin?.Version };
            entry = entry with { Commit = entry.Commit ?? origin?.Commit };
            return record.With(AfterReturn(latest, job, version)) with { Returns = [entry, .. record.Returns.Take(MostKept - 1)] };
        }

        var release = ReleaseOf(job, version, secrets) with { Marks = next?.Marks ?? [] };
        return record with { Releases = [release, .. record.Releases], Next = next is null ? record.Next : null };
    }

    private static JobRelease AfterReturn(JobRelease latest, JobState job, Job version)
    {
        if (job.FindVersion(latest.Version) is not { } own || !JobDecisions.IsSameRelease(own, version))
            return latest with { IsReplaced = true };

        // It runs again, and so do its migrations.
        return latest with { IsReplaced = false, IsUndone = false, Data = DataChoice.None, Applied = new Dictionary<string, bool>() };
    }

    private static JobRelease WithoutWatch(JobRelease release) =>
        release.Verdict == ReleaseVerdict.Pending ? release with { Verdict = ReleaseVerdict.None, Finding = "" } : release;

    private static JobRelease ReleaseOf(JobState job, Job version, IReadOnlyList<SecretValues> secrets)
    {
        var before = job.Versions.FirstOrDefault(other => other.Version < version.Version);
        return new JobRelease(version.Version, JobTransitions.SubmittedAt(version))
        {
            Commit = job.FindSubmission(version.Version)?.Commit,
            Migrations = before is null ? [] : JobSchema.Pending(before, version),
            Secrets = secrets,
            Verdict = ReleaseVerdict.Pending,
        };
    }

    // A task that applies migrations says at its end which ones it has applied.
    private static JobRelease WithReports(JobRelease release, RegionState state, JobState job)
    {
        if (release.Migrations.Count == 0 || job.FindVersion(release.Version) is not { } version)
            return release;
        var reports =
            from allocation in state.AllocationsOfJob(job.Id)
            where job.FindVersion(allocation.JobVersion) is { } its && allocation.JobVersion >= release.Version && JobDecisions.IsSameRelease(its, version)
            from task in version.GroupNamed(allocation.TaskGroup)?.Tasks ?? []
            from happened in allocation.TaskStates.GetValueOrDefault(task.Name)?.Events ?? []
            let report = happened.Details?.GetValueOrDefault(TaskEvent.AppliedMigrations)
            where report is not null
            from change in release.Migrations.Intersect(JobSchema.Migrations.Read(task.Meta))
            select (change.Id, IsApplied: report.Split(',').Contains(change.Id));
        var applied = release.Applied.ToDictionary();
        foreach (var (id, isApplied) in reports)
            applied[id] = isApplied || applied.GetValueOrDefault(id);
        return release with { Applied = applied };
    }

    // The values of a variable that was purged are erased here too.
    private static IEnumerable<JobRelease> WithoutExpired(List<JobRelease> releases, IReadOnlyList<SecretValues> secrets, DateTimeOffset now)
    {
        bool Exists(SecretValues values) => secrets.Any(current => current.Path == values.Path && current.CreateIndex == values.CreateIndex);
        foreach (var (index, release) in releases.Index())
        {
            // The data from before a breaking migration stays reachable for its days, however many releases follow.
            var guardsData = release.Marks.Count > 0 && release.Migrations.Any(change => change.Breaking is not null && !change.IsBuild());
            if (index >= MostKept && !guardsData) continue;
            var isExpired = index > 0 && now - releases[index - 1].At > KeptFor;
            if (index < 2 || !isExpired)
                yield return release with { Secrets = isExpired ? [] : [.. release.Secrets.Where(Exists)] };
        }
    }
}
