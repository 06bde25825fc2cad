using Actors.Contracts.Volumes;

namespace Actors.State.Volumes;

/// <summary>A node keeps the files of a deleted volume as a copy for some days. The volume returns as a restore of that copy.</summary>
public static class DeletedVolumes
{
    /// <summary>The deleted volumes whose nodes still have the files, the latest first.</summary>
    public static IEnumerable<DeletedVolume> ListDeletedVolumes(this RegionState region, DateTimeOffset now) =>
        (region.Operator.DeletedVolumes ?? []).Reverse().Where(deleted => deleted.ExpiresAt() > now && HasFiles(region, deleted.Volume));

    /// <returns>The record with which the volume returns, or null and why it cannot.</returns>
    public static (HostVolume? Volume, string Problem) PlanReturn(RegionState region, HostVolume deleted, Guid operationId, DateTimeOffset now)
    {
        if (region.Operator.HostVolumes.Values.Any(other => other.Name == deleted.Name && other.Namespace == deleted.Namespace))
            return (null, $"A new volume has the name {deleted.Name}. Delete that one first. Its files are kept too");
        var restore = VolumeOperations.New(operationId, VolumeOperationKind.Restore, [deleted], now) with
        {
            NodeId = deleted.NodeId,
            CopyGeneration = deleted.Generation,
        };
        return (deleted.With(restore).Complete(region.NodeOf(deleted)!, now), "");
    }

    // A node that was away still shows the volume.
    private static bool HasFiles(RegionState region, HostVolume volume) => region.NodeOf(volume) is { } node
        && (HostVolumes.ShownBy(node, volume) is not null
            || node.VolumeCopies?.Any(copy => copy.VolumeId == volume.Id && copy.Generation == volume.Generation) == true);
}
