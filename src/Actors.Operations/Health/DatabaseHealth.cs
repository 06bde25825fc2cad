using Actors.Contracts.Allocations;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;

namespace Actors.Operations.Health;

/// <summary>Finds a database that works, but keeps its files outside of its volumes. They are in no backup, and its next start is without them.</summary>
internal static class DatabaseHealth
{
    /// <summary>Longer than a node takes to look at its volumes again.</summary>
    private static readonly TimeSpan FirstFilesWithin = TimeSpan.FromMinutes(2);

    /// <param name="allocation">It passes its checks.</param>
    public static HealthCause? FindEmptyVolume(Node node, Allocation allocation, TaskGroup group, DateTimeOffset now)
    {
        var empty = NodeKeys.EmptyVolumes.Read(node.Attributes);
        if (empty.Count == 0) return null;
        foreach (var writes in VolumeWriters.WritesOf(group).GroupBy(write => write.Task.Name))
        {
            var started = allocation.TaskStates.GetValueOrDefault(writes.Key)?.StartedAt ?? now;
            if (now - started < FirstFilesWithin || !writes.All(IsEmpty)) continue;
            if (writes.FirstOrDefault(write => write.Writer == ImageKind.Database) is not { } data) continue;
            return new HealthCause(
                CauseKind.Task,
                $"Volume {data.Request.Source} at {data.Folder} is empty, so the database keeps its data elsewhere, and loses it when it is replaced. "
                + "Save the data, and mount a volume where the image stores it");
        }

        return null;

        bool IsEmpty(VolumeWrite write) =>
            node.HostVolumes.GetValueOrDefault(write.Request.Source)?.Id is { } id && empty.Contains(id);
    }
}
