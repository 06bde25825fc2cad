using Actors.Contracts.Csi;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;

namespace Actors.State.Jobs;

/// <summary>Keeps a second instance away from the files of a database. Two servers on one directory lose rows that they have acknowledged.</summary>
public static class SingleWriters
{
    /// <summary>Why a group may have only one instance, as a sentence; null: it may have several.</summary>
    public static string? DescribeLimit(RegionState region, Job job, TaskGroup group) => FindVolume(region, job, group) is { } volume
        ? $"Group \"{group.Name}\" is the single writer of volume {volume}: a second instance would damage its data."
        : null;

    /// <summary>Why a second instance of a group could not start, as a sentence. Null if its CSI volumes allow one.</summary>
    internal static string? DescribeCsiLimit(TaskGroup group)
    {
        var held = group.Volumes.Values.FirstOrDefault(request => IsExclusiveCsiVolume(request) && !request.PerAlloc);
        return held is null ? null : $"Only one instance of group \"{group.Name}\" can have volume {held.Source} with the access mode {held.AccessMode}.";
    }

    /// <summary>Why a job cannot be registered, or null.</summary>
    internal static string? FindProblem(RegionState region, Job job)
    {
        foreach (var group in job.TaskGroups)
        {
            if (group.Update?.Canary > 0 && group.Volumes.Values.FirstOrDefault(IsExclusiveCsiVolume) is { } held)
                return $"A canary of group \"{group.Name}\" would wait for volume {held.Source}, which the old version keeps. Set canary to 0 in its update block";
            if (FindRemedy(group) is { } remedy && DescribeLimit(region, job, group) is { } limit)
                return $"{limit} {remedy}. If its program can share files, add to the group: meta {{ {VolumeWriters.MetaKey} = false }}";
        }

        return null;
    }

    /// <summary>A version within the limits. Earlier versions and their counts may be from a release that had none.</summary>
    internal static Job Limit(RegionState region, Job job)
    {
        return job.TaskGroups.Any(IsBeyondLimit) ? job with { TaskGroups = job.TaskGroups.Map(group => IsBeyondLimit(group) ? Limit(group) : group) } : job;

        bool IsBeyondLimit(TaskGroup group) => FindRemedy(group) is not null && FindVolume(region, job, group) is not null;
    }

    private static bool IsExclusiveCsiVolume(VolumeRequest request) => request.IsCsi() && CsiAccess.Of(request) is var access && access.ConflictsWith(access);

    private static TaskGroup Limit(TaskGroup group) => group with
    {
        Count = Math.Min(group.Count ?? 1, 1),
        Update = group.Update is { Canary: > 0 } update ? update with { Canary = 0, AutoPromote = false } : group.Update,
        Scaling = group.Scaling is { Max: > 1 } scaling ? scaling with { Min = Math.Min(scaling.Min ?? 1, 1), Max = 1 } : group.Scaling,
    };

    private static string? FindRemedy(TaskGroup group) => group switch
    {
        { Count: > 1 } => "Set its count to 1",
        { Scaling.Max: > 1 } => "Set the maximum of its scaling to 1",
        { Update.Canary: > 0 } => "Set canary to 0 in its update block",
        _ => null,
    };

    // Without the mark, each instance of a database may be meant for a volume of its own, on another node.
    private static string? FindVolume(RegionState region, Job job, TaskGroup group)
    {
        var writes = VolumeWriters.WritesOf(group);
        if (VolumeWriters.MarkOf(group) is { } isSingle) return isSingle ? writes.FirstOrDefault()?.Request.Source : null;
        if (VolumeWriters.HasDistinctHosts(job, group)) return null;
        return writes.Where(write => write.Writer != ImageKind.Other).Select(write => write.Request.Source).FirstOrDefault(IsOnlyOfItsName);

        bool IsOnlyOfItsName(string name) => region.Operator.HostVolumes.Values.Count(volume => volume.Name == name && volume.Namespace == job.Namespace) == 1;
    }
}
