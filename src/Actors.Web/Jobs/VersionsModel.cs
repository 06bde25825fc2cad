using Actors.Contracts.Jobs;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Web.Jobs;

/// <summary>The versions of a job and a comparison of two of them.</summary>
/// <param name="From">The earlier version of the comparison; null if the job has only one version.</param>
public sealed record VersionsModel(JobHeadModel Head, IReadOnlyList<VersionRow> Versions, ulong? From, ulong To, IReadOnlyList<DiffRow> Differences, DateTimeOffset Now)
{
    /// <param name="from">The earlier version; null for the one before <paramref name="to"/>.</param>
    /// <param name="to">The later version; null for the current one.</param>
    public static VersionsModel Of(RegionState state, JobState job, ulong? from, ulong? to, DateTimeOffset now)
    {
        var versions = job.Versions.ToList();
        var later = versions.Find(v => v.Version == to) ?? versions[0];
        var earlier = versions.Find(v => v.Version == from) ?? versions.Find(v => v.Version < later.Version);
        return new VersionsModel(
            JobHeadModel.Of(state, job, "versions", now),
            [.. versions.Select((v, i) => VersionRow.Of(job, v, i + 1 < versions.Count ? versions[i + 1] : null, isCurrent: i == 0))],
            earlier?.Version,
            later.Version,
            earlier is null ? [] : DiffRow.Between(earlier, later),
            now);
    }
}

/// <param name="Changes">A summary of the changes from the previous version.</param>
public sealed record VersionRow(ulong Version, DateTimeOffset At, bool IsStable, bool IsCurrent, string Tag, string Changes, Origin Origin)
{
    private const int Named = 3;

    internal static VersionRow Of(JobState job, Job version, Job? before, bool isCurrent)
    {
        var rows = before is null ? [] : DiffRow.Between(before, version);
        var changes = before is null ? version.Version == 0 ? "First version" : "The previous version is no longer stored"
            : rows.Count == 0 ? "No change"
            : string.Join(", ", rows.Take(Named).Select(r => r.Place)) + (rows.Count > Named ? $" and {rows.Count - Named} more" : "");
        return new VersionRow(version.Version, JobTransitions.SubmittedAt(version), version.Stable == true, isCurrent, version.VersionTag?.Name ?? "", changes, Origin.Of(job, version));
    }
}
