using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;

namespace Actors.State.Volumes;

/// <summary>What status, explanations and alerts say about a standby: sentences without a final full stop.</summary>
public static class StandbyTexts
{
    /// <summary>The standby of a small database is back in sync sooner after a restart or a move.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    /// <returns>Null: the volume has no standby.</returns>
    public static string? Describe(RegionState region, HostVolume volume, DateTimeOffset? now)
    {
        if (volume.Data?.Standby is not { } standby) return null;
        var follower = region.StandbyNodeOf(volume);
        if (standby.Phase == StandbyPhase.TakingOver) return $"Node {region.NodeNameOf(volume)} is lost, and the volume fails over to node {follower?.Name}";

        var since = volume.Last(VolumeOperationKind.Move) is { Problem: null, EndedAt: { } at } move && move.CopyGeneration == volume.Generation
            ? $", and took over at {VolumeTexts.Time(at, now)}"
            : "";
        var subject = standby.Files is null ? "Commits" : "Changes";
        var promise = standby.Files is { } files ? $"a failover loses at most the last {GoDuration.Format(files.MaxLoss)}" : "every commit has two copies";
        var warning = standby.Problem is { } problem ? $". {problem}" : "";
        var copies = standby.Phase == StandbyPhase.InSync
            ? $"The standby on node {follower?.Name} is in sync, so {promise}{warning}"
            : $"{subject} have had only one copy since {VolumeTexts.Time(standby.Since, now)}. {Reason(region, volume, standby, follower)}";
        return $"Node {region.NodeNameOf(volume)} is the primary{since}. {copies}";
    }

    /// <summary>A line for each volume of a job that has a standby, with its full stop.</summary>
    public static IEnumerable<string> OfJob(RegionState region, Job job, DateTimeOffset now) =>
        from volume in region.Operator.HostVolumes.Values
        where volume.Data?.Standby is not null && volume.Namespace == job.Namespace && region.UsersOf(volume).Any(user => user.Job.Id == job.Id)
        select $"Volume {volume.Name}: {Describe(region, volume, now)}.";

    /// <summary>Says that a volume which should have two copies has had only one for a while; null: all is well.</summary>
    public static string? Problem(RegionState region, HostVolume volume, DateTimeOffset now)
    {
        if (volume.Data?.Standby is not { Phase: StandbyPhase.Behind or StandbyPhase.Joining } standby || now - standby.Since < Patience) return null;
        return region.WantsStandby(volume) && !region.IsIdle(volume) ? Describe(region, volume, now: null) : null;
    }

    /// <param name="port">The UDP port of the standby's proxy, or null if it has none.</param>
    internal static string DescribeRelayedLease(int? port)
    {
        var remedy = port is null ? "Upgrade both nodes" : $"Allow UDP port {port} between the nodes, upgrade both";
        return $"The two machines do not reach each other directly, so the service stops after 25 s without its agents or a leader. "
            + $"{remedy}, and keep their ingress enabled";
    }

    private static string Reason(RegionState region, HostVolume volume, Standby standby, Node? follower)
    {
        if (region.NodeOf(volume) is not { Status: NodeStatus.Ready }) return "So there is no automatic failover";
        if (follower is null && region.IsIdle(volume)) return "The standby gets a node when the job runs again";
        if (follower is null) return standby.Problem ?? "The standby has no node yet";
        if (follower.Status != NodeStatus.Ready) return $"Node {follower.Name}, which has the standby, {VolumeTexts.Absence(follower)}";
        return standby.Problem is { } problem
            ? $"The standby on node {follower.Name} is not replicating. {problem}"
            : $"The standby on node {follower.Name} is catching up";
    }
}
