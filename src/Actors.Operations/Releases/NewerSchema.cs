using Actors.Contracts.Jobs;
using Actors.Contracts.Text;
using Actors.State.Jobs;

namespace Actors.Operations.Releases;

/// <summary>The migrations that the databases of a job have, and that one of its versions does not know.</summary>
/// <param name="IsCertain">A task has reported each of them as applied.</param>
/// <param name="Origin">The release whose marks have the data without them, or null.</param>
public sealed record NewerSchema(IReadOnlyList<SchemaChange> Changes, bool IsCertain, JobRelease? Origin)
{
    private const int Named = 4;

    public bool IsBreaking => Changes.Any(change => change.Breaking is not null);

    /// <summary>Such as <c>AddNote and RenameText (runs SQL) were applied</c>. Breaking ones come first.</summary>
    public string Summary
    {
        get
        {
            var names = string.Join(", ", Changes.OrderBy(change => change.Breaking is null).Take(Named));
            var more = Changes.Count > Named ? $" and {Changes.Count - Named} more" : "";
            var verb = Changes.Count == 1 ? "was" : "were";
            return $"{names}{more} {(IsCertain ? verb : "may have been")} applied";
        }
    }

    public static NewerSchema Than(Job version, ReleaseRecord record, JobState job)
    {
        var known = JobSchema.Of(version).Select(change => change.Id).ToHashSet();
        var own = FindReleasesOf(version, record, job);

        // Returns in older records name no release. Then the last one whose migrations the version names stands for it.
        if (own.Count == 0) own.AddRange(record.Releases.Where(IsNamed).Take(1));
        var outstanding = (
            from release in record.Releases.Reverse()
            where release.Data == DataChoice.None || (release.Data == DataChoice.Keep && release.Version == record.Latest!.Version)
            where release.RemovedByRestoreAt is null
            from change in release.Migrations
            where !known.Contains(change.Id) || WasOnlyNamed(release, change)
            where release.Applied.GetValueOrDefault(change.Id, !IsOvercome(release))
            where !IsBuiltUpon(release, change)
            select (Release: release, Change: change)).ToList();

        // The record keeps only the latest releases.
        var recorded = record.Releases.SelectMany(release => release.Migrations).Select(change => change.Id);
        var earlier = JobSchema.Added(version, job.Job).ExceptBy(recorded, change => change.Id).ToList();

        // What only adds can stay, so the data need not go back further than to the first breaking change.
        var origin = outstanding.Find(found => found.Change.Breaking is not null).Release ?? outstanding.LastOrDefault().Release;
        var isCertain = outstanding.TrueForAll(found => found.Release.Applied.ContainsKey(found.Change.Id));
        return new NewerSchema([.. earlier.Concat(outstanding.Select(found => found.Change)).DistinctBy(change => change.Id)], isCertain, origin);

        bool IsNamed(JobRelease release) =>
            release.Version <= version.Version && release.Migrations.Count > 0 && release.Migrations.All(change => known.Contains(change.Id));

        // The version had this migration in its image, but only a later release applied it.
        bool WasOnlyNamed(JobRelease release, SchemaChange change)
        {
            var isLater = own.Count > 0 && own.TrueForAll(earlier => earlier.Version < release.Version);
            return isLater && !JobSchema.HasHook(version) && release.Applied.GetValueOrDefault(change.Id);
        }

        // A version names neither earlier builds nor squashed migrations. An undo must not take away the data on which it has worked.
        bool IsBuiltUpon(JobRelease release, SchemaChange change) =>
            (change.IsBuild() && own.Count > 0 && own.TrueForAll(later => later.Version > release.Version))
            || own.Exists(later => later.Version > release.Version && later.Version < record.Latest!.Version && WasHealthy(later));

        // Nobody knows what a failed program has applied. Once a later release is healthy, that doubt must not cost more data.
        bool IsOvercome(JobRelease release) => !WasHealthy(release) && record.Releases.Any(later => later.Version > release.Version && WasHealthy(later));

        bool WasHealthy(JobRelease release) => job.FindVersion(release.Version)?.Stable == true || release.WatchedFrom is not null;
    }

    /// <summary>Says whether a version fits the databases, and what helps if it does not; null: they are not newer.</summary>
    public static string? Describe(Job version, ReleaseRecord record, JobState job)
    {
        var newer = Than(version, record, job);
        if (newer.Changes.Count == 0)
            return null;
        var found = $"The database is newer than version {version.Version}: {newer.Summary}.";
        if (!newer.IsBreaking)
            return $"{found} That only adds to the schema, so this version is compatible.";
        return newer.Origin is { Marks.Count: > 0 }
            ? $"{found} This version may fail on it. To restore the data too: pbm undo -data {ShellWord.InNamespace(job.Id.Namespace, job.Id.Id)}"
            : $"{found} This version may fail on it. No backup was made for that release: deploy a compatible version, or restore the database.";
    }

    /// <summary>Why a version must not follow the job's present one without a choice about the data, or null.</summary>
    /// <param name="readRecord">Returns null if the record cannot be read. Every migration then counts as applied.</param>
    public static string? WhyUnfit(JobState job, Job next, Func<ReleaseRecord?> readRecord)
    {
        var dropped = JobSchema.FindDropped(job.Job, next).Except(JobSchema.KeptMigrations.Read(next.Meta)).ToList();
        if (dropped.Count == 0) return null;
        var all = readRecord() is { } record ? Than(next, record, job) : new NewerSchema(JobSchema.Added(next, job.Job), IsCertain: false, Origin: null);
        var newer = all with { Changes = [.. all.Changes.Where(change => dropped.Contains(change.Id))] };
        if (newer.Changes.Count == 0) return null;

        var restore = newer.Origin is { Marks.Count: > 0 } ? "To return the data to before that, use -data. " : "";
        var keep = AppJobs.OriginOf(next) == AppOrigin.Aspire
            ? $"To deploy it on the present data, set {JobSchema.KeepVariable}=true. To go back with the data: pbm undo -data"
            : $"{restore}To keep the present data, use -keep-data. Both are options of \"pbm up\" and \"pbm undo\".";
        return $"The database is newer than this version, which may fail on it: {newer.Summary}. Nothing was changed. {keep}";
    }

    /// <summary>The releases that have brought the code of a version. A return stands for the release that it brought back.</summary>
    internal static List<JobRelease> FindReleasesOf(Job version, ReleaseRecord record, JobState job) =>
    [
        .. from same in job.Versions
           where same.Version <= version.Version && JobDecisions.IsSameRelease(same, version)
           let entry = record.Timeline.FirstOrDefault(candidate => candidate.Version <= same.Version)
           from release in record.Releases
           where release.Version == (entry?.ReturnsTo ?? entry?.Version)
           select release,
    ];
}
