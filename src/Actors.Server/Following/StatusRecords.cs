using Actors.Server.Variables;
using Actors.State;

namespace Actors.Server.Following;

/// <summary>
/// Stores the status of a source in two records: the whole status, and what has changed since it was written. The status changes with each job, and writing
/// all of it each time took 180 KB of log per job in a folder of 500. Each step writes only one of the records, so readers never see half of it.
/// </summary>
public static class StatusRecords
{
    /// <summary>The status of a folder with fewer jobs is always written whole.</summary>
    private const int FewJobs = 16;

    /// <summary>The record of the changes: a status with only the jobs that differ from the whole one of the same <see cref="FollowStatus.Revision"/>.</summary>
    public static RecordKey<FollowStatus> ChangesKey(string name) => new($"follow-changes/{name}", FollowJson.Default.FollowStatus);

    /// <exception cref="KeyringException">This server cannot decrypt the records.</exception>
    public static FollowStatus? Find(RegionRecords records, RegionState state, string name)
    {
        var whole = records.Find(state, Followed.StatusKey(name));
        if (whole?.Revision is null || records.Find(state, ChangesKey(name)) is not { } changes || changes.Revision != whole.Revision)
            return whole;
        var changed = changes.Jobs.ToDictionary(job => job.Id);
        return changes with { Jobs = [.. whole.Jobs.Select(job => changed.GetValueOrDefault(job.Id, job))] };
    }

    /// <inheritdoc cref="RegionRecords.TryWriteAsync"/>
    public static Task<bool> TryWriteAsync(RegionRecords records, RegionState read, string name, FollowStatus status, CancellationToken cancellationToken)
    {
        if (status.Jobs.Count < FewJobs)
            return records.TryWriteAsync(read, Followed.StatusKey(name), status with { Revision = null }, cancellationToken);
        return records.Find(read, Followed.StatusKey(name)) is { } whole && FindChanges(whole, status) is { } changes
            ? records.TryWriteAsync(read, ChangesKey(name), changes, cancellationToken)
            : records.TryWriteAsync(read, Followed.StatusKey(name), status with { Revision = Guid.NewGuid().ToString("N") }, cancellationToken);
    }

    /// <returns>Null: the whole status must be written.</returns>
    private static FollowStatus? FindChanges(FollowStatus whole, FollowStatus status)
    {
        if (whole.Revision is null || whole.SourceId != status.SourceId || !whole.Jobs.Select(job => job.Id).SequenceEqual(status.Jobs.Select(job => job.Id)))
            return null;
        var changed = status.Jobs.Where((job, index) => job != whole.Jobs[index]).ToList();

        // With n jobs and up to k changes, a step writes k/2 + n/k jobs on average. That is least at k² = 2n.
        return changed.Count * changed.Count <= 2 * status.Jobs.Count ? status with { Revision = whole.Revision, Jobs = changed } : null;
    }
}
