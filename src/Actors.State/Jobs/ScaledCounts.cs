using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;

namespace Actors.State.Jobs;

/// <summary>Decides between the count in a job's file and the count that the region's scaler has set.</summary>
public static class ScaledCounts
{
    private const string MarkKey = "actors.scaler";

    /// <summary>The metadata of the scaler's own events.</summary>
    public static EquatableMap<ConfigValue> Mark { get; } = new[] { KeyValuePair.Create(MarkKey, ConfigValue.True) }.ToEquatableMap();

    public static bool IsAutomatic(ScalingEvent scaling) => scaling.Meta?.ContainsKey(MarkKey) == true;

    public static bool HasPolicy(TaskGroup group) => group.Scaling is { Enabled: not false } scaling && scaling.Policy.ContainsKey("check");

    /// <summary>The region's scaler may stop all instances of the group, and start one when it is needed.</summary>
    public static bool MaySleep(TaskGroup group) => HasPolicy(group) && group.Scaling is { Min: 0, Max: not 0 };

    /// <summary>A release without a scaler registered the policy, and nobody has changed it since.</summary>
    public static bool IsInherited(JobState job, string group) => job.SubmittedCounts?.ContainsKey(group) != true;

    /// <summary>A submitted job with the current count of each scaled group whose count in the file is the same as last time.</summary>
    internal static Job KeepUnlessEdited(JobState current, Job submitted) =>
        Keep(current, submitted, group => IsInherited(current, group.Name) || current.SubmittedCounts![group.Name] == group.Count);

    /// <summary>An earlier version with the current counts of scaled groups. Its own were for the load of its time.</summary>
    public static Job Keep(JobState current, Job earlier) => Keep(current, earlier, _ => true);

    /// <summary>The next value of <see cref="JobState.SubmittedCounts"/>; null: as before.</summary>
    internal static EquatableMap<int>? Remember(JobState? current, Job submitted)
    {
        if (current?.SubmittedCounts is null && !submitted.TaskGroups.Any(HasPolicy)) return null;
        var counts = new Dictionary<string, int>();
        foreach (var group in submitted.TaskGroups.Where(HasPolicy))
        {
            var before = current?.Job.GroupNamed(group.Name);
            var wasKnown = current is not null && !IsInherited(current, group.Name);
            if (!wasKnown && before is not null && HasPolicy(before) && before.Scaling!.Policy.Equals(group.Scaling!.Policy) && !WasScaled(current!, group)) continue;

            // Tools that read a job and submit it again send the current count, not that of the file.
            counts[group.Name] = wasKnown && before?.Count == group.Count ? current!.SubmittedCounts![group.Name] : group.Count ?? 1;
        }

        return counts.ToEquatableMap();
    }

    // A new version is not kept at 0: its deployment would succeed without ever having started it.
    private static Job Keep(JobState current, Job job, Func<TaskGroup, bool> which) => !job.TaskGroups.Any(HasPolicy) ? job : job with
    {
        TaskGroups = job.TaskGroups.Map(group =>
            HasPolicy(group) && WasScaled(current, group) && which(group) && current.Job.GroupNamed(group.Name)?.Count is { } count
            && (count > 0 || JobDecisions.DiffersInCountsOnly(current.Job, job))
                ? group with { Count = (int)Math.Min(Math.Max(count, group.Scaling!.Min ?? 0), group.Scaling.Max ?? count) }
                : group),
    };

    private static bool WasScaled(JobState job, TaskGroup group) => job.Scalings?.Any(scaling => scaling.Group == group.Name && IsAutomatic(scaling)) == true;
}
