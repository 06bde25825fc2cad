using Actors.Connection.Answers;

namespace Actors.Deploy.Databases;

/// <summary>Reads from a plan what happens to the instances of a group.</summary>
internal static class PlannedUpdates
{
    /// <summary>The annotation of a replaced task in Nomad's protocol.</summary>
    private const string DestructiveUpdate = "forces create/destroy update";

    public static long CountPlaced(this ApiPlan plan, string group) => plan.Annotations?.GroupUpdates.Find(group)?.Place ?? 0;

    public static bool Replaces(this ApiPlan plan, string group)
    {
        if (plan.Annotations?.GroupUpdates.Find(group) is { } updates && updates.DestructiveUpdate + updates.Canary > 0) return true;

        // Servers of earlier releases count no updates for a group that waits for another one.
        var tasks = plan.Diff?.TaskGroups.FirstOrDefault(diff => diff.Name == group)?.Tasks ?? [];
        return tasks.Any(task => task.Annotations.Contains(DestructiveUpdate));
    }
}
