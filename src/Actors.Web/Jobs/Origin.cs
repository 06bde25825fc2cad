using Actors.Contracts.Jobs;
using Actors.State.Images;
using Actors.State.Jobs;

namespace Actors.Web.Jobs;

/// <summary>Images, commit and author of a job version.</summary>
/// <param name="Images">Its container images.</param>
/// <param name="Commit">The commit and its subject, or "".</param>
/// <param name="By">Who deployed it, or "".</param>
/// <param name="At">When it was registered.</param>
public sealed record Origin(IReadOnlyList<string> Images, string Commit, string By, DateTimeOffset At)
{
    public bool Any => Images.Count > 0 || Commit.Length > 0 || By.Length > 0;

    internal static Origin Of(JobState job, Job version)
    {
        // A changed count is a version without a submission.
        version = job.Versions.SkipWhile(later => later.Version > version.Version)
            .TakeWhile(same => JobDecisions.DiffersInCountsOnly(version, same))
            .FirstOrDefault(same => job.FindSubmission(same.Version) is not null, version);
        var submission = job.FindSubmission(version.Version);
        return new Origin(ImageUse.ShownImagesOf(version), submission?.Commit ?? "", submission?.SubmittedBy ?? "", JobTransitions.SubmittedAt(version));
    }
}
